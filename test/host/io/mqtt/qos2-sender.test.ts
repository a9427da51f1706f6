/** What the sender of QoS 2 does at each answer of a broker, step by step. */
import { expect, test, vi } from "vitest";
import type { Ack } from "../../../../host/io/mqtt/acknowledgements.ts";
import { OutgoingFlows } from "../../../../host/io/mqtt/qos2-sender.ts";
import type { Instead, OutgoingPacket, PacketRefusal } from "../../../../host/io/seams.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { standIn } from "../../../support/stand-in.ts";

const PEER = { version: 4, qos: 2, hasSession: true, receiveMax: 100, packetBytesMax: 1000 };

/** The store is durable at the end of each step. On the wire, P1 is the PUBLISH with id 1, D1 its duplicate, and R1 its PUBREL. */
function sender(peer: object = {}, options: object = {}, before: readonly object[] = []) {
  const clock = new SimulatedClock();
  const packets = new Map(
    before.map((one, at) => [
      at + 1,
      standIn<OutgoingPacket>({ messageId: at + 1, topic: "t", payload: Uint8Array.of(1), ...one }),
    ]),
  );
  const [events, refusals] = [[] as string[], [] as PacketRefusal[]];
  const writes: (() => void)[] = [];
  const store = {
    instead: "aside" as Instead,
    outstanding: (done: (all: OutgoingPacket[]) => void) => done([...packets.values()]),
    get: (id: number) => packets.get(id),
    put: (packet: OutgoingPacket, _: number, done: () => void) =>
      packets.set(packet.messageId, packet) && writes.push(done),
    replace: (id: number, _: unknown, done: () => void) => packets.delete(id) && writes.push(done),
    remove: (id: number) => packets.delete(id) && events.push(`done${id}`),
    refuse: (_: number, refusal: PacketRefusal) => refusals.push(refusal) && store.instead,
  };
  const flows = new OutgoingFlows(
    standIn({
      store,
      clock,
      unit: () => 0,
      onEmpty: () => events.push("empty"),
      onStuck: () => events.push("stuck"),
      ...options,
    }),
  );
  const write = ([first = 0, ...rest]: Uint8Array) =>
    events.push(first >> 4 === 6 ? `R${rest[2]}` : `${first & 8 ? "D" : "P"}${rest[5]}`);
  /** Each step returns what it has caused. */
  const step =
    <Args extends unknown[]>(call: (...args: Args) => unknown) =>
    (...args: Args): string => {
      call(...args);
      while (writes.length > 0) writes.shift()?.();
      return events.splice(0).join(" ");
    };
  const up = (more: object = {}) => flows.up(standIn({ ...PEER, ...peer, ...more }), write);
  const answer = (cmd: Ack["cmd"]) =>
    step((messageId: number, reason: number = 0) => flows.answer({ cmd, messageId, reason }));
  return {
    flows,
    store,
    refusals,
    clock,
    first: step(up)(),
    publish: step((...sizes: number[]) => sizes.map((size) => flows.publish("t", new Uint8Array(size), 0))),
    again: step((reason?: number, more?: object) => [flows.down(reason), up(more)]),
    wait: step((ms: number) => clock.advanceSync(ms)),
    rec: answer("pubrec"),
    comp: answer("pubcomp"),
    ack: answer("puback"),
  };
}

test("a flow ends with its PUBCOMP, and an answer out of turn changes nothing", () => {
  const { publish, rec, comp } = sender({ receiveMax: 2 });
  expect([publish(1, 1, 1), comp(1), rec(3), rec(9), rec(1), rec(1), comp(1)]).toEqual([
    "P1 P2",
    "",
    "",
    "",
    "R1",
    "",
    "done1 P3",
  ]);
  expect([rec(2), rec(3), comp(2), comp(3)]).toEqual(["R2", "R3", "done2", "done3 empty"]);
});

test.each([
  [true, "R1 D2"],
  [false, "P2 P1"],
])("a broker that has kept the session: %s, gets %s again", (hasSession, sent) => {
  const { publish, rec, again } = sender();
  expect([publish(1, 1), rec(1), again(undefined, { hasSession })]).toEqual(["P1 P2", "R1", sent]);
});

