/** The small parts of PBFT: the log's time, kept replies, a client's links, and the driven replica. */
import { expect, test, vi } from "vitest";
import type { KvChannel } from "../../../host/cluster/client/channel.ts";
import { encodeResponse } from "../../../host/cluster/service/protocol.ts";
import { encodeTick, TICK, tickStatement } from "../../../host/library/pbft/bundle.ts";
import { type DrivenParts, pbftConsensus } from "../../../host/library/pbft/consensus.ts";
import { Links } from "../../../host/library/pbft/links.ts";
import { Replies } from "../../../host/library/pbft/replies.ts";
import { ASK, CHUNK } from "../../../host/library/pbft/state-transfer.ts";
import { Ticks } from "../../../host/library/pbft/ticks.ts";
import { settle } from "../../support/manual-clock.ts";
import { codeOf, FakeClock } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

const signatureOf = (id: number) => new Uint8Array(64).fill(id);
const voteOf = (id: number, timeMs: number) =>
  Uint8Array.from([...tickStatement(timeMs), ...signatureOf(id)]);

function ticking(leases = 1) {
  const node = { submit: vi.fn(), withdraw: vi.fn() };
  const machine = { timeMs: 1000, meta: { leases } };
  const verify = (id: number, _: Uint8Array, signature: Uint8Array) => signature[0] === id;
  const signer = { id: 2, replicas: 4, sign: () => signatureOf(2), verify };
  const send = vi.fn();
  return { node, machine, send, ticks: new Ticks(standIn({ node, machine, signer, send })) };
}

test("a replica votes for the next time after 500 ms, again every 200 ms, and only while leases exist", () => {
  const { ticks, send } = ticking();
  const counts = [100, 599, 600, 799, 800].map((nowMs) => {
    ticks.tick(nowMs);
    return send.mock.calls.length;
  });
  expect(counts).toEqual([0, 0, 3, 3, 6]);
  expect(send.mock.calls.slice(0, 3)).toEqual([1, 3, 4].map((to) => [to, voteOf(2, 1500)]));
  const idle = ticking(0);
  for (const nowMs of [0, 9000]) idle.ticks.tick(nowMs);
  expect(idle.send).not.toHaveBeenCalled();
});

test("two true votes for the next time make one tick, which is withdrawn when the time has moved", () => {
  const { ticks, node, machine } = ticking();
  for (const nowMs of [0, 500]) ticks.tick(nowMs);
  for (const vote of [voteOf(3, 2000), voteOf(4, 1500), voteOf(3, 1500).slice(0, -1)])
    ticks.take(3, vote, 501);
  expect(node.submit).not.toHaveBeenCalled();
  for (const id of [3, 4]) ticks.take(id, voteOf(id, 1500), 502);
  const tick = encodeTick(1500, [
    [2, signatureOf(2)],
    [3, signatureOf(3)],
  ]);
  machine.timeMs = 1500;
  ticks.tick(600);
  ticks.take(4, voteOf(4, 2000), 601);
  expect([node.submit.mock.calls, node.withdraw.mock.calls]).toEqual([[[tick, 502]], [[tick]]]);
  ticks.take(1, voteOf(1, 2000), 602);
  expect(node.submit).toHaveBeenCalledTimes(2);
});

test("the newest four megabytes of replies are kept for a client's late copy", () => {
  const replies = new Replies();
  const isKept = (nonce: string) => replies.repeat(nonce, () => undefined);
  for (const nonce of "aab") replies.give(nonce, [new Uint8Array(2 ** 21 - 512)]);
  expect([..."ab"].map(isKept)).toEqual([true, true]);
  replies.give("c", []);
  expect([..."abc"].map(isKept)).toEqual([false, true, true]);
});

function linked() {
  const clock = new FakeClock();
  clock.nowMs = 5000;
  const dials: (PromiseWithResolvers<KvChannel> & { address: string })[] = [];
  const [onUp, onResponse] = [vi.fn(), vi.fn()];
  const open = (address: string) => {
    const dial = { address, ...Promise.withResolvers<KvChannel>() };
    dials.push(dial);
    return dial.promise;
  };
  const links = new Links({ clock, endpoints: ["a", "b"], silenceMs: 100, open, onUp, onResponse });
  const accept = async (dial: number, provenId: number | undefined, code = 0) => {
    const channel = { provenId, send: vi.fn(), close: vi.fn(), onResponse: vi.fn(), onClose: vi.fn() };
    dials[dial]?.resolve(channel);
    await settle();
    const say = (response: Uint8Array) => channel.onResponse.mock.lastCall?.[0](response);
    say(encodeResponse({ id: 0, kind: 1 }, { leader: 0, code }));
    return { ...channel, say };
  };
  links.look();
  return { clock, links, dials, accept, onUp, onResponse };
}

