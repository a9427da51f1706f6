// @module-tag hunt
// @module-tag release
/** What is past its time is gone after one round, however large the fleet is, and nobody waits for it. */
import { expect, test } from "vitest";
import { EXPIRE_MS, Maintenance, TICK_MS } from "../../../../host/gateway/services/upkeep/maintenance.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { History, type Reading } from "../../../../host/store/history/history.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { bytesOf, contents, world } from "../../store/log-world.ts";

const DAY_MS = 86_400_000;

test("5,000 devices' readings of a day that is over", async () => {
  const clock = new SimulatedClock();
  const state = memoryState();
  const history = new History({ retentionMs: { raw: DAY_MS, minute: DAY_MS, hour: DAY_MS } });
  const startMs = clock.wallMs();
  const readings = (timeMs: number): Reading[] =>
    Array.from({ length: 5000 }, (_, at) => ({ device: `d${at}`, metric: "t", timeMs, value: at }));
  await state.transaction((t) => void history.appendAll(t, readings(startMs)));
  const errors: unknown[] = [];
  const maintenance = new Maintenance({
    ...{ clock, state, history, logBytesMax: 1e9, log: await world().open() },
    ...{
      applied: () => 0,
      firstClock: () => 0,
      saveThrough: async () => undefined,
      clockIsKnown: () => true,
    },
    onError: (error) => errors.push(error),
  });
  // Steps of less than what a clock may jump.
  const days = async (count: number) => {
    for (let step = 0; step < count * 48; step += 1) await clock.advance(DAY_MS / 48);
  };
  await days(4);
  await state.transaction((t) => void history.appendAll(t, readings(clock.wallMs())));
  let transactions = 0;
  const counted = state.transaction.bind(state);
  state.transaction = (work) => {
    transactions += 1;
    return counted(work);
  };
  await clock.advance(2 * EXPIRE_MS);
  expect(transactions).toBeGreaterThan(5);
  const query = { device: "d4999", metric: "t", fromMs: 0, toMs: Number.MAX_SAFE_INTEGER };
  expect(history.raw(state, query).points).toHaveLength(1);
  expect([...state.range({ from: "readings/", to: "readings0" })].length).toBe(5000);
  expect(errors).toEqual([]);
  await maintenance.close();
});

test("the log keeps to its bound where history cannot be read", async () => {
  const { clock, open } = world();
  const log = await open();
  for (let record = 0; record < 20; record += 1) {
    log.append(bytesOf(1000));
    await clock.advance(10);
  }
  const history = new History();
  const damaged = new Error("MDB_CORRUPTED");
  history.expire = () => {
    throw damaged;
  };
  const errors: unknown[] = [];
  const maintenance = new Maintenance({
    ...{ clock, history, log, state: memoryState(), logBytesMax: 8192 },
    ...{
      applied: () => log.end - 1,
      firstClock: () => 0,
      saveThrough: async () => undefined,
      clockIsKnown: () => true,
    },
    onError: (error) => errors.push(error),
  });
  await clock.advance(TICK_MS + 100);
  expect(log.end - log.start).toBeLessThan(8192 + 4096);
  expect(errors).toEqual([damaged]);
  await maintenance.close();
});

test("what a log lost at its end costs nothing of the rest", async () => {
  const { clock, open } = world();
  const before = await open();
  for (let record = 0; record < 20; record += 1) before.append(bytesOf(1000));
  await clock.advance(100);
  const closing = before.close();
  await clock.advance(100);
  await closing;
  // The state had more of it than the disk kept.
  const log = await open({ syncedEnd: before.end + 5000, onDamage: "skip" });
  const maintenance = new Maintenance({
    ...{ clock, history: new History(), log, state: memoryState(), logBytesMax: 2 ** 20 },
    ...{
      applied: () => log.end - 1,
      firstClock: () => 0,
      saveThrough: async () => undefined,
      clockIsKnown: () => true,
    },
    onError: () => {},
  });
  await clock.advance(2 * TICK_MS);
  expect(log.start).toBe(0);
  expect((await contents(log)).length).toBe(20);
  await maintenance.close();
});
