/** A node's service for one client, and the bytes that they exchange, with a node that the test plays. */
import { expect, test, vi } from "vitest";
import { u16At, u32At } from "../../../host/cluster/bytes.ts";
import { encodeCommand, type KvCommand } from "../../../host/cluster/kv/command.ts";
import { openKvServer } from "../../../host/cluster/service/kv-server.ts";
import { KvClientSession } from "../../../host/cluster/service/kv-service.ts";
import {
  decodeEvents,
  decodeItems,
  decodeRange,
  encodeEvents,
  encodeHello,
  encodeItems,
  encodeRange,
  encodeRequest,
  encodeResponse,
} from "../../../host/cluster/service/protocol.ts";
import { putFrame } from "../../../host/cluster/transport/frame.ts";
import { errorCodeOf, TardigradeError } from "../../../protocols/error.ts";
import { settle } from "../../support/manual-clock.ts";
import { bytesOf, hex, hexOf, range, textOf } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

const RANGE = { from: "a", to: "bc", limit: 5, reverse: true, fromRevision: 6 };
const ITEM = { key: "k", value: hex("aabb"), createRevision: 1, modRevision: 2, version: 3, lease: 4 };
const u64s = (...values: number[]) => values.map((value) => `0${value}00000000000000`).join("");
const ITEM_HEX = `010002000000${u64s(1, 2, 3, 4)}6baabb`;
const DELETED = { type: "delete", key: "k", revision: 2 } as const;

test("requests, responses, items and events have the documented layout", () => {
  const { modRevision: revision, ...rest } = ITEM;
  const events = [{ type: "put", revision, ...rest } as const, DELETED];
  const response = encodeResponse({ id: 1, kind: 2 }, { flags: 3, code: 4, leader: 5, body: hex("06") });
  expect(
    [encodeHello(), response, encodeRange("watch", RANGE), encodeItems(9, [ITEM]), encodeEvents(events)].map(
      hexOf,
    ),
  ).toEqual([
    "00000000010000000100",
    "0100000002030400050000000000000006",
    `00000000050200000500000001000200${u64s(6)}616263`,
    u64s(9) + ITEM_HEX,
    `01${ITEM_HEX}02010000000000${u64s(0, 2, 0, 0)}6b`,
  ]);
  expect([decodeRange(encodeRange("range", RANGE)), decodeEvents(encodeEvents(events))]).toEqual([
    RANGE,
    events,
  ]);
  expect([decodeItems(encodeItems(0, [])), decodeItems(encodeItems(9, [ITEM, ITEM]))]).toEqual([
    { revision: 0, items: [] },
    { revision: 9, items: [ITEM, ITEM] },
  ]);
});

test.each([
  [decodeRange, encodeRange("range", RANGE), [12, 23, 24, 25]],
  [decodeItems, encodeItems(9, [ITEM]), [7, 9, 21, 29, 37, 45, 46]],
  [decodeEvents, encodeEvents([DELETED]), [0, 3, 39]],
])("decoder %# refuses bytes that are cut, too long, beyond 2^53 or not UTF-8", (decode, bytes, places) => {
  const spoiled = [
    bytes.slice(0, -1),
    Uint8Array.of(...bytes, 0),
    ...places.map((at) => bytes.with(at, 255)),
  ];
  expect(spoiled.map((one) => decode(one))).toEqual(spoiled.map(() => undefined));
});

function playedNode(own: object = {}) {
  const watcher = { queued: 0, ended: undefined as string | undefined, close: vi.fn(), take: vi.fn() };
  watcher.take.mockImplementation(() => {
    watcher.queued -= 1;
    return [DELETED];
  });
  const node = {
    id: 1,
    leader: 2,
    status: { id: 1 },
    clientAddress: (id: number) => `node-${id}`,
    driver: { read: vi.fn(async () => undefined), transfer: vi.fn() },
    machine: {
      revision: 9,
      get: (key: string) => (key === "k" ? ITEM : undefined),
      range: vi.fn(({ limit }) => ({ items: [ITEM], revision: 9, more: limit === 5 })),
      snapshot: () => [hex("01"), hex("02")],
    },
    watch: vi.fn((_options: { onReady: () => void }) => watcher),
    propose: vi.fn(),
    announce: vi.fn(async () => undefined),
    add: vi.fn(),
    remove: vi.fn(),
  };
  return { watcher, node: Object.assign(node, own) };
}

