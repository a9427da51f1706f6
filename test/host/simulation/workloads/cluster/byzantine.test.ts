/** What the malicious nodes of a simulation with PBFT send. Without these lies it would test nothing. */
import { describe, expect, test, vi } from "vitest";
import { putU53, u32At, u53At } from "../../../../../host/cluster/bytes.ts";
import { KIND } from "../../../../../host/cluster/service/protocol.ts";
import type { PeerTransport } from "../../../../../host/cluster/transport/peer-transport.ts";
import { requestsOf } from "../../../../../host/core/pbft.ts";
import {
  decodeBundle,
  isRequest,
  tickStatement,
  timeOfTick,
} from "../../../../../host/library/pbft/bundle.ts";
import { ASK, CHUNK } from "../../../../../host/library/pbft/state-transfer.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { type ByzantineKind, Stranger } from "../../../../../host/simulation/workloads/cluster/byzantine.ts";
import { pbftCast } from "../../../../../host/simulation/workloads/cluster/pbft-cast.ts";
import {
  certificateOf,
  decode,
  encode,
  PBFT,
  type PbftMessage,
  partsOf,
} from "../../../../../host/simulation/workloads/cluster/pbft-messages.ts";
import { simulatedSigner } from "../../../../../host/simulation/workloads/cluster/signers.ts";
import { concat } from "../../../../../protocols/bytes.ts";
import { crc32 } from "../../../../../protocols/crc.ts";
import { loadedDice, standIn } from "../../../../support/stand-in.ts";

const signer = simulatedSigner(1, 4);
const NOTHING = new Uint8Array(0);
const BODY = Uint8Array.of(1, 2, 3);
const fields = (kind: number, more: Partial<PbftMessage> = {}): PbftMessage => ({
  kind,
  signer: 1,
  view: 2,
  sequence: 7,
  flags: 0,
  body: BODY,
  digest: signer.hash([BODY]),
  ...more,
});
const message = (kind: number, more: Partial<PbftMessage> = {}) => encode(fields(kind, more), signer.sign);
const withBody = (body: Uint8Array) => ({ body, digest: signer.hash([body]) });
/** This draw makes peer 2 the only victim. */
const PEER_2 = 4 / 2 ** 32;
const stranger = (kind: ByzantineKind, ...draws: number[]) =>
  new Stranger(kind, signer, loadedDice(...draws));
/** The liar changes 40 % of its messages, and usurps nothing. */
const liar = (...draws: number[]) => stranger("lying", 0.9, PEER_2, 0.9, ...draws);

test("a silent node says nothing to all, or to some, and only greets clients", () => {
  const vote = message(PBFT.commit);
  const sentBy = (one: Stranger) => [2, 3].map((to) => one.rewrite(to, vote));
  expect(sentBy(stranger("silent", 0.9, 0.1, 0.9))).toEqual([[], []]);
  expect(sentBy(stranger("silent", 0.9, 0.9, PEER_2, 0.9))).toEqual([[], [vote]]);
  const hello = new Uint8Array(20).with(4, KIND.hello);
  expect([hello, hello.with(4, KIND.get)].map((one) => stranger("silent", 0.9).respond(one))).toEqual([
    hello,
    undefined,
  ]);
});

test("a censor orders empty batches, and votes for them", () => {
  const censor = stranger("silent", 0.9, 0.9, PEER_2, 0.1, 0.9);
  expect(censor.rewrite(3, message(PBFT.prePrepare))).toEqual([
    message(PBFT.prePrepare, withBody(NOTHING)),
    message(PBFT.commit, withBody(NOTHING)),
  ]);
});

test("an equivocating primary gives its victim another batch, and votes to each peer for what that one holds", () => {
  const primary = stranger("equivocating", 0.9, PEER_2, 0.9);
  const [proposal, commit, prepare] = [message(PBFT.prePrepare), message(PBFT.commit), message(PBFT.prepare)];
  const other = withBody(concat([BODY, BODY]));
  expect(primary.rewrite(2, proposal)).toEqual([
    message(PBFT.prePrepare, other),
    message(PBFT.commit, { ...other, body: NOTHING }),
  ]);
  expect(primary.rewrite(3, proposal)).toEqual([proposal]);
  expect([primary.rewrite(2, commit), primary.rewrite(3, commit), primary.rewrite(2, prepare)]).toEqual([
    [message(PBFT.commit, { digest: other.digest })],
    [commit],
    [prepare],
  ]);
  expect(primary.rewrite(2, tickStatement(5))).toEqual([tickStatement(5)]);
  expect(stranger("equivocating", 0.9, PEER_2, 0.1).rewrite(3, proposal)).toEqual([
    message(PBFT.prePrepare, withBody(NOTHING)),
    message(PBFT.commit, withBody(NOTHING)),
    proposal,
  ]);
});

