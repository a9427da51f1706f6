/** One broker of a mesh, between a router and other brokers that the test plays. */
import { expect, test, vi } from "vitest";
import type { Envelope, Frame } from "../../../host/broker/mesh/frames.ts";
import { Mesh } from "../../../host/broker/mesh/mesh.ts";
import { Wire } from "../../../host/broker/mesh/wire.ts";
import { type Origin, type Published, Router } from "../../../host/broker/router.ts";
import type { ByteStream, Delivery } from "../../../host/io/seams.ts";
import { settle } from "../../support/manual-clock.ts";
import { track } from "../../support/outcome.ts";
import { quietLogger, RecordingMeter } from "../../support/quiet.ts";
import { countingRandom, FakeClock, range } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

/** Returns a stream for the broker, and the wire at its other end. */
function wired() {
  const ends = range(2).map(() => ({
    onData: vi.fn(),
    onDrain: vi.fn(),
    onClose: vi.fn(),
    write: vi.fn(),
    close: vi.fn(),
  }));
  for (const [at, end] of ends.entries()) {
    end.write.mockImplementation((bytes) => ends[1 - at]?.onData.mock.lastCall?.[0](bytes) ?? true);
    end.close.mockImplementation(() => ends[1 - at]?.onClose.mock.lastCall?.[0]());
  }
  const frames: Frame[] = [];
  const onClose = vi.fn();
  const wire = new Wire(standIn(ends[1] ?? {}), { onFrame: (frame) => frames.push(frame), onClose });
  const say = (...said: Frame[]) => {
    for (const frame of said) wire.send(frame);
    return settle();
  };
  /** Returns the frames of one kind, and forgets all that have come. */
  const heard = <Kind extends Frame[0]>(kind: Kind) =>
    frames
      .splice(0)
      .filter((frame): frame is Extract<Frame, readonly [Kind, ...unknown[]]> => frame[0] === kind);
  return {
    stream: standIn<ByteStream>(ends[0] ?? {}),
    frames,
    say,
    heard,
    cut: () => wire.close(),
    isClosed: () => onClose.mock.calls.length > 0,
  };
}

const packetOf = (topic: string, own: Partial<Published> = {}): Published => ({
  topic,
  payload: Buffer.from("x"),
  qos: 1,
  retain: false,
  expiryS: undefined,
  properties: undefined,
  ...own,
});
const envelopeOf = (topic: string): Envelope => ({
  packet: packetOf(topic),
  isForGateway: true,
  isForClients: true,
});

/** The broker is "a". The brokers "b" and "c" are linked and subscribe to `filters`. */
async function open(filters = ["t"]) {
  const clock = new FakeClock(1000);
  const meter = new RecordingMeter();
  const limits = { retainedMessagesMax: 9, retainedBytesMax: 1e6 };
  const router = new Router(standIn({ clock, meter, limits, logger: quietLogger, rules: {} }));
  const [evict, gateway] = [vi.fn(), vi.fn((_delivery: Delivery): void => undefined)];
  const others = ["b", "c"];
  const dialled = new Map<string, ReturnType<typeof wired>>();
  const mesh = new Mesh(standIn({ router, evict }), {
    node: "a",
    others: () => others,
    connect: async (node) => dialled.set(node, wired()).get(node)?.stream as ByteStream,
    url: () => "mqtt://a",
    urlsTopic: "urls",
    isUrgent: (topic) => topic === "urgent",
    clock,
    meter,
    random: countingRandom(),
    logger: quietLogger,
  });
  const to = (node: string) => dialled.get(node) as ReturnType<typeof wired>;
  const dial = async (node: string, run = "run", at = "a") => {
    const link = wired();
    mesh.accept(link.stream);
    await link.say(["hello", node, at, run, filters]);
    return link;
  };
  const stopGateway = router.handle("t", gateway);
  mesh.begin();
  const from = { b: await dial("b"), c: await dial("c") };
  for (const node of others) await to(node).say(["alive", 2]);
  const accept = async (packet: Published, origin: Partial<Origin> = {}) => {
    const who = { id: "client", principal: {}, sender: "s", address: "p" };
    router.accept(packet, { who, decision: "route", session: standIn({}), ...origin });
    const acknowledged = track(router.takeHeld() ?? Promise.resolve());
    await settle();
    return () => acknowledged() !== "pending";
  };
  const sequences = (node: string) =>
    to(node)
      .heard("publish")
      .map(([, sequence]) => sequence);
  return {
    clock,
    meter,
    router,
    mesh,
    evict,
    gateway,
    stopGateway,
    others,
    to,
    from,
    dial,
    accept,
    sequences,
  };
}

