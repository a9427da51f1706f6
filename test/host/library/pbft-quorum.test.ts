/** A PBFT client's requests and watches, against four nodes whose answers the test writes. */
import { expect, test } from "vitest";
import { putU53, u32At } from "../../../host/cluster/bytes.ts";
import {
  decodeEvents,
  decodeRange,
  encodeEvents,
  encodeRange,
  encodeRequest,
  encodeResponse,
  KIND,
} from "../../../host/cluster/service/protocol.ts";
import { decodeBundle } from "../../../host/library/pbft/bundle.ts";
import { type QuorumOptions, QuorumRequests } from "../../../host/library/pbft/quorum-requests.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { settle } from "../../support/manual-clock.ts";
import { codeOf, countingRandom, FakeClock, fake } from "../../support/small-fakes.ts";

const signer = { id: 0, replicas: 4, sign: () => new Uint8Array(64) };
const u64 = (value: number) => {
  const bytes = new Uint8Array(8);
  putU53(bytes, 0, value);
  return bytes;
};

function open(down: number[] = []) {
  const clock = new FakeClock();
  const listeners = new Map<number, (response: Uint8Array) => void>();
  const heard: { node: number; bytes: Uint8Array }[] = [];
  const answer = (node: number, id: number, body: Uint8Array = u64(0), code = 0) =>
    listeners.get(node)?.(encodeResponse({ id, kind: 0 }, { leader: 0, body, code }));
  const client = new QuorumRequests(
    fake<QuorumOptions>({
      clock,
      signer,
      random: countingRandom(),
      endpoints: [..."1234"],
      open: async (address) => {
        const node = Number(address);
        if (down.includes(node)) throw new Error("Refused.");
        // The answer with the id 0 greets the client, and keeps the node from counting as silent.
        const send = (bytes: Uint8Array) => {
          if (bytes[4] !== KIND.hello) heard.push({ node, bytes });
          queueMicrotask(() => answer(node, 0));
        };
        return {
          provenId: node,
          send,
          close: () => {},
          onClose: () => () => {},
          onResponse: (listener) => Object.assign(() => {}, listeners.set(node, listener)),
        };
      },
    }),
  );
  const send = (bytes: Uint8Array, onPart?: (part: { body: Uint8Array }) => void) => {
    const outcome: { is?: unknown } = {};
    client
      .send(bytes, onPart && { onPart })
      .then(
        ({ body }) => body[0],
        ({ code, message }) => `${code} ${message}`,
      )
      .then((is) => Object.assign(outcome, { is }));
    return outcome;
  };
  /** Returns what node 1 has got after this time. */
  const got = async (ms = 0) => {
    await settle();
    await clock.pass(ms);
    return heard
      .splice(0)
      .filter(({ node }) => node === 1)
      .map(({ bytes }) => bytes);
  };
  return { client, clock, answer, send, got };
}
const bundleOf = (bytes: Uint8Array) => decodeBundle(bytes.slice(8));

test("a request needs the same answer from two nodes, and a full queue is no answer", async () => {
  const { send, answer, got, clock } = open();
  const [read, refused, status] = (["get", "command", "status"] as const).map((kind) =>
    send(encodeRequest(kind)),
  );
  expect((await got()).map((bytes) => bundleOf(bytes)?.requests.length)).toEqual([2, undefined]);
  for (const [node, value] of [
    [1, 7],
    [1, 7],
    [2, 8],
  ] as const)
    answer(node, 1, u64(value));
  for (const node of [3, 4]) answer(node, 1, u64(0), ERRORS.QUEUE_FULL.number);
  for (const node of [3, 4]) answer(node, 2, u64(0), ERRORS.KV_REFUSED.number);
  answer(4, 3, u64(5));
  await settle();
  expect([read, refused, status]).toEqual([{}, { is: expect.stringMatching(/^KV_REFUSED/) }, { is: 5 }]);
  answer(3, 1, u64(8));
  expect([await got(100), read, clock.waiting]).toEqual([[], { is: 8 }, []]);
});