function open(own: object = {}, isGreeted = true) {
  const { node, watcher } = playedNode(own);
  const answers: string[] = [];
  const client = {
    isClear: vi.fn(() => true),
    end: (code: string) => void answers.push(`end ${code}`),
    send: (response: Uint8Array) => {
      const [code, body] = [u16At(response, 6), response.subarray(16)];
      const parts =
        code === 0 ? [response[5] ? "more" : "ok", hexOf(body)] : [errorCodeOf(code), textOf(body)];
      answers.push(parts.join(" ").trim());
    },
  };
  const session = new KvClientSession(standIn(node), client);
  const ask = async (...requests: Uint8Array[]) => {
    for (const request of requests) session.handle(request);
    await settle();
    return answers.splice(0);
  };
  if (isGreeted) session.handle(encodeHello());
  answers.length = 0;
  return { node, watcher, client, session, ask };
}

const command = (one: KvCommand) => encodeRequest("command", encodeCommand(one));
const change = (value: unknown) => encodeRequest("change", bytesOf(JSON.stringify(value)));
const PUT = command({ op: "put", key: "k", value: hex("") });
const GET = encodeRequest("get", bytesOf("k"));
const watchOf = (id: number, fromRevision = 6) =>
  encodeRange("watch", { ...RANGE, fromRevision })
    .with(0, id)
    .with(1, id >> 8);

test.each([
  [[encodeHello()], ["ok 01000000"]],
  [
    [encodeHello(), encodeHello()],
    ["ok 01000000", "end PEER_HELLO"],
  ],
  [[GET], ["end PEER_HELLO"]],
  [[encodeHello().slice(0, 7)], ["end PEER_HELLO"]],
  [[encodeHello().with(6, 1)], ["end PEER_HELLO"]],
  [[encodeHello().slice(0, 9)], ["PEER_VERSION", "end PEER_VERSION"]],
  [[encodeHello().with(8, 2)], ["PEER_VERSION", "end PEER_VERSION"]],
])("the first requests %# are answered with what a hello demands", async (requests, expected) => {
  expect(await open({}, false).ask(...requests)).toEqual(expected);
});

test.each([
  [GET, [`ok ${u64s(9)}${ITEM_HEX}`]],
  [encodeRequest("get", bytesOf("x")), [`ok ${u64s(9)}`]],
  [encodeRequest("get", hex("ff")), ["ARGUMENT"]],
  [encodeRange("range", RANGE), [`more ${u64s(9)}${ITEM_HEX}`]],
  [encodeRange("range", { ...RANGE, limit: 10_000 }), [`ok ${u64s(9)}${ITEM_HEX}`]],
  [encodeRange("range", { ...RANGE, limit: 10_001 }), ["ARGUMENT"]],
  [encodeRequest("status"), [`ok ${hexOf(bytesOf('{"id":1}'))}`]],
  [encodeRequest("snapshot"), ["more 01", "more 02", "ok"]],
  [encodeRequest("watch"), ["ARGUMENT"]],
  [encodeRequest("cancel"), ["ARGUMENT"]],
  [encodeRequest("bundle"), ["ARGUMENT"]],
  [GET.with(4, 99), ["ARGUMENT"]],
  [encodeRequest("change", bytesOf("{")), ["ARGUMENT"]],
])("request %# is answered as the protocol says", async (request, expected) => {
  expect(await open().ask(request)).toEqual(expected);
});

test.each([
  [{ op: "tick", timeMs: 1 }, false],
  [{ op: "put", key: "$x", value: hex("") }, false],
  [{ op: "delete", key: "$" }, false],
  [{ op: "delete", key: "#" }, true],
  [{ op: "delete-range", from: "", to: "" }, false],
  [{ op: "delete-range", from: "", to: "$" }, true],
  [{ op: "delete-range", from: "", to: "$a" }, false],
  [{ op: "delete-range", from: "$z", to: "z" }, false],
  [{ op: "delete-range", from: "%", to: "" }, true],
] as const)("a client may send %j: %s", async (one, isAllowed) => {
  const { node, ask } = open();
  expect([await ask(command(one)), node.propose.mock.calls.length]).toEqual(
    isAllowed ? [[], 1] : [["KV_RESERVED"], 0],
  );
});

