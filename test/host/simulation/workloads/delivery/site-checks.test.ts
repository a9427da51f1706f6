/** The judges at the end of a site's simulation, and those that watch its devices. */
import { describe, expect, test, vi } from "vitest";
import type { OutgoingPacket, PacketStore } from "../../../../../host/io/seams.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { watchAvailability } from "../../../../../host/simulation/workloads/delivery/availability.ts";
import { laterRecords } from "../../../../../host/simulation/workloads/delivery/later-version.ts";
import { LossyPath } from "../../../../../host/simulation/workloads/delivery/lossy-path.ts";
import { SimulatedMeter } from "../../../../../host/simulation/workloads/delivery/simulated-meter.ts";
import {
  checkForwarded,
  checkGateway,
  checkMeters,
  checkSame,
  type FinalState,
} from "../../../../../host/simulation/workloads/delivery/site-checks.ts";
import { SiteReceiver } from "../../../../../host/simulation/workloads/delivery/site-receiver.ts";
import { loadedDice, standIn } from "../../../../support/stand-in.ts";

function gateway(name: string, board: object = {}, more: object = {}): FinalState {
  const usual = {
    board: { id: "b1", ledger: { judge: () => undefined } },
    account: { keys: ["1 1"], readingsOnce: 4 },
    counted: 4,
    charted: 4,
  };
  return standIn({ name, records: [], meters: [], boards: [{ ...usual, ...board }], ...more });
}

function receiver(key: string, times: number, hadOneCopy = false, values = [1, 2]): SiteReceiver {
  return standIn({
    messages: new Map(times > 0 ? [[key, times]] : []),
    readings: new Map([
      [key, values],
      ["m10 1 1", [9]],
    ]),
    withOneCopy: new Set(hadOneCopy ? [key] : []),
  });
}

test.each([
  [{}, []],
  [{ counted: 5 }, ["a counts 5 readings of b1, and its log has 4"]],
  [{ charted: 3 }, ["the history of a has 3 readings of b1, and its log has 4"]],
  [{ board: { id: "b1", ledger: { judge: () => "a loss" } } }, ["a loss at a"]],
])("a gateway's counter, history and log must agree: %j", (board, violations) => {
  expect([...checkGateway(gateway("a", board), false)]).toEqual(violations);
});

test("all gateways hold the same messages and the same records of a later version", () => {
  const records = [
    { stamp: 7n, body: { type: "unknown", number: 200, bytes: [1] } },
    { stamp: 8n, body: { type: "hello" } },
  ];
  expect([...checkSame([gateway("a"), gateway("b")])]).toEqual([]);
  expect([...checkSame([gateway("a"), gateway("b", { account: { keys: [] } }, { records })])]).toEqual([
    "b lacks message b1 1 1, which a has",
    "a lacks record 7 of type 200 [1], which b has",
  ]);
});

test.each([
  [1, false, true],
  [0, false, false],
  [0, true, false],
  [2, false, false],
  [2, true, true],
])("a message that was forwarded %d times, with one copy: %s, is right: %s", (times, hadOneCopy, isRight) => {
  expect([...checkForwarded(gateway("a"), receiver("b1 1 1", times, hadOneCopy))]).toEqual(
    isRight ? [] : [`message b1 1 1 was forwarded ${times} times`],
  );
});

describe("a meter that sent 1 once and 2 twice, and heard that 1 is stored", () => {
  const meter = standIn<SimulatedMeter>({
    id: "m1",
    judge: SimulatedMeter.prototype.judge,
    acknowledged: new Set([1]),
    attempts: new Map([
      [1, 1],
      [2, 2],
    ]),
  });
  const node = (name: string, ...values: number[]) =>
    gateway(name, {}, { meters: [{ meter, points: values.map((value) => ({ value })) }] });

  test.each([
    [[1], undefined],
    [[1, 2, 2], undefined],
    [[2], "reading 1 of m1 was acknowledged, and is lost"],
    [[1, 1], "reading 1 of m1 was sent 1 times, and is there 2 times"],
    [[1, 3], "reading 3 of m1 was sent 0 times, and is there 1 times"],
  ])("judges the history %j", (values, verdict) => expect(meter.judge(values)).toBe(verdict));

  test("is held against each node and the receiver", () => {
    const same = [node("a", 1, 2), node("b", 2, 1)];
    const check = (nodes: FinalState[], ...got: [number, boolean?, number[]?]) => [
      ...checkMeters(nodes, receiver("m1 1 1", ...got)),
    ];
    expect([check(same, 1), check(same, 2, true)]).toEqual([[], []]);
    expect(check(same, 2)).toEqual(["message m1 1 1 was forwarded 2 times"]);
    expect(check(same, 1, false, [2])).toEqual([
      "reading 1 of m1 was acknowledged, and is lost at the receiver",
    ]);
    expect(check([node("a", 1, 2), node("b", 2)], 1)).toEqual([
      "reading 1 of m1 was acknowledged, and is lost at b",
      "b and a have different histories of m1",
    ]);
  });
});