test("a broker greets with its filters, tells new ones at once and ended ones at the next tick", async () => {
  const { clock, router, meter, to, from, stopGateway } = await open();
  expect(to("b").frames.slice(0, 2)).toMatchObject([
    ["hello", "a", "b", expect.any(String), ["t"]],
    ["heartbeat", expect.any(Number), "mqtt://a"],
  ]);
  const [stop] = range(2).map(() => router.handle("u", () => undefined));
  for (const end of [stop, stop, stopGateway]) end?.();
  await from.b.say(["heartbeat", 5, "mqtt://0"]);
  expect(to("b").heard("subscribe")).toEqual([["subscribe", "u"]]);
  await clock.pass(2000);
  expect(to("c").heard("heartbeat").length).toBe(3);
  expect([to("b").heard("unsubscribe"), from.b.heard("alive")]).toEqual([
    [["unsubscribe", "t"]],
    range(3).map(() => ["alive", 2]),
  ]);
  expect(router.retained.get("urls")?.message?.payload.toString()).toBe('["mqtt://0","mqtt://a"]');
  expect(meter.gauges.get("tardigrade_broker_links")).toBe(2);
});

test.each([
  [packetOf("t"), {}, [1], false],
  [packetOf("t", { qos: 0 }), {}, [0], true],
  [packetOf("urgent"), {}, [0], true],
  [packetOf("t"), { decision: "take" }, [0], true],
  [packetOf("unwanted"), { decision: "take" }, [], true],
  [packetOf("unwanted"), {}, [], true],
  [packetOf("unwanted", { retain: true }), {}, [1], false],
] as const)(
  "message %# goes out with its sequence number, and is acknowledged when all have it",
  async (packet, origin, sent, isAtOnce) => {
    const { router, accept, to, sequences } = await open(["t", "urgent"]);
    const isAcknowledged = await accept(packet, origin);
    expect([sequences("b"), sequences("c"), router.isHeard]).toEqual([
      sent,
      sent,
      packet.topic !== "unwanted",
    ]);
    await to("b").say(["ack", 1]);
    expect(isAcknowledged()).toBe(isAtOnce);
    await to("c").say(["ack", 1]);
    expect(isAcknowledged()).toBe(true);
  },
);

test("interest follows what the other broker says, and a board's message stays where the gateway keeps it", async () => {
  const { accept, from, gateway, sequences } = await open();
  await from.b.say(["subscribe", "u"], ["unsubscribe", "t"]);
  for (const topic of "tu") await accept(packetOf(topic, { qos: 0 }));
  gateway.mockImplementation(({ keep }) => keep?.());
  await accept(packetOf("t"), { decision: "take" });
  expect([sequences("b"), sequences("c")]).toEqual([[0], [0]]);
});

test("the brokers with members of a shared subscription get its messages in turn", async () => {
  const { accept, to } = await open(["$share/g/t"]);
  for (const _ of range(4)) await accept(packetOf("t"));
  const groups = ["b", "c"].map((node) =>
    to(node)
      .heard("publish")
      .map(([, , , envelope]) => envelope.groups),
  );
  expect(groups).toEqual(range(2).map(() => [["g/t"], ["g/t"]]));
});

test("the gateway stores a client's message at once, and the other brokers are told so", async () => {
  const { accept, to, gateway } = await open();
  await accept(packetOf("t"));
  expect(to("b").heard("publish")[0]?.[3]).toMatchObject({ isStoredAtEntry: true, isForGateway: true });
  expect(gateway.mock.calls.map(([{ storeAt }]) => storeAt)).toEqual(["here"]);
});

test("a new connection repeats what is not acknowledged", async () => {
  const { clock, accept, to } = await open();
  for (const _ of range(3)) await accept(packetOf("t"));
  await to("b").say(["ack", 2]);
  to("b").cut();
  await clock.pass(500);
  expect(to("b").heard("publish")).toEqual([]);
  await to("b").say(["alive", 2]);
  const sent = to("b")
    .heard("publish")
    .map(([, sequence, ageMs, { isForGateway }]) => [sequence, ageMs, isForGateway]);
  expect(sent).toEqual([
    [1, 500, true],
    [3, 500, true],
  ]);
});

