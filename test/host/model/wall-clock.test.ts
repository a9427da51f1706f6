// @module-tag slow
/**
 * A wall clock that is put right, or wrong: readings end up at their true time, and nothing is taken for too
 * old.
 */
import { describe, expect, test } from "vitest";
import { RunClocks } from "../../../host/gateway/data/state/run-clocks.ts";
import { RetentionTime } from "../../../host/gateway/data/time/retention-time.ts";
import { EXPIRE_MS } from "../../../host/gateway/services/upkeep/maintenance.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { History } from "../../../host/store/history/history.ts";
import { memoryState } from "../../../host/store/memory-state.ts";
import { GatewayWorld } from "../../support/gateway/gateway-world.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const TRUE_MS = Date.UTC(2026, 5, 1, 12);

async function talking(wallMs: number) {
  const world = new GatewayWorld();
  world.clock.setWallMs(wallMs);
  await world.open();
  const device = await world.device("pot");
  device.connect();
  await world.clock.advance(1000);
  /** When each value was measured, by a clock that is right. */
  const truth: number[] = [];
  const startMs = world.clock.monotonicMs();
  const talk = async (count: number) => {
    for (let turn = 0; turn < count; turn += 1) {
      device.telemetry([truth.length]);
      truth.push(TRUE_MS + world.clock.monotonicMs() - startMs);
      await world.clock.advance(1000);
    }
  };
  /** Sets the wall clock so far from the true time. */
  const set = (offMs: number) => world.clock.setWallMs(TRUE_MS + world.clock.monotonicMs() - startMs + offMs);
  return { world, device, talk, truth, set };
}

function timesOf(world: GatewayWorld): number[] {
  const query = { device: "pot", metric: "temperature", fromMs: 0, toMs: Number.MAX_SAFE_INTEGER };
  const points = world.gateway.history({ ...query, resolution: "raw", limit: 10_000 });
  return points.toSorted((a, b) => a.value - b.value).map(({ timeMs }) => timeMs);
}

function expectTrue(times: readonly number[], truth: readonly number[], offMs = 1100): void {
  expect(times.length).toBe(truth.length);
  times.forEach((timeMs, at) => {
    expect(Math.abs(timeMs - (truth[at] as number)), `value ${at}`).toBeLessThan(offMs);
  });
}

describe("readings end up at their true time", () => {
  test.each([
    ["a box that boots in 1970", 0],
    ["one that boots three hours behind", TRUE_MS - 3 * HOUR_MS],
    ["one that boots a day ahead", TRUE_MS + DAY_MS],
  ])("%s", async (_, wallMs) => {
    const { world, talk, truth, set } = await talking(wallMs);
    await talk(20);
    set(0);
    await talk(20);
    await world.clock.advance(1000);
    expectTrue(timesOf(world), truth);
    const shown = world.gateway.device("pot");
    expect(Math.abs((shown?.lastSeenMs ?? 0) - (truth.at(-1) as number))).toBeLessThan(2000);
    expect(Math.abs((shown?.metrics[0]?.timeMs ?? 0) - (truth.at(-1) as number))).toBeLessThan(1100);
  });

  test("a clock that is ahead for a while, through restarts of the gateway and of the device", async () => {
    const { world, device, talk, truth, set } = await talking(TRUE_MS);
    await talk(10);
    set(5 * HOUR_MS);
    await talk(10);
    device.warmReset();
    device.connect();
    await world.clock.advance(500);
    await talk(10);
    set(0);
    await talk(10);
    await world.settle(world.gateway.close());
    await world.open();
    device.connect();
    await world.clock.advance(500);
    await talk(10);
    expectTrue(timesOf(world), truth);
  });

  test("a clock that is set while nobody speaks, before the process is killed", async () => {
    const { world, device, talk, truth, set } = await talking(0);
    await talk(10);
    set(0);
    await world.clock.advance(30_000);
    await world.crash("kill");
    device.connect();
    await world.clock.advance(500);
    await talk(5);
    expectTrue(timesOf(world), truth);
  });

  test("a clock that is set just before history is looked through for what is old", async () => {
    const { world, device, talk, truth, set } = await talking(TRUE_MS);
    await talk(10);
    await world.clock.advance(10_000);
    await world.settle(world.gateway.close());
    world.clock.setWallMs(1000);
    await world.open();
    device.connect();
    await world.clock.advance(500);
    await talk(5);
    set(0);
    await world.clock.advance(40_000);
    expectTrue(timesOf(world), truth);
  });

  test("what a device kept while the gateway was away, which boots in 1970", async () => {
    const { world, device, talk, truth, set } = await talking(TRUE_MS);
    await talk(2);
    device.disconnect();
    await world.settle(world.gateway.close());
    await talk(100);
    world.clock.setWallMs(1000);
    await world.open();
    device.connect();
    await world.clock.advance(2000);
    set(0);
    await world.clock.advance(30_000);
    expectTrue(timesOf(world), truth);
  });

  test("runs that never heard what time it is end where the next one begins", async () => {
    const { world, device, talk, truth, set } = await talking(1000);
    await talk(10);
    for (const again of [true, true, false]) {
      await world.settle(world.gateway.close());
      if (again) world.clock.setWallMs(500_000);
      else set(0);
      await world.open();
      device.connect();
      await world.clock.advance(500);
      await talk(10);
    }
    await world.clock.advance(EXPIRE_MS);
    // Each start took a second, which nobody counted.
    expectTrue(timesOf(world), truth, 4000);
  });

  test("a node that boots in 1970 again, beside a device that is gone since", async () => {
    const { world, device, talk, truth, set } = await talking(TRUE_MS);
    const gone = await world.device("gone");
    gone.connect();
    await world.clock.advance(500);
    gone.telemetry([7]);
    await talk(10);
    const before = world.gateway.device("gone");
    gone.disconnect();
    await world.settle(world.gateway.close());
    world.clock.setWallMs(1000);
    await world.open();
    device.connect();
    await world.clock.advance(500);
    await talk(10);
    // It may never hear what time it is.
    expect(world.gateway.device("pot")?.metrics[0]?.value).toBe(truth.length - 1);
    set(0);
    await talk(10);
    expectTrue(timesOf(world), truth);
    const [shown, still] = [world.gateway.device("pot"), world.gateway.device("gone")];
    expect(shown?.metrics[0]?.value).toBe(truth.length - 1);
    expect(Math.abs((shown?.lastSeenMs ?? 0) - (truth.at(-1) as number))).toBeLessThan(2000);
    expect([still?.lastSeenMs, still?.metrics]).toEqual([before?.lastSeenMs, before?.metrics]);
  });

  test.each([
    ["does not", true, 0],
    // What it sends before it is asked for a new hello has the time at which it fell asleep.
    ["does so too", false, 1],
  ])("a machine that sleeps at night, beside a device that %s", async (_, isAwake, lost) => {
    const world = new GatewayWorld();
    await world.open();
    const device = await world.device("pot", {
      nowMs: () => world.clock.monotonicMs() + (isAwake ? world.clock.sleptMs() : 0),
    });
    device.connect();
    const truth: number[] = [];
    const right: boolean[] = [];
    for (let day = 0; day < 3; day += 1) {
      for (let turn = 0; turn < 5; turn += 1) {
        await world.clock.advance(1000);
        truth.push(world.clock.wallMs());
        right.push(day === 0 || turn >= lost);
        device.telemetry([truth.length]);
      }
      await world.clock.advance(1000);
      world.clock.sleep(8 * HOUR_MS);
    }
    const isRight = (_: number, at: number) => right[at] === true;
    expectTrue(timesOf(world).filter(isRight), truth.filter(isRight));
  });

  test("a device is told the new time with its next acknowledgement", async () => {
    const { world, device, talk, set } = await talking(0);
    await talk(2);
    set(0);
    await talk(2);
    const told = device.received.findLast((message) => "wallMs" in message && message.wallMs !== undefined);
    expect(told).toMatchObject({ kind: "durableAck" });
    expect(Math.abs((told as { wallMs: number }).wallMs - world.clock.wallMs())).toBeLessThan(3000);
  });
});