test("a link carries requests once its node has proven its id, to all nodes or to one", async () => {
  const { links, accept, onUp, onResponse } = linked();
  const a = await accept(0, 7);
  expect(links.nodes).toEqual([7]);
  const b = await accept(1, 8);
  links.send(Uint8Array.of(1));
  links.send(Uint8Array.of(2), 8);
  for (const length of [15, 16]) a.say(new Uint8Array(length));
  expect([a.send.mock.calls.length, b.send.mock.calls.length]).toEqual([2, 3]);
  expect([onUp.mock.calls, onResponse.mock.calls]).toEqual([[[7], [8]], [[7, new Uint8Array(16)]]]);
  a.onClose.mock.lastCall?.[0]();
  a.say(new Uint8Array(16));
  expect([links.nodes, onResponse.mock.calls.length]).toEqual([[8], 1]);
  links.close();
  expect([links.nodes, b.close.mock.calls.length]).toEqual([[], 1]);
});

test("a node without a proven id, or one that refuses the hello, is dropped", async () => {
  const { links, accept } = linked();
  const channels = [await accept(0, undefined), await accept(1, 8, 5)];
  expect([links.nodes, ...channels.map(({ close }) => close.mock.calls.length)]).toEqual([[], 1, 1]);
});

test("a link is dropped when an answer is overdue, and a failed dial is remembered until one works", async () => {
  const { clock, links, dials, accept } = linked();
  await accept(0, 7);
  clock.nowMs += 101;
  links.look();
  expect((await accept(1, 8)).close).toHaveBeenCalledOnce();
  const nodesAfter = (ms: number) => {
    links.send(Uint8Array.of(1));
    clock.nowMs += ms;
    links.look();
    return links.nodes;
  };
  expect([nodesAfter(100), nodesAfter(1)]).toEqual([[7], []]);
  dials[2]?.reject(new Error("Refused."));
  await settle();
  expect([...links.failures]).toEqual([["b", "Refused."]]);
  links.look();
  await accept(4, 8);
  expect([dials.map(({ address }) => address).join(""), links.failures.size]).toEqual(["abbab", 0]);
});

function driven(state: object = {}) {
  const calls: string[] = [];
  const noting = (name: string, ...methods: string[]) =>
    Object.fromEntries(methods.map((method) => [method, () => void calls.push(`${name}.${method}`)]));
  const pbft = { id: 1, low: 64, last: 70, commit: 72, term: 2, primary: 3, counts: {}, ...state };
  const outbox: DrivenParts["outbox"] = [[2, Uint8Array.of(9)]];
  const parts = standIn<DrivenParts>({
    outbox,
    pbft: { ...pbft, ...noting("pbft", "tick", "step", "flush", "takeMessages") },
    ticks: noting("ticks", "tick", "take"),
    transfer: {
      ...noting("transfer", "tick", "answer", "taken", "refused"),
      isAwaited: (id: number) => id === 2,
    },
    checkpoints: noting("checkpoints", "flush"),
    members: [{ id: 2 }, { id: 3 }],
    applied: () => 71,
  });
  return {
    calls,
    outbox,
    node: pbftConsensus(parts, standIn({ recovered: { entries: new Uint8Array() } }), () => undefined).node,
  };
}

test.each([
  [9, TICK, "done", []],
  [2, TICK, "done", ["ticks.take"]],
  [2, ASK, "done", ["transfer.answer"]],
  [2, CHUNK, "chunk", []],
  [3, CHUNK, "done", []],
  [2, 0, "done", ["pbft.step"]],
])("a message from node %i of kind %i is %s, and goes to %j", (from, kind, result, expected) => {
  const { node, calls } = driven();
  expect([node.step(Uint8Array.of(kind), 0, from), calls]).toEqual([result, expected]);
});

test("the driver ticks every part of a replica, and takes each message once", () => {
  const { node, calls, outbox } = driven();
  const send = vi.fn();
  node.tick(0, 0);
  node.flush();
  node.takeMessages(send);
  expect(calls.join(" ")).toBe(
    "ticks.tick transfer.tick checkpoints.flush pbft.tick pbft.flush pbft.takeMessages",
  );
  expect([send.mock.calls, outbox]).toEqual([[[2, Uint8Array.of(9)]], []]);
});

test("a replica shows its view as Raft's status, and refuses what only one node asks for", () => {
  const { node } = driven();
  const indexes = { first: 65, applied: 71, commit: 72, last: 72, saved: 72 };
  expect(node.status).toEqual({ role: "follower", term: 3, vote: 0, leader: 3, ...indexes });
  expect([1, 0].map((primary) => driven({ primary }).node.role)).toEqual(["leader", "candidate"]);
  const refusals = [node.propose, node.read, node.change, node.transfer];
  expect(refusals.map((call) => codeOf(() => Reflect.apply(call, node, [])))).toEqual([
    "RAFT_NOT_LEADER",
    "RAFT_NO_LEADER",
    "ARGUMENT",
    "ARGUMENT",
  ]);
});