test("what a store has from before goes on where it was, and a refused packet goes alone", () => {
  const { first, comp, rec } = sender({}, {}, [
    { state: "refused" },
    { state: "pubrel", topic: "" },
    { state: "publish" },
  ]);
  expect([first, comp(2), rec(3), comp(3)]).toEqual(["R2 D3", "done2", "R3", "done3 D1"]);
});

test("after a connection without an answer, one packet goes first, and then half of the window", () => {
  const { publish, again, rec, comp } = sender();
  expect([publish(1, 1, 1, 1, 1), again(), rec(1), comp(1)]).toEqual([
    "P1 P2 P3 P4 P5",
    "D1",
    "D2 D3 R1",
    "done1 D4",
  ]);
});

test("a message at QoS 1 is complete when its hold says so, and is otherwise sent again", () => {
  const holds: ((outcome: string) => void)[] = [];
  const { publish, ack, again, wait } = sender(
    { qos: 1, receiveMax: 1 },
    { hold: (_: unknown, done: () => void) => holds.push(done) },
  );
  const end = (at: number, outcome: string) => {
    holds[at]?.(outcome);
    return wait(0);
  };
  expect([publish(1, 1), ack(1), ack(2), end(0, "accepted"), end(1, "again")]).toEqual([
    "P1",
    "P2",
    "",
    "done1",
    "P2",
  ]);
  expect([ack(2), again(), end(2, "accepted"), ack(2), end(3, "accepted")]).toEqual([
    "",
    "D2",
    "",
    "",
    "done2 empty",
  ]);
});

test.each([
  [0x87, { why: "not authorized" }],
  [0x90, { why: "topic name invalid" }],
  [0x99, { why: "payload format invalid" }],
  [0x95, { why: "packet too large", size: { payloadBytesMax: 5, isKnown: false } }],
])("the reason %d sets a packet aside, and it is tried each minute", (reason, refusal) => {
  const { publish, rec, refusals, flows, wait, clock } = sender();
  expect([publish(9), rec(1, reason), refusals, flows.reason, wait(59_999)]).toEqual([
    "P1",
    "empty",
    [refusal],
    refusal.why,
    "",
  ]);
  expect(wait(1)).toBe(reason === 0x95 ? "empty" : "P1");
  flows.close();
  expect(clock.pendingAlarms).toBe(0);
});

test("a packet whose id is in use gets another, and a vague refusal is believed the third time", () => {
  const { publish, rec, wait, refusals, flows } = sender();
  expect([publish(9), rec(1, 0x91), flows.size]).toEqual(["P1", "P2", 1]);
  expect([rec(2, 0x80), wait(99), wait(1), rec(2, 0x80), wait(199), wait(1), rec(2, 0x80)]).toEqual([
    "",
    "",
    "P2",
    "",
    "",
    "P2",
    "empty",
  ]);
  expect(refusals).toEqual([{ why: "reason code 0x80", size: { payloadBytesMax: 5, isKnown: false } }]);
});

test("a busy broker is asked ever more rarely, and after eight pauses its session is given up", () => {
  const { publish, rec, wait, clock } = sender();
  publish(1);
  const pauses: number[] = [];
  while (pauses.length < 20 && !rec(1, 0x89).includes("stuck")) {
    pauses.push((clock.nextAlarmMs ?? 0) - clock.monotonicMs());
    wait(pauses.at(-1) ?? 0);
  }
  expect(pauses).toEqual([100, 200, 400, 800, 1600, 3200, 5000, 5000]);
});

test("a packet above the broker's limit is replaced by parts that fit", () => {
  const { publish, store, refusals, flows } = sender({ packetBytesMax: 17 });
  store.instead = [new Uint8Array(10), new Uint8Array(2)];
  expect([publish(12), flows.size]).toEqual(["P2 P3", 2]);
  expect(refusals).toEqual([
    { why: "packet too large: 19 bytes, but the limit is 17", size: { payloadBytesMax: 10, isKnown: true } },
  ]);
});

