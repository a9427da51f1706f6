/** Connections and their clients at a real router, on sockets that the test plays. */
import { EventEmitter } from "node:events";
import { generate, type Packet, parser } from "mqtt-packet";
import { expect, test, vi } from "vitest";
import { Connection, type ConnectionHost } from "../../../host/broker/connection.ts";
import { ChunkPool } from "../../../host/broker/outbox.ts";
import { Router } from "../../../host/broker/router.ts";
import type { Delivery } from "../../../host/io/seams.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { settle } from "../../support/manual-clock.ts";
import { quietLogger, RecordingMeter } from "../../support/quiet.ts";
import { FakeClock, range } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

const WILL = { topic: "will", payload: Buffer.from("gone") };
const publish = (qos: number, topic = "t", messageId = 1) => ({
  cmd: "publish",
  topic,
  payload: "x",
  qos,
  messageId,
});

function open(own: Partial<ConnectionHost> = {}) {
  const clock = new FakeClock();
  clock.nowMs = 100_000;
  const meter = new RecordingMeter();
  const rules = {
    publish: (_: unknown, topic: string) => (topic === "refused" ? "FORBIDDEN" : "route"),
    subscribe: () => undefined,
    receive: () => true,
    name: () => "somebody",
  } as const;
  const sizes = {
    sessionMessagesMax: 99,
    clientQueueBytesMax: 1e6,
    retainedMessagesMax: 9,
    retainedBytesMax: 1e6,
  };
  const limits = {
    ...sizes,
    sessionsMax: 9,
    keptBytesMax: 1e7,
    packetBytesMax: 300_000,
    drainTimeoutMs: 9000,
  };
  const router = new Router({ rules, clock, meter, logger: quietLogger, limits, onRouted: undefined });
  const gateway = vi.fn((_delivery: Delivery): void => undefined);
  router.handle("#", gateway);
  const state = { heldBytes: 0 };
  const spies = {
    connected: vi.fn(),
    closed: vi.fn(),
    refused: vi.fn(),
    failed: vi.fn(),
    authenticate: vi.fn(() => ({})),
  };
  const host: ConnectionHost = {
    router,
    rules,
    clock,
    meter,
    limits,
    chunks: new ChunkPool(),
    newClientId: () => "given",
    hasRoom: () => true,
    written: (connection) => queueMicrotask(() => connection.flush()),
    held: (bytes) => Object.assign(state, { heldBytes: state.heldBytes + bytes }).heldBytes < 5000,
    ...spies,
    ...own,
  };
  const dial = (protocolVersion = 5) => {
    const packets: Packet[] = [];
    const reader = parser({ protocolVersion }).on("packet", (packet) => packets.push(packet));
    const socket = Object.assign(new EventEmitter(), {
      remoteAddress: "peer",
      writable: true,
      writableLength: 0,
      isPaused: false,
      write: (bytes: Buffer) => reader.parse(bytes),
      pause: () => Object.assign(socket, { isPaused: true }),
      resume: () => Object.assign(socket, { isPaused: false }),
      setNoDelay: vi.fn(),
      setTimeout: vi.fn(),
      end: vi.fn(),
      destroy: vi.fn(),
      destroySoon: vi.fn(),
    });
    const connection = new Connection(standIn(socket), host, 1883);
    /** Sends one chunk, and returns what has come since, each packet as its type and its code. */
    const say = async (...said: object[]) => {
      const bytes = said.map((one) =>
        Buffer.isBuffer(one) ? one : generate(one as Packet, { protocolVersion }),
      );
      if (said.length > 0) socket.emit("data", Buffer.concat(bytes));
      await settle();
      const codeOf = (packet: Packet) => Object(packet).reasonCode ?? Object(packet).returnCode ?? 0;
      return packets
        .splice(0)
        .map((packet) => `${packet.cmd} ${codeOf(packet).toString(16)}`)
        .join(", ");
    };
    const look = (afterMs: number) => {
      clock.nowMs += afterMs;
      connection.look(clock.nowMs);
    };
    return { socket, connection, say, look, isDestroyed: () => socket.destroy.mock.calls.length > 0 };
  };
  const join = async (fields: object = {}, protocolVersion = 5) => {
    const client = dial(protocolVersion);
    return {
      ...client,
      greeting: await client.say({ cmd: "connect", clientId: "c", protocolVersion, ...fields }),
    };
  };
  return {
    ...spies,
    clock,
    router,
    meter,
    gateway,
    state,
    dial,
    join,
    topics: () => gateway.mock.calls.map(([{ topic }]) => topic),
  };
}