test("a silent broker is dialled again, holds publishers for six seconds, and keeps their messages for a minute", async () => {
  const { clock, meter, accept, to, from } = await open();
  const first = to("b");
  const isAcknowledged = await accept(packetOf("t"));
  await clock.pass(4000);
  expect([first.isClosed(), from.b.isClosed()]).toEqual([false, false]);
  await clock.pass(1999);
  expect([first.isClosed(), from.b.isClosed(), isAcknowledged()]).toEqual([true, true, false]);
  await clock.pass(1);
  expect([isAcknowledged(), (await accept(packetOf("t")))()]).toEqual([true, true]);
  await clock.pass(54_000);
  expect(meter.counts.size).toBe(0);
  await clock.pass(500);
  await to("b").say(["alive", 2]);
  expect(meter.counts.get("tardigrade_broker_link_dropped_total")).toBe(2);
  expect(to("b").heard("publish")).toMatchObject([["publish", 2, 54_500, { isForGateway: false }]]);
});

test("a numbered message is taken once in a run of its sender, and acknowledged each time", async () => {
  const { from, dial, gateway } = await open();
  const sent = (sequence: number): Frame => ["publish", sequence, 0, envelopeOf("t")];
  await from.b.say(sent(0), sent(0), sent(1), sent(1));
  expect([from.b.heard("ack").map(([, sequence]) => sequence), gateway.mock.calls.length]).toEqual([
    [1, 1],
    3,
  ]);
  await (await dial("b")).say(sent(1));
  expect([from.b.isClosed(), gateway.mock.calls.length]).toEqual([true, 3]);
  await (await dial("b", "next run")).say(sent(1));
  expect(gateway).toHaveBeenCalledTimes(4);
});

test.each([
  [0, { isBusy: true }, false],
  [1, { isBusy: true }, true],
  [1, { isBusy: true, isFull: true }, false],
])("the message number %i at a journal with %j closes the link: %s", async (sequence, journal, isClosed) => {
  const { router, from, gateway } = await open();
  router.store.begin(standIn(journal));
  await from.b.say(["publish", sequence, 0, envelopeOf("t")]);
  expect([from.b.isClosed(), gateway.mock.calls.length]).toEqual([isClosed, isClosed ? 0 : 1]);
});

test("only a newer connection elsewhere evicts a client, and a will only just outdates its connection", async () => {
  const { clock, mesh, evict, from, to, accept } = await open();
  await clock.pass(100);
  mesh.connected("client");
  await from.b.say(["connected", "client", [1_099_999, "b"]]);
  expect([evict.mock.calls, to("b").heard("connected")]).toEqual([
    [],
    [["connected", "client", [1_100_000, "a"]]],
  ]);
  await clock.pass(100);
  await accept(packetOf("t", { retain: true }), { session: undefined });
  expect(to("b").heard("publish")[0]?.[3]).toMatchObject({
    connected: [1_100_000, "a"],
    stamp: [1_100_001, "a"],
  });
  await from.b.say(...range(2).map((): Frame => ["connected", "client", [9_000_000, "b"]]));
  mesh.connected("client");
  await settle();
  expect([evict.mock.calls, to("b").heard("connected")[0]?.[2]]).toEqual([[["client"]], [9_000_001, "a"]]);
});

test("strangers, former members and a closed mesh have no links", async () => {
  const { clock, mesh, others, to, from, dial, accept } = await open();
  expect([(await dial("x")).isClosed(), (await dial("b", "run", "c")).isClosed()]).toEqual([true, true]);
  const isAcknowledged = await accept(packetOf("t"));
  others.pop();
  await clock.pass(500);
  expect([to("b"), from.b, to("c"), from.c].map((link) => link.isClosed())).toEqual([
    false,
    false,
    true,
    true,
  ]);
  mesh.close();
  expect([to("b"), from.b, await dial("b")].map((link) => link.isClosed())).toEqual([true, true, true]);
  expect([isAcknowledged(), clock.waiting]).toEqual([true, []]);
});

test("retained messages are offered on each new connection, and sent when they are wanted", async () => {
  const { clock, accept, to } = await open();
  await accept(packetOf("kept", { qos: 0, retain: true }));
  await settle();
  expect(to("b").heard("retained").length).toBe(1);
  to("b").cut();
  await clock.pass(500);
  await to("b").say(["alive", 2]);
  expect(to("b").heard("have")).toMatchObject([["have", [["kept", expect.anything()]]]]);
  await to("b").say(["want", ["kept"]]);
  await settle();
  expect(to("b").heard("retained")[0]?.[1].topic).toBe("kept");
});

test("the other brokers learn whether a publisher waits for its acknowledgement", async () => {
  const { mesh, accept, to } = await open();
  mesh.publish(packetOf("t"), undefined);
  for (const isPatient of [true, false]) await accept(packetOf("t"), { isPatient });
  expect(
    to("b")
      .heard("publish")
      .map(([, , , { isPatient }]) => isPatient),
  ).toEqual([true, true, false]);
});