test("a size that was refused is not sent again, unless the packet cannot be made smaller and then passes", () => {
  const { publish, rec, store, refusals, flows } = sender();
  expect([publish(7, 10), rec(1), rec(2, 0x95), publish(9, 10)]).toEqual(["P1 P2", "R1", "", "P3"]);
  const size = { payloadBytesMax: 7, isKnown: false };
  expect(refusals).toEqual([
    { why: "packet too large", size },
    { why: "its size", size, isDoubtful: true },
  ]);
  store.instead = "wait";
  expect([publish(10), rec(5), flows.reason, publish(10), refusals.length]).toEqual([
    "P5",
    "R5",
    undefined,
    "P6",
    3,
  ]);
});

test.each([
  [false, true],
  [true, false],
])(
  "a packet that ends three connections alone is refused (others passed: %s, doubtful: %s)",
  (othersPass, isDoubtful) => {
    const { publish, rec, comp, again, refusals, flows, store } = sender();
    const state = () => [flows.endedIt, flows.isHopeless, flows.reason !== undefined];
    store.instead = "wait";
    expect([publish(4), again(), state()]).toEqual(["P1", "D1", [false, false, false]]);
    if (othersPass) publish(4);
    expect([again(), state()]).toEqual([othersPass ? "P2" : "D1", [true, false, true]]);
    if (othersPass) expect([rec(2), comp(2)]).toEqual(["R2", "done2 D1"]);
    expect([publish(1), refusals]).toEqual(["", []]);
    flows.down();
    expect(refusals).toEqual([
      {
        why: "the broker closes the connection when it gets this message",
        isDoubtful,
        ...(!othersPass && { size: { payloadBytesMax: 2, isKnown: false } }),
      },
    ]);
  },
);

test.each([
  [0x87, {}],
  [0x95, { size: { payloadBytesMax: 2, isKnown: false } }],
])("a DISCONNECT with the reason %d is believed at once", (reason, size) => {
  const { publish, again, refusals } = sender();
  expect([publish(4), again(reason).split(" ")[0], refusals[0]]).toEqual([
    "P1",
    "empty",
    { why: expect.any(String), isDoubtful: false, ...size },
  ]);
});

test("a closed sender sends nothing", () => {
  const { publish, flows } = sender();
  flows.close();
  expect(publish(1)).toBe("");
});

test("a sender that is acquitted forgets which size was refused", () => {
  const { publish, rec, flows } = sender();
  expect([publish(9), rec(1, 0x95)]).toEqual(["P1", "empty"]);
  flows.acquit();
  expect(publish(9)).toBe("P2");
});

test("a packet that keeps exceeding a quota makes way, and is halved once another has passed", () => {
  const learn = vi.fn();
  const { publish, ack, wait, refusals } = sender(
    { qos: 1, receiveMax: 1 },
    { quota: { learn, isTooLarge: () => false, secondsOf: () => 0 } },
  );
  const refuse = () => ack(1, 0x97) + wait(5000);
  expect([publish(9, 1), refuse(), refuse(), refuse(), ack(2)]).toEqual(["P1", "P1", "P1", "P2", "done2 P1"]);
  expect([refuse(), refuse(), refuse(), learn.mock.calls.length]).toEqual(["P1", "P1", "empty", 2]);
  expect(refusals).toEqual([{ why: "quota exceeded", size: { payloadBytesMax: 5, isKnown: false } }]);
});

test("live messages share the window, and only repeated packets go during their opening", () => {
  const line = {
    liveCount: 1,
    isOpening: true,
    has: (id: number) => id === 2,
    mayPublish: () => true,
    sent: vi.fn(),
    sendLive: vi.fn(),
  };
  const { first, publish, rec, flows, wait } = sender({ receiveMax: 3 }, { line }, [{ state: "publish" }]);
  expect([first, line.sendLive.mock.calls.length, publish(1, 1), rec(1)]).toEqual(["D1", 0, "", "R1"]);
  line.isOpening = false;
  flows.pump();
  expect([wait(0), line.sendLive.mock.lastCall, line.sent.mock.calls]).toEqual([
    "P3",
    [1],
    [[1, 8, undefined], [1], [3, 8, undefined]],
  ]);
});