const throwing = (error: Error) => ({ authenticate: () => Promise.reject(error) });

test.each([
  [4, { clientId: "c".repeat(256) }, {}, "0", undefined],
  [4, { clientId: "c".repeat(257) }, {}, "2", "bad-connect"],
  [5, { clientId: "c".repeat(257) }, {}, "85", "bad-connect"],
  [4, {}, { hasRoom: () => false }, "3", "too-many-clients"],
  [5, {}, { hasRoom: () => false }, "89", "too-many-clients"],
  [4, {}, throwing(new TardigradeError("RATE_LIMITED", "")), "5", "RATE_LIMITED"],
  [5, {}, throwing(new Error()), "87", "INTERNAL"],
  [5, {}, { authenticate: () => "a principal" }, "0", undefined],
])(
  "CONNECT of version %i in row %# is answered with its code, and a refusal is reported",
  async (version, fields, own, code, why) => {
    const { join, failed, refused } = open(own);
    const { greeting, socket, connection } = await join(fields, version);
    expect([greeting, failed.mock.lastCall?.[0].reason ?? refused.mock.lastCall?.[0].code]).toEqual([
      `connack ${code}`,
      why,
    ]);
    expect([socket.end.mock.calls.length, connection.who === undefined, socket.isPaused]).toEqual(
      why ? [1, true, false] : [0, false, false],
    );
  },
);

test.each([
  ["160301020001", "", "tls-unexpected"],
  ["c000", "", "bad-connect"],
  ["110d00044d51545404020000000163", "", "bad-connect"],
  ["100d00044d51545406020000000163", "connack 1", "bad-connect"],
  ["10818010", "", "bad-connect"],
])(
  "the first bytes %s are answered with %j and reported as %s, and the socket lingers",
  async (bytes, answer, reason) => {
    const { dial, failed, meter } = open();
    const { say, socket, isDestroyed } = dial(4);
    expect(await say(Buffer.from(bytes, "hex"))).toBe(answer);
    expect([failed.mock.calls, meter.counts.size]).toEqual([[[{ reason, address: "peer", port: 1883 }]], 1]);
    const [ms, onTimeout] = socket.setTimeout.mock.lastCall ?? [];
    onTimeout();
    expect([ms, isDestroyed()]).toEqual([2000, true]);
  },
);

test("the log-in gets all that CONNECT says, and packets behind CONNECT wait for it", async () => {
  const { dial, authenticate, connected } = open();
  const { say, connection, socket } = dial();
  const connect = {
    cmd: "connect",
    protocolVersion: 5,
    clientId: "",
    username: "u",
    password: Buffer.from("p"),
    will: WILL,
  };
  const said = say(connect, { cmd: "pingreq" });
  expect(socket.isPaused).toBe(true);
  expect(await said).toBe("connack 0, pingresp 0");
  const login = {
    clientId: "given",
    username: "u",
    password: "p",
    address: "peer",
    port: 1883,
    willTopic: "will",
  };
  expect([authenticate.mock.calls, connection.clientId, connected.mock.calls.length]).toEqual([
    [[login]],
    "given",
    1,
  ]);
  expect(socket.setNoDelay.mock.calls).toEqual([[true]]);
  expect(await say({ ...publish(1), payload: Buffer.alloc(290_000) })).toBe("puback 0");
});

test("a socket has thirty seconds for CONNECT, and a client one and a half times its keep-alive", async () => {
  const { dial, join } = open();
  const { look, isDestroyed } = dial();
  expect([30_000, 1].map((ms) => look(ms) ?? isDestroyed())).toEqual([false, true]);
  const client = await join({ keepalive: 1 });
  client.look(1000);
  await client.say({ cmd: "pingreq" });
  client.look(1500);
  expect(await client.say()).toBe("");
  client.look(1);
  expect(await client.say()).toBe("disconnect 8d");
});