test.each([
  [KIND.get, 30, 29],
  [KIND.get, 17, 16],
  [KIND.command, 30, 24],
  [KIND.get, 16, -1],
  [KIND.command, 24, -1],
])("a liar changes a response of kind %d and %d bytes at byte %d", (kind, length, at) => {
  const response = new Uint8Array(length).with(4, kind);
  expect(liar().respond(response)).toEqual(at < 0 ? response : response.with(at, 1));
});

describe("a liar", () => {
  const commit = message(PBFT.commit);

  test("changes a share of its messages, and may send the true one as well", () => {
    expect(liar(0.41).rewrite(2, commit)).toEqual([commit]);
    expect(stranger("lying", 0.1, PEER_2, 0.9, 0.06).rewrite(2, commit)).toEqual([commit]);
    expect(liar(0.71).rewrite(2, message(PBFT.viewChange))).toEqual([message(PBFT.viewChange)]);
    expect(liar(0.39, 0.9, 0, 0, 0.1).rewrite(2, commit)).toEqual([
      message(PBFT.commit, { view: 3 }),
      commit,
    ]);
  });

  test.each([
    [0, message(PBFT.commit, { view: 1 })],
    [1, message(PBFT.commit, { sequence: 6 })],
    [2, message(PBFT.commit, { sequence: 71 })],
    [3, message(PBFT.commit, { digest: signer.hash([]) })],
    [4, message(PBFT.commit, { signer: 4 })],
    [5, encode(fields(PBFT.commit), () => new Uint8Array(64).fill(7))],
    [6, commit.subarray(0, 118)],
    [7, commit.with(117, 230)],
    [8, message(PBFT.prepare, withBody(NOTHING))],
  ])("mutates a message in way %d", (way, lie) => {
    const one = liar(0.9, 0.1, 0.9, 0, (way + 0.5) / 9, 0.9);
    one.rewrite(2, message(PBFT.prepare, withBody(NOTHING)));
    expect(one.rewrite(2, commit)).toEqual([lie]);
  });

  /** Returns the forgeries, whose invention is a write. `choice` picks among the forgeries for that kind. */
  const forge = (bytes: Uint8Array, choice: number) =>
    liar(0.1, 0.1, 0.9, 0.9, choice, 0.9).rewrite(2, bytes).map(decode);
  const isWhole = ({ body, digest }: PbftMessage) => `${signer.hash([body])}` === `${digest}`;
  const isInvented = ({ body }: PbftMessage) => Buffer.from(body).includes("invented");

  test.each([
    ["prePrepare", 0.1, [1], true],
    ["batch", 0.9, [1], false],
    ["decided", 0.1, [1, 2, 3, 4], true],
    ["decided", 0.9, [1], false],
  ] as const)("puts an invented batch into a %s (draw %d)", (kind, choice, signers, hasItsDigest) => {
    expect(
      forge(message(PBFT[kind]), choice).map((lie) => [lie.kind, lie.signer, isInvented(lie), isWhole(lie)]),
    ).toEqual(signers.map((id) => [PBFT[kind], id, true, hasItsDigest]));
  });

  test("votes in the names of all replicas", () => {
    expect(forge(commit, 0.9)).toEqual([1, 2, 3, 4].map((id) => fields(PBFT.commit, { signer: id })));
    expect(forge(commit, 0.1).map(isWhole)).toEqual([false, false, false, false]);
  });

  test("hides what was prepared in a view change, or claims an empty batch for it", () => {
    const stable = encode(fields(PBFT.stable));
    const claims = (parts: Uint8Array[], choice: number) =>
      partsOf(forge(message(PBFT.viewChange, { body: concat(parts) }), choice)[0]?.body ?? NOTHING)
        .map(decode)
        .map(({ kind, view, sequence }) => [kind, view, sequence]);
    const prepared = message(PBFT.prepared, { sequence: 11 });
    expect(claims([stable, prepared], 0.9)).toEqual([[PBFT.stable, 2, 7]]);
    expect(claims([stable, prepared], 0.1)).toEqual([
      [PBFT.stable, 2, 7],
      [PBFT.prepared, 1, 11],
    ]);
    expect(claims([], 0.1)).toEqual([[PBFT.prepared, 1, 8]]);
  });

  test("claims a later checkpoint, a later view and a decision", () => {
    expect(forge(message(PBFT.checkpoint), 0.9)).toMatchObject([{ kind: PBFT.stable, sequence: 14 }]);
    expect(forge(message(PBFT.status), 0.9)).toMatchObject([
      { kind: PBFT.status, view: 4, flags: 2 },
      { kind: PBFT.request },
      { kind: PBFT.decided, view: 0, sequence: 8 },
    ]);
  });

  test("proposes in every fifth slot a write or a tick that no replica may accept", () => {
    const proposal = message(PBFT.prePrepare, { sequence: 10 });
    const [write, tick] = [0.9, 0.1].map((draw) => {
      const [lie = NOTHING, ...rest] = liar(draw).rewrite(2, proposal);
      const [request = NOTHING] = requestsOf(decode(lie).body);
      expect([rest, isWhole(decode(lie)), isRequest(signer, request)]).toEqual([[proposal], true, false]);
      return request;
    }) as [Uint8Array, Uint8Array];
    expect([decodeBundle(write)?.seen, timeOfTick(tick)]).toEqual([0, 3_600_000]);
  });

  test("signs a time an hour ahead, and sends a false state whose checksum fits", () => {
    const later = tickStatement(3_600_005);
    expect(liar().rewrite(2, tickStatement(5))).toEqual([concat([later, signer.sign(later)])]);
    const chunk = new Uint8Array(120).with(0, CHUNK);
    putU53(chunk, 100, 41);
    const [lie = NOTHING] = liar().rewrite(2, chunk);
    expect([u53At(lie, 100), u32At(lie, 116)]).toEqual([42, crc32(lie.subarray(72, 116))]);
    expect(liar().rewrite(2, chunk.with(0, ASK))).toEqual([chunk.with(0, ASK)]);
  });

  test("that usurps begins a view in which nothing was prepared, and orders empty batches in it", () => {
    const usurper = stranger("lying", 0.9, PEER_2, 0.1, 0.9);
    const empty = message(PBFT.viewChange, { sequence: 0, ...withBody(NOTHING) });
    const body = concat([2, 3].map((id) => message(PBFT.viewChange, { signer: id })));
    expect(usurper.rewrite(3, message(PBFT.newView, { body }))).toEqual([
      message(PBFT.newView, withBody(concat([empty, empty]))),
    ]);
    expect(usurper.rewrite(3, message(PBFT.prePrepare, { view: 1 })).map((lie) => decode(lie).body)).toEqual([
      NOTHING,
      NOTHING,
    ]);
    expect(usurper.rewrite(3, message(PBFT.commit, { view: 1 }))).toEqual([
      message(PBFT.commit, { view: 1, digest: signer.hash([]) }),
    ]);
    for (const honest of [message(PBFT.prePrepare, { view: 0 }), message(PBFT.newView, { signer: 2 })])
      expect(usurper.rewrite(3, honest)).toEqual([honest]);
  });
});