test("nothing is deleted for a clock that is ahead, unless it stands by that for a day", async () => {
  const { world, talk, truth, set } = await talking(TRUE_MS);
  await talk(10);
  await world.clock.advance(EXPIRE_MS);
  set(400 * DAY_MS);
  await talk(10);
  for (let round = 0; round < 12; round += 1) await world.clock.advance(EXPIRE_MS);
  set(0);
  await talk(1);
  expectTrue(timesOf(world), truth);
  await world.settle(world.gateway.close());
  // A node that starts with a clock that is ahead.
  set(400 * DAY_MS);
  await world.open();
  for (let round = 0; round < 12; round += 1) await world.clock.advance(EXPIRE_MS);
  set(0);
  world.gateway.health();
  expect(timesOf(world).length).toBe(truth.length);
  set(400 * DAY_MS);
  for (let round = 0; round < 160; round += 1) await world.clock.advance(EXPIRE_MS);
  expect(timesOf(world).length).toBe(0);
});

test("a machine that is off at night, and boots in 1970, still takes its days for days", async () => {
  const clock = new SimulatedClock();
  const state = memoryState();
  for (let day = 0; day < 20; day += 1) {
    const trueMs = clock.wallMs();
    clock.setWallMs(1000);
    const time = new RetentionTime(clock, state);
    time.nowMs();
    await state.transaction((t) => time.save(t));
    clock.setWallMs(trueMs);
    for (let look = 0; look < 48; look += 1) {
      expect(clock.wallMs() - time.nowMs()).toBeLessThan(5 * DAY_MS);
      await state.transaction((t) => time.save(t));
      await clock.advance(EXPIRE_MS);
    }
    clock.setWallMs(clock.wallMs() + 16 * HOUR_MS);
  }
});

test("a log that begins after its run did is applied as if it had begun with it", async () => {
  const state = memoryState();
  const history = new History();
  const clocks = new RunClocks();
  const stepMs = 3 * DAY_MS;
  await state.transaction((t) => {
    history.append(t, { device: "pot", metric: "t", timeMs: TRUE_MS - stepMs, value: 1 }, clocks.current);
    clocks.step(t, stepMs, { history, rows: [], wallMs: TRUE_MS });
    clocks.begin(t, { history, rows: [], wallMs: TRUE_MS });
  });
  for (let round = 0; round < 4; round += 1) {
    const query = { device: "pot", metric: "t", fromMs: 0, toMs: TRUE_MS * 2 };
    expect(history.raw(state, query).points).toEqual([{ timeMs: TRUE_MS, value: 1 }]);
    await state.transaction((t) => void history.expire(t, TRUE_MS, { firstClock: clocks.first }));
  }
});