test("a command that is too early is sent again with the index that the nodes name", async () => {
  const { send, answer, got } = open();
  const outcome = send(encodeRequest("command"));
  await got();
  for (const node of [1, 2, 3]) answer(node, 1, u64(77), ERRORS.RAFT_NOT_READY.number);
  expect([(await got()).map((bytes) => bundleOf(bytes)?.seen), outcome]).toEqual([[77], {}]);
});

test("a bundle takes requests until it has 8 KB, and is repeated after two seconds, for ten", async () => {
  const { send, got } = open([3, 4]);
  const [outcome] = [4088, 4088, 1].map((length) => send(encodeRequest("get", new Uint8Array(length))));
  expect((await got()).map((bytes) => bundleOf(bytes)?.requests.length)).toEqual([2, 1]);
  expect([(await got(2099)).length, (await got(1)).length, (await got(7899)).length, outcome?.is]).toEqual([
    0,
    2,
    6,
    undefined,
  ]);
  await got(1);
  expect(outcome?.is).toMatch(
    /^TIMED_OUT .* 3 of its 4 nodes must work together, and 2 can be reached\. Refused\.$/,
  );
});

test("what PBFT cannot do is refused, and closing ends everything", async () => {
  const { send, client, clock } = open();
  const outcomes = [
    ...(["change", "snapshot", "get"] as const).map((kind) => send(encodeRequest(kind))),
    send(encodeRequest("watch"), () => {}),
    send(watchFrom(1), () => {}),
  ];
  client.close();
  outcomes.push(send(encodeRequest("get")));
  await settle();
  expect([outcomes.map(({ is }) => String(is).split(" ")[0]), clock.waiting]).toEqual([
    ["ARGUMENT", "ARGUMENT", "LINK_DOWN", "ARGUMENT", "LINK_DOWN", "LINK_DOWN"],
    [],
  ]);
  for (const wrong of [{ signer: { ...signer, id: 1 } }, { endpoints: [..."1233"] }])
    expect(codeOf(() => new QuorumRequests(fake({ signer, endpoints: [..."1234"], ...wrong })))).toBe(
      "ARGUMENT",
    );
});

function watchFrom(fromRevision: number): Uint8Array {
  return encodeRange("watch", { from: "a", to: "z", limit: 0, reverse: false, fromRevision });
}
const events = (...all: string[]) =>
  encodeEvents(all.map((one) => ({ type: "delete", key: one.slice(0, 1), revision: Number(one.slice(1)) })));

test("a watch begins after the agreed revision, and passes on each event that two nodes have next", async () => {
  const { send, answer, got } = open();
  const seen: string[] = [];
  send(watchFrom(0), ({ body }) =>
    seen.push(`${decodeEvents(body)?.map(({ key, revision }) => key + revision)}`),
  );
  await got();
  for (const node of [1, 2]) answer(node, 1, u64(4));
  expect((await got()).map((bytes) => [u32At(bytes, 0), decodeRange(bytes)?.fromRevision])).toEqual([[2, 5]]);
  answer(1, 2, events("a5", "b6", "c7"));
  answer(2, 3, events("x5", "b6"));
  answer(3, 2, events("a5"));
  expect(seen).toEqual([]);
  answer(3, 4, events("a4", "a5"));
  answer(4, 5, events("a5", "b6", "c7"));
  expect(seen).toEqual(["a5,b6", "c7"]);
});

test("a watch that one node has ended is begun there again, and two nodes end it for all", async () => {
  const { send, answer, got } = open();
  const outcome = send(watchFrom(5), () => {});
  await got();
  answer(1, 1, u64(0), ERRORS.KV_REFUSED.number);
  answer(2, 2, u64(0), ERRORS.QUEUE_FULL.number);
  expect([await got(1999), (await got(1)).map((bytes) => bytes[4]), outcome]).toEqual([[], [KIND.watch], {}]);
  for (const node of [3, 4]) answer(node, node, u64(0), ERRORS.KV_REFUSED.number);
  expect([(await got()).map((bytes) => [bytes[4], u32At(bytes, 8)]), outcome.is]).toEqual([
    [[KIND.cancel, 5]],
    expect.stringMatching(/^KV_REFUSED/),
  ]);
});
