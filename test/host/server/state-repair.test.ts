// @module-tag slow
/**
 * A simulated gateway fills a real state database. It is then damaged, and compared with what it held before.
 */

import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, beforeEach, expect, test } from "vitest";
import { SavedRows } from "../../../host/gateway/data/state/saved-rows.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { isStateWhole, markForRepair } from "../../../host/server/data/checked-lmdb.ts";
import { CHECK_AFTER_MS, openState } from "../../../host/server/data/state-database.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { eraseRange } from "../../../host/store/history/erase.ts";
import { History } from "../../../host/store/history/history.ts";
import { mergeAll } from "../../../host/store/history/merge.ts";
import { periodOf } from "../../../host/store/history/periods.ts";
import { saveReplaced, versionAt } from "../../../host/store/history/replaced.ts";
import { entriesUnder } from "../../../host/store/history/series.ts";
import {
  HISTORY_SUMS_KEY_BYTES,
  lastCommitOf,
  openLmdb,
  openLmdbState,
  SUMS_KEY_BYTES,
  writeRows,
} from "../../../host/store/lmdb-state.ts";
import type { StateReader, StateStore } from "../../../host/store/state-store.ts";
import { StateSums } from "../../../host/store/state-sums.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { DAMAGE_KINDS, damageAt, flipNear, writtenPlace } from "../../support/gateway/damage.ts";
import { GatewayWorld } from "../../support/gateway/gateway-world.ts";
import { quietLogger } from "../../support/quiet.ts";
import { byTier, seedsByTier } from "../../support/tier.ts";
import { until } from "../../support/until.ts";

