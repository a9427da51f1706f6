// @module-tag slow
/** What `tardi repair` shows, brings back and sets aside. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { systemClock } from "../../../host/io/clock.ts";
import { nodeDisk } from "../../../host/io/disk.ts";
import { openState } from "../../../host/server/data/state-database.ts";
import { History, type Reading } from "../../../host/store/history/history.ts";
import { openSegmentLog } from "../../../host/store/segment-log.ts";
import type { StateStore } from "../../../host/store/state-store.ts";
import { MAIN, run } from "../../support/processes.ts";
import { quietLogger } from "../../support/quiet.ts";

const DAY_MS = 86_400_000;
const START_MS = Date.UTC(2026, 5, 1);
const DEVICES = ["attic", "barn", "cellar"];
const history = new History();

let data = "";
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), "tardigrade-repair-"));
  mkdirSync(join(data, "log"));
});
afterEach(() => rmSync(data, { recursive: true, force: true }));

const repair = (...options: string[]) =>
  run(process.execPath, [MAIN, "repair", "--data", data, "--json", ...options]);

async function withState(work: (store: StateStore) => Promise<void>): Promise<void> {
  const { store, close } = await openState(data, { clock: systemClock(), logger: quietLogger });
  await work(store);
  await close();
}

/** Two readings a minute of each device. */
async function fill(store: StateStore, fromDay: number, toDay: number): Promise<void> {
  for (let at = fromDay * 2880; at < toDay * 2880; at += 500) {
    const readings: Reading[] = [];
    for (let one = at; one < Math.min(at + 500, toDay * 2880); one += 1)
      for (const device of DEVICES)
        readings.push({ device, metric: "t", timeMs: START_MS + one * 30_000, value: one % 977 });
    await store.transaction((t) => void history.appendAll(t, readings));
  }
}

const pointsOf = (store: StateStore, device: string, resolution: "raw" | "minute" | "hour") =>
  history.newest(store, { device, metric: "t", fromMs: 0, toMs: START_MS * 2, resolution, limit: 1e6 })
    .points;

test("brings back of a damaged state what can be read, and nothing twice", async () => {
  await withState((store) => fill(store, 0, 6));
  const database = join(data, "state/data.mdb");
  const bytes = readFileSync(database);
  // A tenth of it, in the middle.
  writeFileSync(database, bytes.fill(0x5a, Math.floor(bytes.length * 0.5), Math.floor(bytes.length * 0.6)));
  renameSync(join(data, "state"), join(data, "state.set-aside-x"));
  // The log reached back for a day and a half.
  await withState((store) => fill(store, 4.5, 6));
  expect(JSON.parse((await repair()).stdout).parts).toContainEqual(
    expect.objectContaining({ part: "set aside", found: "state.set-aside-x" }),
  );
  const ran = await repair("--salvage");
  expect(ran.stderr).toMatch(/readings and aggregates recovered/);
  expect(readdirSync(data)).toContain("state.salvaged-x");
  await withState(async (store) => {
    let kept = 0;
    for (const device of DEVICES) {
      const raw = pointsOf(store, device, "raw");
      const times = new Set(raw.map(({ timeMs }) => timeMs));
      expect(times.size).toBe(raw.length);
      for (const { timeMs, sum } of raw) expect(sum).toBe(((timeMs - START_MS) / 30_000) % 977);
      kept += raw.length;
      for (const { count } of pointsOf(store, device, "minute")) expect(count).toBeLessThanOrEqual(2);
      for (const { count } of pointsOf(store, device, "hour")) expect(count).toBeLessThanOrEqual(120);
      // What the log had is there whole.
      const newest = pointsOf(store, device, "hour").filter(({ timeMs }) => timeMs >= START_MS + 5 * DAY_MS);
      expect(newest.map(({ count }) => count)).toEqual(Array.from({ length: 24 }, () => 120));
    }
    // Six days, where a day and a half were there.
    expect(kept / (DEVICES.length * 6 * 2880)).toBeGreaterThan(0.6);
  });
  expect((await repair()).code).toBe(0);
});

test("shows damage of the log and changes nothing; a fresh start keeps users and what was there", async () => {
  const open = () =>
    openSegmentLog({ disk: nodeDisk(data), folder: "log", clock: systemClock(), segmentBytes: 65_536 });
  const log = await open();
  for (let at = 0; at < 20; at += 1) await log.durable(log.append(new Uint8Array(100).fill(at)));
  await log.close();
  const name = readdirSync(join(data, "log")).find((one) => one.endsWith(".segment")) as string;
  const path = join(data, "log", name);
  const bytes = readFileSync(path).fill(1, 500, 520);
  writeFileSync(path, bytes);
  writeFileSync(join(data, "access.json"), "{}");
  const shown = await repair();
  expect(shown.code).toBe(1);
  expect(JSON.parse(shown.stdout).parts[0]).toMatchObject({
    isWhole: false,
    found: expect.stringContaining(name),
  });
  expect(readFileSync(path).equals(bytes)).toBe(true);
  const held = await open().catch(() => undefined);
  expect(held).toBeUndefined();
  const lock = await nodeDisk(data).lock("log/lock");
  expect((await repair("--fresh")).stderr).toContain("LOG_LOCKED");
  await lock.release();
  const fresh = await repair("--fresh");
  expect(fresh.code).toBe(0);
  const aside = readdirSync(data).find((one) => one.startsWith("set-aside-")) as string;
  expect(readFileSync(join(data, aside, "log", name)).equals(bytes)).toBe(true);
  expect([existsSync(join(data, "access.json")), existsSync(path)]).toEqual([true, false]);
});
