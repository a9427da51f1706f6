/** The parts of the link between two brokers: its wire, its stamps, and what is done with the other's messages. */
import { expect, test, vi } from "vitest";
import type { Envelope, Frame } from "../../../host/broker/mesh/frames.ts";
import { Inbound } from "../../../host/broker/mesh/inbound.ts";
import { RetainedSync } from "../../../host/broker/mesh/retained-sync.ts";
import { isNewer, Stamps } from "../../../host/broker/mesh/stamps.ts";
import { Wire } from "../../../host/broker/mesh/wire.ts";
import type { Stamp } from "../../../host/broker/message.ts";
import type { Delivery } from "../../../host/io/seams.ts";
import { settle } from "../../support/manual-clock.ts";
import { FakeClock, fake, hex, range } from "../../support/small-fakes.ts";

function openWire() {
  const on = { data: (_: Uint8Array) => {}, drain: () => {}, close: () => {} };
  const [write, close, onFrame, onClose, onRoom] = [
    vi.fn((_: Uint8Array) => true),
    vi.fn(),
    vi.fn(),
    vi.fn(),
    vi.fn(),
  ];
  const listen = (name: keyof typeof on) => (listener: unknown) =>
    Object.assign(() => {}, Object.assign(on, { [name]: listener }));
  const wire = new Wire(
    fake({ write, close, onData: listen("data"), onDrain: listen("drain"), onClose: listen("close") }),
    { onFrame, onClose, onRoom },
  );
  return { wire, on, write, close, onFrame, onClose, onRoom };
}

test("the frames of a turn leave in one write, and later ones wait for room", async () => {
  const { wire, on, write, onFrame, onRoom } = openWire();
  const frames: Frame[] = [
    ["subscribe", "a".repeat(20_000)],
    ["heartbeat", 1, "u".repeat(2 ** 21)],
    ["alive", 1],
  ];
  write.mockReturnValueOnce(false);
  for (const frame of frames.slice(0, 2)) wire.send(frame);
  await settle();
  wire.send(["alive", 1]);
  await settle();
  expect([write.mock.calls.length, wire.waitingBytes]).toEqual([1, 13]);
  on.drain();
  for (const [bytes] of write.mock.calls) on.data(bytes);
  expect([onFrame.mock.calls.map(([frame]) => frame), wire.waitingBytes, onRoom.mock.calls.length]).toEqual([
    frames,
    0,
    2,
  ]);
});

test.each(["silence", "a wrong frame", "the stream's end"])("a wire closes once after %s", async (cause) => {
  const { wire, on, close, onClose, write, onFrame } = openWire();
  for (const at of range(16)) {
    if (at === 8) on.data(new Uint8Array());
    wire.tick();
  }
  wire.send(["alive", 1]);
  expect(onClose).not.toHaveBeenCalled();
  if (cause === "silence") wire.tick();
  else if (cause === "a wrong frame") on.data(hex("00 01 01"));
  else on.close();
  expect(close).toHaveBeenCalledOnce();
  wire.close();
  wire.send(["alive", 1]);
  on.data(hex("00 03 81 61 78"));
  await settle();
  expect([onClose, write, onFrame].map(({ mock }) => mock.calls.length)).toEqual([1, 0, 0]);
});

test("stamps rise with the clock and with what was seen, and the node's name breaks a tie", () => {
  const stamps = new Stamps(new FakeClock(2), "a");
  expect([stamps.next(), stamps.next()]).toEqual([
    [2000, "a"],
    [2001, "a"],
  ]);
  for (const time of [5000, 1]) stamps.seen(time);
  expect(stamps.next()).toEqual([5001, "a"]);
  expect(
    ([undefined, [1, "z"], [2, "a"], [2, "b"], [3, "a"]] as const).map((other) => isNewer([2, "b"], other)),
  ).toEqual([true, true, true, false, false]);
});

function open() {
  const clock = Object.assign(new FakeClock(), { nowMs: 9000 });
  const [said, deliveries] = [[] as string[], [] as Delivery[]];
  const store = {
    isFull: false,
    isSynced: true,
    hurry: () => void said.push("hurry"),
    isDurable: () => store.isSynced,
  };
  const route = vi.fn((..._: unknown[]) => said.push("route"));
  const kept = new Map<string, object>([
    [
      "t",
      { stamp: [5, "a"], isStored: false, message: { payload: Buffer.from("p"), qos: 1, expiresMs: 11_000 } },
    ],
    ["old", {}],
    ["local", {}],
  ]);
  const tombstones = new Map<string, Stamp>([["gone", [7, "a"]]]);
  const router = fake<ConstructorParameters<typeof Inbound>[0]["router"]>({
    store,
    route,
    notify: (delivery) => void (said.push("notify") && deliveries.push(delivery)),
    retained: {
      count: 3,
      tombstones,
      get: (topic) => kept.get(topic),
      topics: () => [...kept.keys(), ...tombstones.keys()].values() as never,
      remove: () => void said.push("remove"),
    },
  });
  const stamps = new Stamps(new FakeClock(), "me");
  const retained = new RetainedSync({
    node: "me",
    router,
    stamps,
    clock,
    isLocal: (topic) => topic === "local",
  });
  const inbound = new Inbound({ router, clock, stamps, retained, connections: new Map([["c", [5, "a"]]]) });
  const take = (more: object = {}, packet: object = {}, ageMs = 1000) =>
    inbound.take(
      fake<Envelope>({
        isForClients: true,
        isForGateway: true,
        publisher: { clientId: "c" },
        packet: { topic: "t", qos: 1, ...packet },
        ...more,
      }),
      ageMs,
    );
  return { said, deliveries, store, route, tombstones, stamps, retained, inbound, take };
}