test.each([
  [new TardigradeError("RAFT_NOT_LEADER", ""), {}, "RAFT_NOT_LEADER node-2"],
  [new TardigradeError("RAFT_NOT_LEADER", ""), { leader: 1 }, "RAFT_NOT_LEADER"],
  [new TardigradeError("RAFT_NOT_LEADER", ""), { isStopped: true }, "RAFT_NOT_LEADER"],
  [new TardigradeError("RAFT_NO_LEADER", ""), {}, "RAFT_NO_LEADER"],
  [new RangeError(), {}, "ARGUMENT"],
  [new Error(), {}, "INTERNAL"],
])("the failure %s of a node with %j is answered with %s", async (error, own, expected) => {
  const { node, ask } = open(own);
  node.driver.read.mockRejectedValue(error);
  expect(await ask(GET, encodeRequest("snapshot"))).toEqual([expected, expected]);
});

test("a client has 4,096 requests under way, and each that ends in any way frees its place", async () => {
  const { node, ask } = open();
  const fail = () => JSON.parse("{");
  const add = change({ do: "add", id: 4, role: "voter" });
  node.driver.read.mockRejectedValueOnce(new Error());
  node.add.mockImplementationOnce(fail);
  node.propose
    .mockImplementationOnce(fail)
    .mockImplementationOnce((_, { failed }) => failed(new Error()))
    .mockImplementationOnce((_, { applied }) => applied({ bytes: Uint8Array.from(range(72)) }, 1));
  const answers = await ask(PUT, PUT, PUT, GET, GET, add, add);
  expect([answers.length, answers[2]]).toEqual([7, `ok ${hexOf(Uint8Array.from(range(24, 24)))}`]);
  expect(await ask(...range(4096).map(() => PUT), PUT, GET, add)).toEqual([
    "QUEUE_FULL",
    "QUEUE_FULL",
    "QUEUE_FULL",
  ]);
});

test.each([
  [{ do: "remove", id: 2 ** 32 - 1 }, { remove: [2 ** 32 - 1] }],
  [{ do: "transfer", id: 2 }, { transfer: [2] }],
  [{ do: "transfer", id: 1 }, {}],
  [{ do: "add", id: 4, role: "learner" }, { add: [4, "learner"] }],
  [
    { do: "add", id: 4, role: "voter", addresses: { peer: "p", client: "c" } },
    { add: [4, "voter"], announce: [4, { peer: "p", client: "c" }] },
  ],
  [{ do: "add", id: 4, role: "voter", addresses: { peer: "p" } }, undefined],
  [{ do: "add", id: 4, role: "king" }, undefined],
  [{ do: "join", id: 4, role: "voter" }, undefined],
  [{ do: "remove", id: 0 }, undefined],
  [{ do: "remove", id: 1.5 }, undefined],
])("the change %j makes the leader do %j", async (value, calls) => {
  const { node, ask } = open({ isLeader: true });
  expect(await ask(change(value))).toEqual([calls ? "ok" : "ARGUMENT"]);
  const { add, remove, announce, driver } = node;
  const made = Object.entries({ add, remove, announce, transfer: driver.transfer });
  expect(Object.fromEntries(made.map(([name, { mock }]) => [name, mock.lastCall]))).toEqual(calls ?? {});
});

test("a watch sends events while the client takes them, and ends with its watcher's reason", async () => {
  const { node, watcher, client, session, ask } = open();
  const event = `more ${hexOf(encodeEvents([DELETED]))}`;
  watcher.queued = 1;
  expect(await ask(watchOf(1))).toEqual(["more", event]);
  const options = node.watch.mock.lastCall?.[0];
  expect(options).toMatchObject({ from: "a", to: "bc", fromRevision: 6 });
  watcher.queued = 2;
  client.isClear.mockReturnValueOnce(true).mockReturnValueOnce(false);
  options?.onReady();
  expect(await ask()).toEqual([event]);
  watcher.ended = "KV_WATCH_SLOW";
  session.clear();
  options?.onReady();
  expect(await ask()).toEqual([event, "KV_WATCH_SLOW"]);
});