test("a device must be served within 30 s by a node that it could reach all that time", () => {
  const clock = new SimulatedClock();
  const state = { progress: 0, nodes: ["a"] };
  const violations: string[] = [];
  watchAvailability(
    clock,
    [{ id: "b1", progress: () => state.progress, ableNodes: () => state.nodes }],
    (what) => violations.push(what),
  );
  for (const change of [{}, { progress: 1 }, { nodes: ["b"] }]) {
    Object.assign(state, change);
    clock.advanceSync(30_250);
    expect(violations).toEqual([]);
  }
  clock.advanceSync(250);
  expect(violations).toEqual(["b1 could reach b, and nothing was acknowledged for 30 s"]);
});

test.each([
  [{}, [1]],
  [{ dropProbability: 0.6 }, []],
  [{ duplicateProbability: 0.6, latencyMs: 20, jitterMs: 10 }, [25, 25]],
])("a path with %j delivers at %j", (faults, expected) => {
  const clock = new SimulatedClock({ startMs: 100 });
  const arrivals: number[] = [];
  Object.assign(new LossyPath(clock, loadedDice(0.5)), faults).carry(() =>
    arrivals.push(clock.monotonicMs() - 100),
  );
  clock.advanceSync(100);
  expect(arrivals).toEqual(expected);
});

test.each([
  [{}, false, 2],
  [{}, true, 0],
  [undefined, false, 0],
])(
  "a later version in a site with %j, quiet: %s, writes %d records in two seconds",
  (copies, isQuiet, count) => {
    const clock = new SimulatedClock();
    const append = vi.fn();
    const random = loadedDice(67 / 2 ** 32);
    laterRecords(
      standIn({ clock, random, copies, appender: { append }, projection: { rows: new Map([["b1", {}]]) } }),
      () => isQuiet,
    );
    clock.advanceSync(2000);
    expect(append.mock.calls).toEqual(
      Array(count).fill([{ type: "unknown", number: 200, bytes: Uint8Array.of(7, 7, 7) }, { device: "b1" }]),
    );
  },
);

describe("the receiver", () => {
  const MESSAGE = { type: "telemetry", device: "b1", boot: 1, seq: 1, readings: [{ value: 5 }] };

  function site() {
    const clock = new SimulatedClock();
    const broker = new SiteReceiver(clock, loadedDice(0.16));
    const packets = new Map<number, OutgoingPacket>();
    const store = standIn<PacketStore>({
      get: (id: number) => packets.get(id),
      put: (packet: OutgoingPacket, _: number, done: () => void) =>
        packets.set(packet.messageId, packet) && done(),
      remove: (id: number) => packets.delete(id),
      outstanding: (done: (all: OutgoingPacket[]) => void) => done([...packets.values()]),
    });
    const connect = (isAlone = false) => {
      const link = broker.link(
        store,
        () => true,
        () => isAlone,
      );
      const onState = vi.fn();
      link.onState(onState);
      expect(onState.mock.calls).toEqual([[true]]);
      return {
        link,
        send: (body: object) => link.publish("t", new TextEncoder().encode(JSON.stringify(body)), 0),
      };
    };
    return { clock, broker, packets, connect };
  }

  test.each([0.5, 1.5, 2.5, 3.5])(
    "delivers a message once when a new connection takes over after %d ms",
    (ms) => {
      const { clock, broker, packets, connect } = site();
      connect().send(MESSAGE);
      clock.advanceSync(ms);
      expect(packets.get(1)?.state).toBe(ms < 2 ? "publish" : "pubrel");
      connect();
      clock.advanceSync(10);
      expect([[...broker.messages], packets.size, broker.withOneCopy.size]).toEqual([[["b1 1 1", 1]], 0, 0]);
    },
  );

  test("counts a message that comes in a new packet again, and notes when its sender had one copy", () => {
    const { clock, broker, connect } = site();
    connect().send(MESSAGE);
    clock.advanceSync(10);
    const { send, link } = connect(true);
    send({
      messages: [
        { ...MESSAGE, readings: [{ value: 6 }] },
        { ...MESSAGE, type: "drop" },
      ],
    });
    clock.advanceSync(10);
    void link.close();
    send(MESSAGE);
    clock.advanceSync(10);
    const { messages, readings, delivered, withOneCopy } = broker;
    expect([...messages, ...readings, ...delivered, ...withOneCopy]).toEqual([
      ["b1 1 1", 2],
      ["b1 1 1", [5]],
      ["b1", [5, 6]],
      "b1 1 1",
    ]);
  });
});