test.each<[object, object, string]>([
  [{}, {}, "route,hurry,notify"],
  [{}, { qos: 0 }, "route,notify"],
  [{ isPatient: true, isForGateway: false }, {}, "route"],
  [{ isForClients: false }, {}, "notify"],
  [{}, { expiryS: 1 }, "route,hurry,notify"],
  [{}, { expiryS: 0.999 }, ""],
  [{ stamp: [4, "a"] }, {}, ""],
  [{ stamp: [5, "a"] }, {}, "notify"],
  [{ stamp: [6, "a"] }, {}, "route,hurry,notify"],
  [{ connected: [4, "a"] }, {}, ""],
  [{ connected: [5, "a"] }, {}, "route,hurry,notify"],
])("another node's message with %j and %j leads to %j", async (envelope, packet, wanted) => {
  const { take, said } = open();
  await take(envelope, packet);
  expect(said.join()).toBe(wanted);
});

test("a message keeps its age, and the gateway learns where it is stored", async () => {
  const { take, route, deliveries, stamps } = open();
  await take({}, { expiryS: 3 });
  await take({ publisher: undefined, stamp: [50, "a"] }, { qos: 0 }, 1001);
  await take({ isStoredAtEntry: true });
  expect(route.mock.calls.slice(0, 2)).toMatchObject([
    [{ expiryS: 2 }, undefined, false, { publishedMs: 8000 }],
    [{}, undefined, true, { publishedMs: undefined }],
  ]);
  expect(
    deliveries.map(({ isLate, storeAt, hold, retain }) => [isLate, storeAt, Boolean(hold), retain]),
  ).toEqual([
    [false, undefined, true, false],
    [true, "elsewhere", false, false],
    [false, "elsewhere", true, false],
  ]);
  expect(stamps.next()[0]).toBe(51);
});

test.each(["isSynced", "isFull"] as const)("a message is answered when the disk %s", async (key) => {
  const { take, store, inbound } = open();
  const answered = vi.fn();
  store.isSynced = false;
  void take().then(answered);
  await take({}, { qos: 0 });
  inbound.durable();
  await settle();
  expect(answered).not.toHaveBeenCalled();
  store[key] = true;
  inbound.durable();
  await take();
  await settle();
  expect(answered).toHaveBeenCalledOnce();
});

test("a node offers the stamps of its retained messages in pages, and wants those that are newer", () => {
  const { retained, stamps, tombstones } = open();
  expect([[...retained.offers()], retained.count, stamps.next()[0]]).toEqual([
    [
      [
        "have",
        [
          ["t", [5, "a"]],
          ["old", [0, "me"]],
          ["gone", [7, "a"]],
        ],
      ],
    ],
    4,
    8,
  ]);
  expect(retained.wanted(["t", "old", "gone", "new"].map((topic) => [topic, [5, "a"]]))).toEqual([
    "old",
    "new",
  ]);
  expect(["t", "gone", "new"].map((topic) => retained.frameOf(topic))).toMatchObject([
    ["retained", { qos: 1, retain: true, expiryS: 2 }, [5, "a"], false],
    ["retained", { payload: Buffer.alloc(0), qos: 0 }, [7, "a"], true],
    undefined,
  ]);
  for (const topic of ["x".repeat(16_376), "y", "z"]) tombstones.set(topic, [1, "a"]);
  expect([...retained.offers()].map(([, page]) => Object(page).length)).toEqual([4, 2]);
});

test.each([
  ["t", "p", 1, 5, ""],
  ["t", "p", 1, 6, "route,notify"],
  ["t", "", 1, 6, "route,notify"],
  ["t", "p", 0, 6, "remove"],
  ["new", "", 1, 6, "remove"],
  ["new", "p", 1, 6, "route,notify"],
])(
  "the retained %s with the payload %j, %i s to live and the stamp %i leads to %j",
  (topic, text, expiryS, time, wanted) => {
    const { retained, said, deliveries, route } = open();
    retained.take(fake({ topic, payload: Buffer.from(text), expiryS }), [time, "a"], true);
    expect([
      said.join(),
      deliveries.every(({ retain }) => retain),
      route.mock.calls.some(([, , isOwn]) => isOwn),
    ]).toEqual([wanted, true, false]);
  },
);