test("a client has 256 watches with different ids, a cancel frees one, and its end closes all", async () => {
  const { node, watcher, session, ask } = open();
  expect(await ask(watchOf(0, 0), watchOf(0))).toEqual(["more", "KV_WATCHERS_FULL"]);
  expect(node.watch.mock.lastCall?.[0]).not.toHaveProperty("fromRevision");
  expect((await ask(...range(256, 1).map((id) => watchOf(id)))).slice(-2)).toEqual([
    "more",
    "KV_WATCHERS_FULL",
  ]);
  expect(await ask(encodeRequest("cancel", hex("07000000")), watchOf(7))).toEqual(["ok", "more"]);
  session.handle(GET);
  session.close();
  expect([await ask(), watcher.close.mock.calls.length]).toEqual([[], 257]);
});

test("with PBFT a node takes bundles, and answers no read or command on its own", async () => {
  const submit = vi.fn((_bundle, respond) => respond(new Uint8Array(16)));
  const answers = await open({ replica: { submit } }).ask(
    GET,
    PUT,
    encodeRequest("bundle", hex("07")),
    watchOf(1),
  );
  expect([answers, submit.mock.lastCall?.[0]]).toEqual([["FORBIDDEN", "FORBIDDEN", "ok", "more"], hex("07")]);
});

async function served() {
  const { node, watcher } = playedNode();
  const close = vi.fn();
  const listen = vi.fn(async (_at: unknown, _accept: (stream: unknown) => void) => ({ port: 7, close }));
  const options = { network: { listen }, listen: { host: "127.0.0.1", port: 0 }, node };
  const server = await openKvServer(standIn(options));
  const connect = () => {
    const listening = () => vi.fn((_listener: (bytes?: Uint8Array) => void) => () => undefined);
    const write = vi.fn((_bytes: Uint8Array) => true);
    const stream = { onData: listening(), onDrain: listening(), onClose: listening(), write, close: vi.fn() };
    listen.mock.lastCall?.[1](stream);
    const raw = (bytes: Uint8Array) => stream.onData.mock.lastCall?.[0](bytes);
    const say = (...requests: Uint8Array[]) => {
      for (const request of requests) {
        const frame = new Uint8Array(8 + request.length);
        putFrame(frame, 0, request);
        raw(frame);
      }
      return settle();
    };
    return { ...stream, raw, say, isClosed: () => stream.close.mock.calls.length > 0 };
  };
  return { server, close, connect, watcher };
}

test("a server writes a turn's responses together, and holds them and events until its stream drains", async () => {
  const { connect, watcher } = await served();
  const { write, say, onDrain, onClose } = connect();
  write.mockReturnValueOnce(false);
  await say(encodeHello(), watchOf(1));
  watcher.queued = 1;
  await say(encodeRequest("status"));
  expect(write.mock.calls.map(([bytes]) => bytes.length)).toEqual([28 + 24]);
  onDrain.mock.lastCall?.[0]();
  await settle();
  expect([write.mock.calls.length, watcher.queued]).toEqual([3, 0]);
  onClose.mock.lastCall?.[0]();
  expect(watcher.close).toHaveBeenCalledOnce();
});

test("a server takes 256 clients and requests of 256 KiB, and tells a client of another version why", async () => {
  const { server, close, connect } = await served();
  const clients = range(257).map(connect);
  clients[0]?.raw(hex("00000400 00000000"));
  clients[1]?.raw(hex("01000400 00000000"));
  await clients[2]?.say(encodeHello().with(8, 2));
  expect(clients.flatMap((client, at) => (client.isClosed() ? at : []))).toEqual([1, 2, 256]);
  expect([u32At(clients[2]?.write.mock.lastCall?.[0] ?? hex(""), 0), connect().isClosed()]).toEqual([
    16,
    false,
  ]);
  await server.close();
  expect([clients.every(({ isClosed }) => isClosed()), close.mock.calls.length]).toEqual([true, 1]);
});
