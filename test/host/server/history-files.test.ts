// @module-tag slow
// @module-tag own-process
// @module-tag release
/** The history's files in a real data folder: migration, backups, exports, scans and repairs. */

import { createHash } from "node:crypto";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { extract } from "tar";
import { afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { systemClock } from "../../../host/io/clock.ts";
import { nodeDisk } from "../../../host/io/disk.ts";
import { snapshot } from "../../../host/server/backup/snapshot.ts";
import { diskSpace, useStartReserve } from "../../../host/server/data/disk-space.ts";
import { type OpenedState, openState } from "../../../host/server/data/state-database.ts";
import { exportHistory } from "../../../host/server/export/export.ts";
import { startScans } from "../../../host/server/repair/scan.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { beginFiles } from "../../../host/store/history/format.ts";
import { entriesUnder } from "../../../host/store/history/series.ts";
import { DAY_MS, digitsOf } from "../../../host/store/history/streams.ts";
import { scratchFolder } from "../../support/command-line.ts";
import {
  answersOf,
  inMessages,
  maintain,
  readingsOf,
  rightAnswers,
  START_MS,
  storeReadings,
} from "../../support/filed-history.ts";
import { MAIN, run } from "../../support/processes.ts";
import { quietLogger } from "../../support/quiet.ts";
import { drawVariants, IS_HUNT } from "../../support/tier.ts";

/** A test can make the disk small, and look at the folder before each change of a file's name or size. */
const disk = vi.hoisted(() => ({ totalBytes: 0, usedBytes: (): number => 0, onChange: (_: string) => {} }));
vi.mock("node:fs/promises", async (load) => {
  const real = await load<typeof import("node:fs/promises")>();
  const watched =
    (name: "rename" | "rm" | "open") =>
    (...all: [string, never]) => {
      disk.onChange(`${name} ${all[0]}`);
      return real[name](...all);
    };
  const statfs = async (path: string) => {
    const free = disk.totalBytes && disk.totalBytes - disk.usedBytes();
    return disk.totalBytes
      ? { bsize: 1, blocks: disk.totalBytes, bfree: free, bavail: free }
      : real.statfs(path);
  };
  return { ...real, statfs, rename: watched("rename"), rm: watched("rm"), open: watched("open") };
});

const root = scratchFolder();
const [intact, data] = [join(root, "intact"), join(root, "data")];
const files = join(data, "state/history");
const { t: READINGS, all: MESSAGES } = inMessages(readingsOf("a", 6, 30_000));
const RIGHT = rightAnswers(READINGS);

const bytesIn = (folder: string): number =>
  readdirSync(folder, { recursive: true }).reduce(
    (sum, name) => sum + statSync(join(folder, String(name))).size,
    0,
  );
disk.usedBytes = () => bytesIn(data);

async function opened<Result>(
  folder: string,
  work: (state: OpenedState) => Result,
): Promise<Awaited<Result>> {
  mkdirSync(join(folder, "log"), { recursive: true });
  const state = await openState(folder, { clock: systemClock(), logger: quietLogger });
  try {
    return await work(state);
  } finally {
    await state.close();
  }
}
const start = (folder = data) =>
  opened(folder, ({ store, report }) => ({ ...answersOf(store, "a"), report }));
const repair = (...options: string[]) => run(process.execPath, [MAIN, "repair", "--data", data, ...options]);
const exported = (range = {}) =>
  exportHistory(join(root, "out.csv"), { data, resolution: "raw", format: "csv", threads: 1 }, range);

beforeAll(() =>
  opened(intact, async ({ store, historyFiles }) => {
    await storeReadings(store, MESSAGES);
    await maintain(5.9, { state: store, historyFiles });
  }),
);
beforeEach(() => {
  rmSync(data, { recursive: true, force: true });
  cpSync(intact, data, { recursive: true });
});
afterEach(() => void Object.assign(disk, { totalBytes: 0, onChange: () => {} }));

test.runIf(IS_HUNT)(
  "a database moves into files on a disk that is 80 % full, and that can be interrupted",
  async () => {
    rmSync(data, { recursive: true });
    const devices = [..."abcdefghijklmnopqrstuvwxyz"];
    const days = (device: string) =>
      Array.from({ length: 24 }, (_, day) => readingsOf(device, 1, 30_000, START_MS + day * DAY_MS));
    const all = devices.map(days);
    await opened(data, async ({ store }) => {
      for (let day = 0; day < 24; day += 1)
        await storeReadings(
          store,
          all.flatMap((some) => some[day] ?? []),
        );
      await store.transaction((transaction) =>
        expect(beginFiles(transaction, store.usedBytes?.() ?? 0)).toBe(true),
      );
    });
    const digest = (folder: string) =>
      opened(folder, ({ store, report }) => {
        const hash = createHash("sha1");
        for (const [key, chunk] of entriesUnder(store, "readings/")) hash.update(key).update(chunk);
        return { report, digest: hash.digest("hex") };
      });
    // Without room the gateway starts all the same.
    disk.totalBytes = bytesIn(data) + 900_000;
    const right = await digest(data);
    expect(existsSync(files)).toBe(false);

    const before = bytesIn(data);
    disk.totalBytes = Math.ceil(before / 0.8);
    const copies: string[] = [];
    const seen = new Map<string, number>();
    let peak = 0;
    disk.onChange = (change) => {
      peak = Math.max(peak, bytesIn(data));
      const kind = change.replace(/\d{4}-.*/, "");
      seen.set(kind, (seen.get(kind) ?? -1) + 1);
      if ((seen.get(kind) ?? 0) % 7 > 0) return;
      copies.push(join(root, `killed-${copies.length}`));
      cpSync(data, copies.at(-1) as string, { recursive: true });
    };
    expect(await digest(data)).toEqual(right);
    expect(peak).toBeLessThan(disk.totalBytes);
    expect(statSync(join(data, "state/data.mdb")).size).toBeLessThan(before / 5);
    expect(bytesIn(data)).toBeLessThan(before);
    Object.assign(disk, { totalBytes: 0, onChange: () => {} });
    expect(await start()).toEqual(rightAnswers(days("a").flat()));
    expect(copies.filter((copy) => existsSync(join(copy, "state/shrinking.mdb"))).length).toBeGreaterThan(5);
    for (const copy of drawVariants(copies, 60)) {
      expect(await digest(copy), copy).toEqual(right);
      expect(existsSync(join(copy, "state/shrinking.mdb"))).toBe(false);
      rmSync(copy, { recursive: true });
    }
  },
);

test("a backup and an export beside a gateway that replaces files have every reading once", async () => {
  const lock = await nodeDisk(data).lock("log/lock");
  await opened(data, async ({ historyFiles }) => {
    let isDone = false;
    const rewrite = async () => {
      while (!isDone) await sleep(150).then(() => historyFiles?.write(`s/${digitsOf(START_MS / DAY_MS)}`, 0));
    };
    const rewriting = rewrite();
    const tardi = (...words: string[]) => run(process.execPath, [MAIN, ...words, "--data", data]);
    await tardi("backup", join(root, "backup.tar.gz"));
    await tardi("export", join(root, "beside.csv"), "--resolution", "raw");
    isDone = true;
    await rewriting;
  });
  await lock.release();
  expect(readFileSync(join(root, "beside.csv"), "utf8").trim().split("\n")).toHaveLength(MESSAGES.length + 1);
  const cwd = join(root, "restored");
  mkdirSync(cwd);
  await extract({ file: join(root, "backup.tar.gz"), cwd });
  expect(await start(cwd)).toEqual(RIGHT);
});

test("a backup beside a gateway names a file that is really missing", async () => {
  const [name = ""] = readdirSync(files);
  rmSync(join(files, name));
  await expect(
    snapshot(data, { into: mkdtempSync(join(root, "copy-")), skips: () => false }),
  ).rejects.toThrow(`${name} is missing`);
});

test("a damaged file fails an export, is named and repaired alone, and a backup completes it", async () => {
  const names = readdirSync(files);
  const name = names.find((one) => one.startsWith("2026-01-02")) as string;
  writeFileSync(join(files, name), readFileSync(join(files, name)).fill(0, 512, 1024));
  await expect(exported()).rejects.toThrow(`The history is damaged: the file ${name}`);
  expect((await exported({ fromMs: START_MS + 2 * DAY_MS })).rows).toBe(2 * 4 * 2880);
  // A start reads no file.
  expect(await opened(data, ({ report }) => report)).toBeUndefined();
  expect((await repair()).stdout).toContain("the readings on 2026-01-02 fail their checksums");
  const { report, raw, hours } = await start();
  expect(report).toMatch(/repaired: readings on 2026-01-02\. They are older than the log/);
  expect([raw === RIGHT.raw, hours]).toEqual([false, RIGHT.hours]);
  expect(names.filter((one) => !existsSync(join(files, one)))).toEqual([name]);
  cpSync(join(intact, "state"), join(data, "state.set-aside-backup"), { recursive: true });
  await repair("--salvage");
  expect(await start()).toEqual(RIGHT);
  expect((await exported()).rows).toBe(MESSAGES.length);
});

test("damage that a reader meets brings the scan forward, which has the file repaired", async () => {
  const name = readdirSync(files).find((one) => one.startsWith("2026-01-02")) as string;
  writeFileSync(join(files, name), "");
  const clock = new SimulatedClock();
  const onDamagedState = vi.fn();
  const monitor = { raise: vi.fn() } as never;
  const stop = startScans({ data, everyMs: DAY_MS, clock, logger: quietLogger, monitor, onDamagedState });
  await expect(start()).rejects.toThrow("The history is damaged");
  await clock.advance(60_000);
  await expect.poll(() => onDamagedState.mock.calls.length, { timeout: 120_000 }).toBe(1);
  stop();
  expect((await start()).report).toContain("repaired: readings on 2026-01-02");
});

test("the files outlive the loss of the database", async () => {
  rmSync(join(data, "state/data.mdb"));
  const { raw, report } = await start();
  expect(report).toContain("has been repaired");
  expect(raw).toBe(rightAnswers(READINGS.slice(0, 5 * 2880)).raw);
});

test("a state that was set aside is salvaged with its files", async () => {
  renameSync(join(data, "state"), join(data, "state.set-aside-1"));
  await repair("--salvage");
  expect(await start()).toEqual(RIGHT);
});

test("a start on a full disk needs no room, and gets some from the reserve, more than once", async () => {
  await diskSpace(data, () => 0).keepStartReserve();
  expect(await useStartReserve(data)).toBe(false);
  for (let starts = 0; starts < 2; starts += 1) {
    disk.totalBytes = bytesIn(data);
    expect(await start()).toEqual(RIGHT);
    disk.totalBytes = bytesIn(data);
    expect(await useStartReserve(data)).toBe(true);
    expect(await start()).toEqual(RIGHT);
  }
});