const root = scratchFolder();
const [intact, data] = [join(root, "intact"), join(root, "data")];
const [state, database] = [join(data, "state"), join(data, "state/data.mdb")];
const DEVICES = ["attic", "barn", "cellar"];
const READINGS = 1500;
/** The count of readings in the update of a row. */
const ROW = /\},\[1500/;
const CHUNK = /readings\/open\/barn\/temperature\/r\w{6}/;

function contentsOf(store: StateReader) {
  const query = { metric: "temperature", fromMs: 0, toMs: 8e15, limit: 1e6 };
  const of = (resolution: "raw" | "minute" | "hour") =>
    DEVICES.map((device) =>
      new History()
        .newest(store, { ...query, device, resolution })
        .points.map(({ timeMs, count, sum }) => `${timeMs} ${count} ${sum}`),
    );
  const rows = [...new SavedRows().load(store).values()].map(({ id, counts, values, boots }) => [
    id,
    boots.map(({ metrics }) => metrics),
    counts.readings,
    values,
  ]);
  return { raw: of("raw"), minute: of("minute"), hour: of("hour"), rows };
}
let before: ReturnType<typeof contentsOf>;

/** Commits the differences, so that the file has free pages with earlier entries, as in real use. */
function mirror(from: StateReader, to: StateStore): Promise<void> {
  return to.transaction((transaction) => {
    for (const [key] of entriesUnder(to, "")) if (from.get(key) === undefined) transaction.delete(key);
    for (const [key, value] of entriesUnder(from, ""))
      if (Buffer.compare(value, to.get(key) ?? Buffer.of()) !== 0) transaction.put(key, value);
  });
}

beforeAll(async () => {
  const world = new GatewayWorld();
  const store = await openLmdbState({ path: join(intact, "state") });
  await world.open();
  const devices = await Promise.all(DEVICES.map((id) => world.device(id)));
  for (const device of devices) device.connect();
  for (let count = 0; count < READINGS; count += 1) {
    await world.clock.advance(5000);
    // The first values do not compress, so they fill several chunks. The later ones fit in the growing chunk.
    for (const [at, device] of devices.entries())
      device.telemetry([count > 900 ? count : Math.round(Math.sin(count ** 2 + at) * 2 ** 42)]);
    if (count % 100 === 0) await mirror(world.state, store);
  }
  await world.clock.advance(310_000);
  await mirror(world.state, store);
  before = contentsOf(store);
  await store.close();
  await world.settle(world.gateway.close());
  mkdirSync(join(intact, "log"));
  for (const name of (await world.disk.list("log")).filter((one) => one.endsWith(".segment"))) {
    const file = await world.disk.open(`log/${name}`);
    writeFileSync(join(intact, "log", name), await file.read(0, file.sizeBytes()));
  }
  expect(before.raw.map(({ length }) => length)).toEqual([READINGS, READINGS, READINGS]);
});

function reset(): void {
  rmSync(data, { recursive: true, force: true });
  cpSync(intact, data, { recursive: true });
}
beforeEach(reset);

function trimLog(): void {
  const names = readdirSync(join(data, "log")).sort();
  for (const name of names.slice(0, names.length / 2)) rmSync(join(data, "log", name));
}

async function start() {
  const { store, report, close } = await openState(data, { clock: systemClock(), logger: quietLogger });
  const contents = contentsOf(store);
  await store.transaction((transaction) => transaction.put("written", new Uint8Array(9000)));
  await close();
  return { contents, report };
}

test.each([
  ["a chunk of the history", CHUNK, 20],
  ["a digit of a device's row", ROW, -1],
  ["the list of metrics that all rows share", /gateway\/model\/[\w-]{22}\0?\[\{"name":"tem/, 0],
  ["the place in the log", /gateway\/applied\0?\d\d/, 0],
])("a flipped bit in %s is repaired from the log, and older history stays", async (_, text, distance) => {
  trimLog();
  flipNear(database, text, distance);
  expect(await isStateWhole(state, "beside")).toBe(false);
  expect(await start()).toEqual({ contents: before, report: expect.stringContaining("has been repaired") });
  expect(await isStateWhole(state, "alone")).toBe(true);
});

/** Starts as a gateway with a large database does. */
async function startQuickly() {
  const clock = new SimulatedClock();
  return { clock, ...(await openState(data, { clock, logger: quietLogger, quickBytesMin: 0 })) };
}

test("a quick start repairs a damaged row before anything is read", async () => {
  flipNear(database, ROW, -1);
  const { store, report, laterCheck, close } = await startQuickly();
  expect([contentsOf(store), report, laterCheck]).toEqual([
    before,
    expect.stringContaining("has been repaired"),
    undefined,
  ]);
  await close();
});

test("a quick start believes no damaged history, finds it afterwards, and the next start repairs it", async () => {
  flipNear(database, CHUNK, 20);
  const first = await startQuickly();
  expect([first.report, first.laterCheck?.isOpen]).toEqual([undefined, true]);
  expect(() => contentsOf(first.store)).toThrow("checksum");
  await first.clock.advance(CHECK_AFTER_MS);
  await first.laterCheck?.damaged;
  await first.close();
  const { store, report, close } = await startQuickly();
  expect([contentsOf(store), report]).toEqual([before, expect.stringContaining("has been repaired")]);
  await close();
});

test("the check of the history outlasts a shutdown, and is put off by two crashes at most", async () => {
  const areOpen = [];
  for (const hasCrashed of [true, false, true, true, true]) {
    if (hasCrashed) rmSync(join(state, "closed.json"), { force: true });
    const { store, laterCheck, close } = await startQuickly();
    areOpen.push(laterCheck?.isOpen);
    await mergeAll(store);
    await close();
  }
  expect(areOpen).toEqual([true, true, true, undefined, true]);
  const last = await startQuickly();
  await last.clock.advance(CHECK_AFTER_MS);
  await until("the history is checked", () => last.laterCheck?.isOpen === false);
  await last.close();
  const checked = await startQuickly();
  expect([checked.laterCheck, contentsOf(checked.store)]).toEqual([undefined, before]);
  await checked.close();
});

test.each([false, true])("a query begins the check at once, and learns of damage (%s)", async (isDamaged) => {
  if (isDamaged) flipNear(database, CHUNK, 20);
  rmSync(join(state, "closed.json"), { force: true });
  const { laterCheck, close } = await startQuickly();
  const code = await laterCheck?.finish().catch((error: { code: string }) => error.code);
  expect([code, laterCheck?.isOpen]).toEqual([isDamaged ? "STATE_CORRUPT" : undefined, isDamaged]);
  await close();
});

test("a database whose history has no sums, as version 0.6.0 leaves it, is checked whole once", async () => {
  const raw = await openLmdb({ path: state });
  const sums = StateSums.decode(raw.getBinary(SUMS_KEY_BYTES) as Uint8Array)?.sums as StateSums;
  sums.change(HISTORY_SUMS_KEY_BYTES, raw.getBinary(HISTORY_SUMS_KEY_BYTES), undefined);
  await writeRows(raw, [
    [HISTORY_SUMS_KEY_BYTES, undefined],
    [SUMS_KEY_BYTES, sums.encode(lastCommitOf(raw) + 1)],
  ]);
  await raw.close();
  for (const isOpen of [undefined, true]) {
    rmSync(join(state, "closed.json"), { force: true });
    const { store, report, laterCheck, close } = await startQuickly();
    expect([contentsOf(store), report, laterCheck?.isOpen]).toEqual([before, undefined, isOpen]);
    await close();
  }
});

test("a repair does not bring back a range that was deleted without a record in this log", async () => {
  const store = await openLmdbState({ path: state });
  const toMs = Number.parseInt(before.raw[1]?.[500] ?? "", 10);
  const range = { fromMs: 0, toMs, version: versionAt(toMs + 1e9) };
  await mergeAll(store);
  await store.transaction((transaction) => {
    eraseRange(transaction, "barn/temperature", range);
    saveReplaced(transaction, "barn/temperature", [range]);
  });
  const contents = contentsOf(store);
  await store.close();
  flipNear(database, CHUNK, 20);
  expect(await isStateWhole(state, "beside")).toBe(false);
  expect(await start()).toEqual({ contents, report: expect.stringContaining("has been repaired") });
});

test.each(byTier({ short: ["both"], hunt: ["a file", "the database", "both"] }))(
  "with history in files, damage in %s is repaired from the log",
  async (place) => {
    const { store, historyFiles, close } = await openState(data, {
      clock: systemClock(),
      logger: quietLogger,
    });
    for (const period of new Set(
      [...entriesUnder(store, "readings/")].flatMap(([key]) => periodOf(key) ?? []),
    ))
      await historyFiles?.write(period, 0);
    await close();
    for (const name of place === "the database" ? [] : readdirSync(join(state, "history"))) {
      flipNear(join(state, "history", name), /TGHB/, 100);
      if (place === "a file") markForRepair(data, `state/history/${name}`);
    }
    if (place !== "a file") flipNear(database, /"root":\[\d/, 0);
    expect(await start()).toEqual({
      contents: before,
      report: expect.stringContaining("has restored all readings"),
    });
    expect(await start()).toEqual({ contents: before });
  },
);

test("a flipped bit in a key does not move readings to another day", async () => {
  flipNear(database, CHUNK, -1);
  expect((await start()).contents).toEqual(before);
});

test("damage still shows after the gateway has overwritten the damaged entry", async () => {
  const [key = ""] = CHUNK.exec(readFileSync(database, "latin1")) ?? [];
  flipNear(database, CHUNK, 20);
  const store = await openLmdbState({ path: state });
  await store.transaction((transaction) => transaction.delete(key));
  await store.close();
  expect((await start()).contents).toEqual(before);
});

test("readings that the log no longer has are named, and cost nothing else", async () => {
  trimLog();
  const store = await openLmdbState({ path: state });
  const [[, old = Buffer.of()] = []] = [...entriesUnder(store, "readings/r/")]
    .filter(([key]) => key.includes("/barn/"))
    .map(([key, value]) => [key, Buffer.from(value)] as const);
  await store.close();
  flipNear(database, new RegExp(old.toString("hex", 0, 60).replace(/../g, "\\x$&")), 0);
  const { contents, report } = await start();
  expect(report).toMatch(/may be incomplete: readings of barn\/temperature on \d{4}-\d\d-\d\d\./);
  const [attic, barn = [], cellar] = before.raw;
  const lost = READINGS - (contents.raw[1]?.length ?? 0);
  const from = barn.findIndex((reading, at) => reading !== contents.raw[1]?.[at]);
  expect([lost > 0, lost < 200]).toEqual([true, true]);
  expect(contents).toEqual({ ...before, raw: [attic, barn.toSpliced(from, lost), cellar] });
});

test("a damaged list of free pages loses nothing, also without the log", async () => {
  trimLog();
  const bytes = readFileSync(database);
  const meta = bytes.readBigUInt64LE(152) > bytes.readBigUInt64LE(4096 + 152) ? 0 : 4096;
  damageAt(database, "a zeroed sector", Number(bytes.readBigUInt64LE(meta + 88)) * 4096 + 4095);
  expect(await start()).toEqual({ contents: before, report: expect.stringContaining("Nothing is lost") });
});

test("what a version without checksums has written is no damage, and gets checksums", async () => {
  const plain = await openLmdb({ path: state });
  await plain.put(Buffer.from("gateway/older"), Buffer.from("12345"));
  await plain.close();
  expect(await start()).toEqual({ contents: before, report: undefined });
  flipNear(database, /gateway\/older/, 2);
  expect((await start()).report).toContain('the entry "gateway/older"');
});

test("a repair that a power cut has interrupted between its renames is finished", async () => {
  renameSync(state, `${state}.repaired`);
  expect((await start()).contents).toEqual(before);
});

test.each(DAMAGE_KINDS)(
  "%s at any place loses nothing that the log has, and invents nothing",
  { timeout: 900_000 },
  async (kind) => {
    for (const seed of seedsByTier({ short: 1, hunt: 50 })) {
      reset();
      const hasWholeLog = seed % 2 === 0;
      if (!hasWholeLog) trimLog();
      const at = writtenPlace(database, seededRandom(seed).u32() / 2 ** 32);
      // The headers of pages are a small part of the file, and matter most.
      damageAt(database, kind, seed % 3 === 0 ? at - (at % 4096) + (at % 40) : at);
      const { contents, report = "" } = await start();
      const why = `seed ${seed}: ${report}`;
      expect.soft(report, why).not.toContain("failed");
      if (hasWholeLog || !report.includes("may be incomplete"))
        expect.soft(JSON.stringify(contents) === JSON.stringify(before), why).toBe(true);
      for (const [index, points] of contents.raw.entries()) {
        const known = new Set(before.raw[index]);
        expect.soft(points.filter((point) => !known.delete(point)).length, why).toBe(0);
      }
    }
  },
);
