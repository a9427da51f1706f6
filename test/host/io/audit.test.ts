// @module-tag slow
/** The audit's files: what is changed, taken out or cut off shows; nothing unread makes room for a flood. */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { checkAudit } from "../../../host/io/audit/check.ts";
import { readExportMark } from "../../../host/io/audit/export-mark.ts";
import { AuditLog, type AuditLogOptions, appendAudit } from "../../../host/io/audit/log.ts";
import { exportAudit, searchAudit } from "../../../host/io/audit/search.ts";
import { quietLogger } from "../../support/quiet.ts";

const DAY_MS = 86_400_000;
const BEGAN_MS = Date.parse("2026-03-03T08:00:00Z");
let folder = "";
let nowMs = BEGAN_MS;
/** By which somebody, or the network, set the clock. */
let jumpedMs = 0;
const jump = (toMs: number): void => {
  jumpedMs += toMs - nowMs;
  nowMs = toMs;
};
beforeEach(() => {
  jumpedMs = 0;
  folder = mkdtempSync(join(tmpdir(), "tardigrade-audit-"));
  nowMs = BEGAN_MS;
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const open = (more: Partial<AuditLogOptions> = {}) =>
  new AuditLog({
    folder,
    clock: { wallMs: () => nowMs, monotonicMs: () => nowMs - jumpedMs },
    logger: quietLogger,
    keepMs: 400 * DAY_MS,
    bytesMax: 1e9,
    ...more,
  });
const entry = (at: number, more: object = {}) => ({
  timeMs: nowMs,
  who: `user-${at}`,
  via: "http",
  action: "POST /api/devices/:id/commands",
  target: "valve",
  args: { name: "open", args: { percent: at } },
  outcome: "ok",
  ...more,
});
const path = (name = "audit.log") => join(folder, name);
const edit = (change: (lines: string[]) => string[]) =>
  writeFileSync(path(), `${change(readFileSync(path(), "utf8").trimEnd().split("\n")).join("\n")}\n`);

/** Two writers, ten entries, as in a folder that somebody can write to. */
async function written(): Promise<void> {
  const log = open();
  for (let at = 1; at <= 6; at += 1) log.write(entry(at));
  await appendAudit(folder, entry(7, { via: "cli" }));
  log.write(entry(8));
  await log.close();
  await appendAudit(folder, entry(9, { via: "cli" }));
  const again = open();
  again.write(entry(10));
  await again.close();
}

describe("tampering shows", () => {
  test("what nobody touched is whole, over restarts and two writers", async () => {
    await written();
    expect(checkAudit(folder)).toMatchObject({ entries: 10, unchained: 0, problems: [] });
  });

  test.each([
    [
      "an entry changed",
      () => edit((lines) => lines.map((line) => line.replace("user-3", "user-4"))),
      /before it \(3\) was changed/,
    ],
    [
      "the newest changed",
      () => edit((lines) => lines.map((line) => line.replace("user-10", "user-1"))),
      /newest entry \(8\) was changed/,
    ],
    [
      "the newest of the command line changed",
      () => edit((lines) => lines.map((line) => line.replace("user-9", "x"))),
      /cli: the newest/,
    ],
    [
      "an entry taken out",
      () => edit((lines) => lines.filter((line) => !line.includes("user-3"))),
      /entries 3 to 3 are missing/,
    ],
    [
      "the first taken out",
      () => edit((lines) => lines.slice(1)),
      /gateway: entries 1 to 1 are missing at the beginning/,
    ],
    [
      "the end cut off",
      () => edit((lines) => lines.slice(0, 5)),
      /gateway: entries 6 to 8 are missing at the end/,
    ],
    [
      "two exchanged",
      () => edit(([a, b, ...others]) => [b as string, a as string, ...others]),
      /missing before it/,
    ],
    ["one added", () => edit((lines) => [...lines, JSON.stringify(entry(11))]), /not written by Tardigrade/],
    ["the file gone", () => unlinkSync(path()), /gateway: entries 1 to 8 are missing/],
    ["the note of the newest gone", () => unlinkSync(path("audit-gateway.head")), /head: is missing/],
  ])("%s", async (_what, tamper, problem) => {
    await written();
    tamper();
    expect(checkAudit(folder).problems.join("\n")).toMatch(problem);
    // A gateway that goes on there covers nothing up.
    const log = open();
    log.write(entry(12));
    await log.close();
    expect(checkAudit(folder).problems).not.toEqual([]);
  });
});

test("a power cut in the middle of a line costs that line, and is told", async () => {
  await written();
  const whole = readFileSync(path()).length;
  appendFileSync(path(), '{"timeMs":17725');
  const log = open();
  log.write(entry(11));
  await log.close();
  const { entries, problems } = checkAudit(folder);
  expect(entries).toBe(11);
  expect(problems).toEqual([
    expect.stringContaining("line 11: cannot be read; it was changed, or the power failed"),
  ]);
  truncateSync(path(), whole);
});

test("a log of version 0.1.0 is read, and the chain begins behind it", async () => {
  writeFileSync(path("audit.log.1"), `${JSON.stringify(entry(1))}\n`);
  writeFileSync(path(), `${JSON.stringify(entry(2))}\n`);
  const log = open();
  log.write(entry(3));
  await log.close();
  expect(checkAudit(folder)).toMatchObject({ entries: 1, unchained: 2, problems: [] });
  expect((await searchAudit(folder, {})).map(({ who }) => who)).toEqual(["user-3", "user-2", "user-1"]);
});

describe("room", () => {
  const older = () => readdirSync(folder).filter((name) => /^audit-2/.test(name));

  test("what nobody exported stays, however much comes; then the oldest goes, and that is no tampering", async () => {
    let isFull = false;
    const small = {
      fileBytesMax: 2000,
      bytesMax: 8000,
      onFull: (full: boolean) => {
        isFull = full;
      },
    };
    const log = open(small);
    for (let at = 1; at <= 100; at += 1) {
      nowMs += 60_000;
      log.write(entry(at));
    }
    expect(await searchAudit(folder, {})).toHaveLength(100);
    expect(isFull).toBe(true);
    let exported = 0;
    for await (const slice of exportAudit(folder, {})) exported += slice.length;
    expect(exported).toBe(100);
    nowMs += 61_000;
    log.write(entry(101));
    expect(isFull).toBe(false);
    for (let at = 102; at <= 120; at += 1) log.write(entry(at));
    await log.close();
    expect(isFull).toBe(false);
    expect(older().length).toBeLessThan(6);
    expect((await searchAudit(folder, {}))[0]).toMatchObject({ who: "user-120" });
    expect(checkAudit(folder).problems).toEqual([]);
  });

  test("years that are exported one after the other make room; one that leaves some out does not", async () => {
    const log = open({ fileBytesMax: 300 });
    for (let at = 1; at <= 10; at += 1) {
      nowMs += DAY_MS;
      log.write(entry(at));
    }
    await log.close();
    const day = (at: number): number => BEGAN_MS + at * DAY_MS;
    const readUpTo = async (fromMs: number, toMs: number) => {
      for await (const _ of exportAudit(folder, { fromMs, toMs }));
      return readExportMark(folder)?.upTo.slice("audit-".length, "audit-2026-03-03".length);
    };
    expect(await readUpTo(day(3), day(6))).toBeUndefined();
    expect(await readUpTo(day(0.5), day(4.5))).toBe("2026-03-06");
    expect(await readUpTo(day(6), day(8))).toBe("2026-03-06");
    expect(await readUpTo(day(4.5), day(8.5))).toBe("2026-03-10");
  });

  test("what is older than it is to be kept goes", async () => {
    const log = open({ keepMs: 90 * DAY_MS });
    for (let day = 0; day < 365; day += 1) {
      nowMs += DAY_MS;
      log.write(entry(day));
    }
    await log.close();
    const left = await searchAudit(folder, {});
    expect(left.length).toBeGreaterThanOrEqual(90);
    expect(left.length).toBeLessThanOrEqual(90 + 31);
    expect(checkAudit(folder).problems).toEqual([]);
  });
});

describe("a clock", () => {
  const DAYS = 100;
  const kept = async () => [(await searchAudit(folder, {})).length, checkAudit(folder).problems];
  const live = (log: AuditLog): void => {
    for (let day = 0; day < DAYS; day += 1) {
      nowMs += DAY_MS;
      log.write(entry(day));
    }
  };

  test("that says 1970 until the network is there loses nothing, and the order stays", async () => {
    const log = open();
    live(log);
    await log.close();
    const right = nowMs;
    jump(5000);
    const again = open({ fileBytesMax: 500 });
    for (let at = 0; at < 5; at += 1) again.write(entry(at));
    jump(right + 60_000);
    for (let at = 0; at < 5; at += 1) again.write(entry(at));
    await again.close();
    expect(await kept()).toEqual([DAYS + 10, []]);
  });

  test("that is years ahead for a while empties nothing, and makes nothing count as exported", async () => {
    const log = open({ bytesMax: 1000, fileBytesMax: 500 });
    live(log);
    const right = nowMs;
    jump(right + 5000 * DAY_MS);
    for (let at = 0; at < 5; at += 1) log.write(entry(at));
    for await (const _ of exportAudit(folder, { toMs: right - DAYS * DAY_MS }));
    jump(right);
    log.write(entry(5));
    await log.close();
    expect(await kept()).toEqual([DAYS + 6, []]);
  });
});

test("a file that cannot be opened is named", () => {
  mkdirSync(path());
  expect(() => open()).toThrow(/audit\.log cannot be read/);
});

test.runIf(existsSync("/dev/full"))("a full disk damages nothing, and what it cost is told", async () => {
  const log = open();
  log.write(entry(1));
  renameSync(path(), path("aside"));
  symlinkSync("/dev/full", path());
  log.write(entry(2));
  log.write(entry(3));
  renameSync(path("aside"), path());
  log.write(entry(4));
  await log.close();
  const found = (await searchAudit(folder, {})).map(({ who, more }) => [who, more]);
  expect(found).toEqual([
    ["user-4", undefined],
    ["others", 2],
    ["user-1", undefined],
  ]);
  expect(checkAudit(folder).problems).toEqual([]);
});

test("a file that somebody moved away is begun anew, and its going shows", async () => {
  const log = open({ fileBytesMax: 300 });
  log.write(entry(1));
  renameSync(path(), path("audit.log.old"));
  log.write(entry(2));
  log.write(entry(3));
  await log.close();
  expect(await searchAudit(folder, {})).toHaveLength(2);
  expect(checkAudit(folder).problems).toEqual([expect.stringMatching(/entries 1 to 1 are missing/)]);
});

describe("a search", () => {
  test("finds by day, name, device, command, argument and outcome", async () => {
    const log = open();
    log.write(entry(1, { who: "Ana", from: "10.0.0.7" }));
    nowMs += DAY_MS;
    log.write(entry(2, { outcome: "403", code: "FORBIDDEN" }));
    log.write(entry(3, { via: "mqtt", action: "command close", args: { name: "close" }, target: "pump" }));
    await log.close();
    const found = async (query: Parameters<typeof searchAudit>[1]) =>
      (await searchAudit(folder, query)).map(({ who }) => who);
    expect(await found({ toMs: BEGAN_MS + 1 })).toEqual(["Ana"]);
    expect(await found({ who: "ana" })).toEqual(["Ana"]);
    expect(await found({ who: "10.0.0" })).toEqual(["Ana"]);
    expect(await found({ target: "pump" })).toEqual(["user-3"]);
    expect(await found({ text: "command open" })).toEqual(["user-2", "Ana"]);
    expect(await found({ text: '"percent":2' })).toEqual(["user-2"]);
    expect(await found({ failed: true })).toEqual(["user-2"]);
    expect(await found({ via: "mqtt" })).toEqual(["user-3"]);
    expect(await found({ limit: 1 })).toEqual(["user-3"]);
  });
});

test("a closed log leaves the file alone that has got its descriptor, and says that an entry is missing", async () => {
  const errors: string[] = [];
  const closed = open({ logger: { ...quietLogger, error: (message) => void errors.push(message) } });
  await closed.close();
  const next = open();
  closed.write(entry(1));
  await closed.close();
  next.write(entry(2));
  await next.close();
  expect(readFileSync(join(folder, "audit.log"), "utf8").match(/user-\d/g)).toEqual(["user-2"]);
  expect(errors).toEqual(["the audit log is closed, so an entry was not written"]);
});