test("a client without a keep-alive stays, until it has read nothing for the drain timeout", async () => {
  const { socket, look, say, isDestroyed } = await open().join();
  const steps = [
    [0, 99_000],
    [500, 9000],
    [499, 9000],
    [499, 9000],
    [499, 1],
  ] as const;
  const seen = steps.map(([writableLength, ms]) => {
    socket.writableLength = writableLength;
    look(ms);
    return isDestroyed();
  });
  expect([seen, await say()]).toEqual([[false, false, false, false, true], ""]);
});

test.each([
  [2 ** 20 - 3, false],
  [2 ** 20 - 2, true],
])("with %i unread bytes and one more answer, a client is paused: %s", async (unread, isPaused) => {
  const { socket, say, look } = await open().join({ keepalive: 1 });
  socket.writableLength = unread;
  socket.emit("data", Buffer.from("c000", "hex"));
  expect(socket.isPaused).toBe(isPaused);
  look(2000);
  socket.writableLength = 0;
  socket.emit("drain");
  expect([socket.isPaused, await say()]).toEqual([
    false,
    isPaused ? "pingresp 0" : "pingresp 0, disconnect 8d",
  ]);
});

test("a publisher waits for a slow subscriber until it has caught up, and for five seconds at most", async () => {
  const { router, gateway, join } = open();
  const slow = { giveUp: vi.fn(), whenCaughtUp: vi.fn() };
  gateway.mockImplementation(() => void Object.assign(router, { behind: slow }));
  const { socket, say, look } = await join();
  const paused = [];
  const steps = [
    () => say(publish(0)),
    () => slow.whenCaughtUp.mock.lastCall?.[0](),
    () => say({ cmd: "pingreq" }),
  ];
  for (const step of [...steps, () => say(publish(0)), () => look(5000), () => look(1)]) {
    await step();
    paused.push(socket.isPaused);
  }
  expect([paused, slow.giveUp.mock.calls.length]).toEqual([[true, false, false, true, true, false], 1]);
});

test("a client's turn ends after 100 ms, and what it has sent still counts if it is gone by then", async () => {
  const { clock, gateway, join, topics, closed } = open();
  gateway.mockImplementation(() => void Object.assign(clock, { nowMs: clock.nowMs + 50 }));
  const { socket, say } = await join({ will: WILL });
  await say(...[..."abcd"].map((topic) => publish(0, topic)));
  socket.emit("close");
  expect([topics().join(""), socket.isPaused, closed.mock.calls.length]).toEqual(["abc", true, 0]);
  await clock.pass(0);
  expect([topics().join(""), closed.mock.calls.length]).toEqual(["abcdwill", 1]);
});

test("the parts of packets count against the broker's memory until they are whole or the client goes", async () => {
  const { join, state } = open();
  const { say } = await join();
  const packet = generate({ ...publish(0), payload: Buffer.alloc(9000) } as Packet, { protocolVersion: 5 });
  await say(packet.subarray(0, 100));
  expect(state.heldBytes).toBeGreaterThan(0);
  expect([await say(packet.subarray(100)), state.heldBytes]).toEqual(["", 0]);
  expect([await say(packet.subarray(0, 8000)), state.heldBytes]).toEqual(["disconnect 97", 0]);
});

test.each([
  [0, 0, "", undefined],
  [0, 1, "disconnect 82", undefined],
  [60, 0, "", undefined],
  [60, 1, "", 1],
  [60, 2_592_001, "", 2_592_000],
])(
  "a session of %i s that DISCONNECT sets to %i s is answered with %j, and lasts %s s",
  async (first, last, answer, kept) => {
    const { router, join } = open();
    const { say, socket } = await join({ properties: { sessionExpiryInterval: first } });
    expect(
      await say(
        { cmd: "disconnect", reasonCode: 0, properties: { sessionExpiryInterval: last } },
        publish(1),
      ),
    ).toBe(answer);
    expect([router.sessions.get("c")?.expiryS, socket.end.mock.calls.length]).toEqual([kept, 1]);
  },
);