test("a malicious node's transport sends the lies, and reports success", () => {
  const send = vi.fn();
  expect(liar().transport(standIn<PeerTransport>({ send })).send(3, tickStatement(5))).toBe(true);
  expect(send.mock.calls).toEqual([[3, liar().rewrite(3, tickStatement(5))[0]]]);
});

test.each([
  [PBFT.prepared, PBFT.prepare],
  [PBFT.stable, PBFT.checkpoint],
])("a forged certificate of kind %d has one true vote 2f + 1 times", (kind, vote) => {
  const witness = concat([Uint8Array.of(1, 0, 0, 0, 0, 0, 0, 0), message(vote).subarray(56, 120)]);
  expect(decode(certificateOf(kind, fields(0), signer)).body).toEqual(concat([witness, witness, witness]));
});

test("a simulated signature holds for one signer and one text", () => {
  const signature = signer.sign(BODY);
  expect([
    signer.verify(1, BODY, signature),
    signer.verify(2, BODY, signature),
    signer.verify(1, BODY.with(2, 4), signature),
  ]).toEqual([true, false, false]);
  expect([4, 5].map((id) => signer.verify(id, BODY, simulatedSigner(id, 4).sign(BODY)))).toEqual([
    true,
    false,
  ]);
});

test.each([
  [4, "lying", 0.1, [1]],
  [4, undefined, 0.6, [3]],
  [7, "silent", 0.99, [1, 7]],
  [7, "none", 0.1, []],
] as const)(
  "of %d nodes, with %s and the draw %d, these are malicious: %j",
  (replicas, byzantine, draw, ids) => {
    const cast = pbftCast({ byzantine }, replicas, loadedDice(draw));
    expect(
      Array.from({ length: replicas }, (_, at) => at + 1).filter((id) => cast.node(id).stranger),
    ).toEqual(ids);
  },
);

test("an invented write violates validity", () => {
  const { judge } = pbftCast({ byzantine: "lying" }, 4, seededRandom(1));
  const changes = (...keys: string[]) => keys.map((key) => ({ type: "delete", key, revision: 1 }) as const);
  expect([judge(changes("a")), judge(changes("a", "invented"))]).toEqual([
    undefined,
    expect.stringContaining("validity"),
  ]);
});
