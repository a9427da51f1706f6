/** The quick way of a replay leaves the same state as the ordinary way, whatever stands between the readings. */
import { expect, test } from "vitest";
import {
  decodeRecord,
  encodeRecord,
  type RecordBody,
} from "../../../../../host/gateway/data/ingest/record.ts";
import {
  checksumOfNames,
  type RecordContext,
} from "../../../../../host/gateway/data/ingest/record-context.ts";
import { DerivedState } from "../../../../../host/gateway/data/state/derived-state.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { History } from "../../../../../host/store/history/history.ts";
import { RecentReadings } from "../../../../../host/store/history/recent.ts";
import { entriesUnder } from "../../../../../host/store/history/series.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import type { LogRecord } from "../../../../../host/store/segment-reader.ts";
import { FakeClock, range } from "../../../../support/small-fakes.ts";
import { seedsByTier } from "../../../../support/tier.ts";

const T = Date.UTC(2027, 0, 1);
const DEVICES = ["pot", "pan", "zigbee2mqtt-bath"];
const LISTS = ["°C", "°F"].map((unit) => [
  { name: "t", unit },
  { name: "h", unit: "%" },
  { name: "p", unit: "" },
]);
const VALUES = [0, -0, 21.5, -3.125, 1 / 3, 2 ** 40, -(2 ** 24), Number.NaN];

function logOf(seed: number): LogRecord[] {
  const random = seededRandom(seed);
  const isRare = (): boolean => random.below(25) === 0;
  const records: LogRecord[] = [];
  let [wallMs, clock, offset] = [T, 7, 0];
  const write = (device: string, body: object, context?: RecordContext): void => {
    // Now and then the log goes on beyond the time for which a list of names is kept.
    offset += random.below(100) === 0 ? 2 ** 29 : 100;
    const stamp = BigInt(wallMs) << 16n;
    records.push({
      offset,
      payload: encodeRecord({ device, stamp, wallMs, body: body as RecordBody, context }),
    });
  };
  const boards = DEVICES.map((id, at) => ({ id, boot: at === 2 ? 2 ** 25 : 0, seq: 0, bootMs: 0, list: -1 }));
  if (seed % 2 === 0) write("", { type: "run", run: 5, gateway: "a" });
  for (const _ of range(1500)) {
    wallMs += random.below(3000);
    const board = boards[random.below(boards.length)] as (typeof boards)[number];
    const { id } = board;
    if (board.list < 0 || random.below(100) === 0) {
      Object.assign(board, { boot: board.boot + 1, seq: 0, bootMs: wallMs, list: random.below(2) });
      const { boot } = board;
      const app = { app: "a", version: "1", board: "b", capabilities: 0, reason: 0, commands: [] };
      const numbers = {
        major: 1,
        minor: 0,
        boot,
        session: offset % 1e9,
        uptimeUs: 0,
        oldestBoot: boot,
        oldestSeq: 1,
      };
      const hello = { kind: "hello", ...app, ...numbers, metrics: LISTS[board.list] };
      write(id, { type: "hello", hello, boot, seq: 0, replaced: false, gaps: [] }, { life: 0, clock: 0 });
    }
    if (random.below(150) === 0) {
      const stepMs = random.below(2) === 0 ? 600_000 : -600_000;
      [wallMs, clock] = [wallMs + stepMs, clock + 1];
      for (const one of boards) one.bootMs += stepMs;
      write("", { type: "clock", stepMs });
    }
    if (isRare()) write(id, { type: "edit", edit: { isRemoved: true } });
    const entries = [{ key: "door", value: isRare() }];
    if (isRare()) write(id, { type: "message", message: { kind: "shadow", role: 1, version: 0, entries } });
    board.seq += isRare() ? random.below(3) : 1;
    const uptimeUs = Math.max(0, wallMs - board.bootMs - (isRare() ? 400_000 : 0)) * 1000;
    const readings = range(isRare() ? 4 : 3)
      .filter(() => !isRare())
      .map((metric) => ({
        metric,
        offsetUs: isRare() ? 5000 : 0,
        value: VALUES[random.below(VALUES.length)],
      }));
    const hlc = isRare() && { hlc: BigInt(wallMs) << 16n };
    write(
      id,
      {
        type: "message",
        message: { kind: "telemetry", boot: board.boot, seq: board.seq || 1, uptimeUs, readings, ...hlc },
      },
      {
        life: isRare() ? 9 : 0,
        clock: isRare() ? 0 : clock,
        originUs: board.bootMs * 1000,
        names: checksumOfNames(LISTS[board.list] ?? []),
        isBacklog: isRare(),
        isEstimated: isRare(),
      },
    );
  }
  return records;
}

async function stateAfter(records: LogRecord[], take: (derived: DerivedState, page: LogRecord[]) => void) {
  const store = memoryState();
  const derived = new DerivedState({
    store,
    history: new History(),
    recent: new RecentReadings(),
    clock: new FakeClock(T),
    duplicatesOf: () => 0,
  });
  const saved = [];
  for (let at = 0; at < records.length; at += 8) {
    take(derived, records.slice(at, at + 8));
    if (at % 160 !== 0 && at + 8 < records.length) continue;
    await derived.state.checkpoint();
    saved.push([...entriesUnder(store, "gateway/")].map(([key, value]) => `${key} ${Buffer.from(value)}`));
  }
  const query = { fromMs: 0, toMs: 2 * T, limit: 1e6 };
  const history = DEVICES.flatMap((device) =>
    ["t", "h", "p", "metric-3"].map(
      (metric) => new History().raw(store, { ...query, device, metric }).points,
    ),
  );
  return { saved, history };
}

test.each(seedsByTier({ short: 4, hunt: 200 }))("seed %i", async (seed) => {
  const records = logOf(seed);
  let quickReadings = 0;
  const quick = await stateAfter(records, (derived, page) => {
    quickReadings += derived.replay(page).furtherReadings;
  });
  const ordinary = await stateAfter(records, (derived, page) =>
    derived.apply(page.map(({ offset, payload }) => ({ ...decodeRecord(payload), offset }))),
  );
  expect(quickReadings).toBeGreaterThan(500);
  expect(quick).toEqual(ordinary);
});