test.each([
  ["lost", "will", ["will"]],
  ["lost", "refused", []],
  ["left", "will", []],
  ["stopped", "will", []],
] as const)("a connection that is %s with a will for %s publishes %j", async (how, topic, expected) => {
  const { join, topics, refused } = open();
  const { connection, socket, say } = await join({ will: { ...WILL, topic } }, 4);
  connection.close(0x8b, how);
  connection.close(0x8b);
  expect([await say(), topics(), refused.mock.calls.length]).toEqual([
    "",
    expected,
    topic === "refused" ? 1 : 0,
  ]);
  expect([socket.end, socket.destroySoon].map(({ mock }) => mock.calls.length)).toEqual([
    1,
    how === "stopped" ? 1 : 0,
  ]);
});

test.each([
  [5, 1, undefined, "puback 0, puback 0"],
  [5, 1, "PAYLOAD_UNREADABLE", "puback 99, puback 0"],
  [5, 2, "POOL_FULL", "pubrec 97, puback 0"],
  [4, 2, "POOL_FULL", "pubrec 0, puback 0"],
  [5, 1, "QUEUE_FULL", "disconnect 89"],
] as const)(
  "in version %i at QoS %i, answers wait in order for the gateway, and %s gives %s",
  async (version, qos, code, expected) => {
    const { gateway, router, join } = open();
    const stored = Promise.withResolvers<void>();
    gateway.mockImplementationOnce(({ hold }) => hold?.(stored.promise));
    const { say } = await join({}, version);
    expect(await say(publish(qos), publish(1, "t", 2))).toBe("");
    if (code === undefined) stored.resolve();
    else stored.reject(new TardigradeError(code, ""));
    expect(await say()).toBe(expected);
    expect(router.sessions.get("c")?.incoming.size ?? 0).toBe(version === 4 ? 1 : 0);
  },
);

test("a client is not read while more than 1,024 of its answers wait", async () => {
  const { gateway, join } = open();
  const stored = Promise.withResolvers<void>();
  gateway.mockImplementationOnce(({ hold }) => hold?.(stored.promise));
  const { say, socket } = await join();
  await say(...range(1024, 1).map((id) => publish(1, "t", id)));
  expect(socket.isPaused).toBe(false);
  await say(publish(1, "t", 2000));
  expect(socket.isPaused).toBe(true);
  stored.resolve();
  expect([(await say()).split(",").length, socket.isPaused]).toEqual([1025, false]);
});

test("answers that promise something wait for the journal, which is hurried for them", async () => {
  const { router, join } = open();
  const disk = { added: [] as string[], durable: 0, hurry: vi.fn() };
  const add = ([kind]: [string]) => disk.added.push(kind);
  router.store.begin(
    standIn({ add, hurry: disk.hurry, isDurable: (ticket: number) => ticket <= disk.durable }),
  );
  const { say, connection } = await join({ clean: false }, 4);
  expect([disk.added.splice(0), disk.hurry.mock.calls.length]).toEqual([["session"], 0]);
  for (const [packet, entry, answer] of [
    [{ cmd: "subscribe", messageId: 1, subscriptions: [{ topic: "s", qos: 1 }] }, "subscribed", "suback 0"],
    [{ cmd: "unsubscribe", messageId: 1, unsubscriptions: ["s"] }, "unsubscribed", "unsuback 0"],
    [publish(2), "incoming", "pubrec 0"],
    [{ cmd: "pubrel", messageId: 1 }, "completed", "pubcomp 0"],
    [{ ...publish(1), retain: true }, "retained", "puback 0"],
  ] as const) {
    disk.hurry.mockClear();
    expect([await say(packet), disk.added.at(-1), disk.hurry.mock.calls.length]).toEqual(["", entry, 1]);
    disk.durable = disk.added.length;
    connection.go();
    expect(await say()).toBe(answer);
  }
});
