/** The clock, the connections and the state store of a simulated machine. */
import { describe, expect, test } from "vitest";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { checkRates } from "../../../../host/simulation/machine/fault-rates.ts";
import { GOOD_LINK, PeerNetwork } from "../../../../host/simulation/machine/peer-network.ts";
import { SkewedClock } from "../../../../host/simulation/machine/skewed-clock.ts";
import { SimulatedState } from "../../../../host/simulation/machine/state.ts";
import { TcpConnection } from "../../../../host/simulation/machine/tcp.ts";
import { loadedDice } from "../../../support/stand-in.ts";

test("a machine's clock has its own rate, and its wall time jumps", () => {
  const world = new SimulatedClock({ startMs: 100, wallMs: 5000 });
  const clock = new SkewedClock(world, 2);
  const rung: number[] = [];
  for (const ms of [0, 1e-9, 10]) clock.alarm(ms, () => rung.push(world.monotonicMs()));
  world.advanceSync(10);
  clock.setRate(0.5);
  clock.jumpWall(-1000);
  world.advanceSync(10);
  expect([rung, clock.monotonicMs(), clock.wallMs(), new SkewedClock(world).monotonicMs()]).toEqual([
    [100, 100.001, 105],
    25,
    4020,
    0,
  ]);
});

test("alarms wait during a pause, can be cancelled meanwhile, and never ring after the end", () => {
  const world = new SimulatedClock();
  const clock = new SkewedClock(world);
  const rung: number[] = [];
  const stops = [1, 2, 9, 20].map((ms) => clock.alarm(ms, () => rung.push(ms)));
  clock.pause();
  world.advanceSync(5);
  for (const at of [1, 1, 3]) stops[at]?.();
  expect([[...rung], clock.isPaused, clock.pendingAlarms, world.pendingAlarms]).toEqual([[], true, 2, 1]);
  clock.resume();
  expect([clock.isPaused, clock.pendingAlarms]).toEqual([false, 1]);
  clock.end();
  world.advanceSync(50);
  expect(rung).toEqual([1]);
});

test.each([
  [0, 0.5],
  [1, 200.5],
  [201, 600.5],
  [300_000, 324_600.5],
])("bytes whose way is cut for %d ms arrive after %d ms, and then the end does", (cutMs, arrivalMs) => {
  const clock = new SimulatedClock();
  const host = { run: (call: () => void) => call() };
  const connection = new TcpConnection(
    clock,
    { near: host, far: host },
    (sender) => sender === "near" && clock.monotonicMs() < cutMs,
  );
  const { near, far } = connection;
  const heard: unknown[] = [];
  far.onData((bytes) => heard.push([clock.monotonicMs(), ...bytes]));
  far.onClose(() => heard.push("end"));
  near.onData(() => heard.push("after the close"));
  expect([near.write(Uint8Array.of(7)), far.write(Uint8Array.of(1))]).toEqual([true, true]);
  near.close();
  expect(connection.isClosed).toBe(false);
  clock.advanceSync(400_000);
  expect([heard, connection.isClosed]).toEqual([[[arrivalMs, 7], "end"], true]);
});

describe("the state store", () => {
  function machine(draw: number) {
    const clock = new SimulatedClock();
    const state = new SimulatedState({ random: loadedDice(draw), clock, flushMs: 10 });
    const put = (value: number) =>
      state.mount().transaction((transaction) => {
        for (const byte of [99, value]) transaction.put("k", Uint8Array.of(byte));
      });
    return { clock, state, put, value: () => state.mount().get("k")?.[0] };
  }

  test.each([
    [0.99, false, 2],
    [0.5, false, 3],
    [0, false, 4],
    [0.99, true, 4],
  ])(
    "with the draw %d and a kill: %s, keeps transaction %d, of which 2 was flushed",
    async (draw, isKill, kept) => {
      const { clock, state, put, value } = machine(draw);
      const old = state.mount();
      for (const flushed of [1, 2])
        await Promise.all([put(flushed), old.flush(), flushed === 2 && put(3), clock.advance(10)]);
      await put(4);
      state.crash(isKill);
      expect(value()).toBe(kept);
      expect(() => old.get("k")).toThrow("had killed it");
      expect(() => old.range({ from: "", to: "z" })).toThrow("had killed it");
      for (const work of [old.flush, () => old.transaction(() => {})])
        await expect(work()).rejects.toThrow("had killed it");
    },
  );

  test("undoes a transaction that fails", async () => {
    const { state, put, value } = machine(0);
    await put(1);
    state.failTransactions();
    await expect(put(2)).rejects.toMatchObject({ code: "DISK_FULL" });
    expect(value()).toBe(1);
    await put(3);
    expect(value()).toBe(3);
  });
});

test.each([
  [{}, [0.35]],
  [{ loss: 0.6 }, []],
  [{ duplication: 0.6, delayMsMin: 2, delayMsMax: 10 }, [6, 6]],
])("a message between peers with %j arrives at %j", (conditions, times) => {
  const clock = new SimulatedClock();
  const network = Object.assign(new PeerNetwork({ clock, random: loadedDice(0.5) }), {
    conditions: { ...GOOD_LINK, ...conditions },
  });
  const arrived: number[] = [];
  for (const to of [2, 3]) network.carry(1, to, () => arrived.push(clock.monotonicMs()));
  network.cut(1, 3);
  network.cut(2, 1);
  clock.advanceSync(20);
  expect([arrived, network.delivered]).toEqual([times, times.length]);
});

test("a rate is for an enabled fault, and is at least 10 ms", () => {
  checkRates({ all: 10, kill: 10 }, ["kill"]);
  expect(() => checkRates({ all: 9 }, [])).toThrow("at least 10 ms");
  expect(() => checkRates({ loss: 10 }, ["kill"])).toThrow("not an enabled fault");
});
