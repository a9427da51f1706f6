/** The states that a PBFT replica keeps at checkpoints, how another fetches one, and the kept replies. */
import { expect, test, vi } from "vitest";
import { u32At, u53At } from "../../../host/cluster/bytes.ts";
import { Checkpoints } from "../../../host/library/pbft/checkpoints.ts";
import { Replies } from "../../../host/library/pbft/replies.ts";
import { StateTransfer } from "../../../host/library/pbft/state-transfer.ts";
import { memoryState } from "../../../host/store/memory-state.ts";
import { settle } from "../../support/manual-clock.ts";
import { fake, range } from "../../support/small-fakes.ts";

const CHUNKS = [new Uint8Array(65_536).fill(1), Uint8Array.of(2, 3)];
const checkpoint = (sequence: number) => ({ sequence, bytes: 65_538, digest: new Uint8Array(32).fill(2) });

function open(store = memoryState()) {
  const onDurable = vi.fn();
  const checkpoints = new Checkpoints(
    fake({
      store,
      onDurable,
      signer: { hash: (chunks) => new Uint8Array(32).fill(chunks.length) },
      machine: {
        snapshot: () => CHUNKS.values() as never,
        restore: (_, alongside = () => {}) =>
          store.transaction((transaction) => alongside(transaction, fake({}))),
      },
    }),
  );
  return { checkpoints, store, onDurable, kept: () => [...store.range({ from: "p", to: "q" })].length };
}

test("a checkpoint is taken once, told when it is durable, and removed below the low mark", async () => {
  const { checkpoints, onDurable, store, kept } = open();
  for (const [sequence, low] of [
    [10, 0],
    [10, 99],
    [20, 10],
    [30, 20],
  ] as const) {
    await checkpoints.take(sequence, low);
    await settle();
  }
  checkpoints.flush();
  await settle();
  expect([
    onDurable.mock.calls.flat(),
    kept(),
    checkpoints.chunk(10, 0),
    checkpoints.chunk(20, 65_536),
  ]).toEqual([[10, 20, 30].map(checkpoint), 6, undefined, CHUNKS[1]]);
  const restarted = open(store);
  await restarted.checkpoints.take(30, 99);
  vi.spyOn(store, "flush").mockRejectedValueOnce(new Error("Full."));
  for (const count of [0, 2]) {
    restarted.checkpoints.flush();
    restarted.checkpoints.flush();
    await settle();
    expect(restarted.onDurable).toHaveBeenCalledTimes(count);
  }
});

test("a peer's state replaces all others, if it has the signed digest", async () => {
  const { checkpoints, kept } = open();
  await checkpoints.take(10, 0);
  await expect(checkpoints.restore(checkpoint(50), CHUNKS.slice(1))).rejects.toMatchObject({
    code: "KV_SNAPSHOT",
  });
  await checkpoints.restore(checkpoint(50), CHUNKS);
  await checkpoints.take(40, 0);
  expect([kept(), checkpoints.chunk(50, 65_536)]).toEqual([3, CHUNKS[1]]);
});

async function openTransfer() {
  const { checkpoints } = open();
  await checkpoints.take(50, 0);
  const sent: [number, Uint8Array][] = [];
  const node = { commit: 5, stable: 50, stableCheckpoint: checkpoint(50) };
  const transfer = new StateTransfer(
    fake({
      node,
      checkpoints,
      waitMs: 100,
      signer: { id: 3, replicas: 4 },
      send: (to, message) => void sent.push([to, message]),
    }),
  );
  const askedAt = (nowMs: number) => {
    transfer.tick(nowMs);
    return sent.splice(0)[0]?.[0];
  };
  return { transfer, node, sent, askedAt };
}

test("a replica whose log stands asks each other peer three times, until it moves again", async () => {
  const { askedAt, node, transfer } = await openTransfer();
  expect([0, 99, 100, 199].map(askedAt)).toEqual([undefined, undefined, 4, undefined]);
  expect(
    range(9, 2)
      .map((step) => askedAt(100 * step))
      .join(""),
  ).toBe("441112224");
  transfer.refused();
  expect(askedAt(1100)).toBe(1);
  node.commit = 6;
  expect([askedAt(1200), transfer.wanted, askedAt(1300)]).toEqual([undefined, undefined, 2]);
  node.commit = 50;
  expect([askedAt(1400), askedAt(1500)]).toEqual([undefined, undefined]);
});

test("only the chunk that was asked for is taken, from the peer that was asked", async () => {
  const { transfer, sent } = await openTransfer();
  for (const nowMs of [0, 100]) transfer.tick(nowMs);
  for (const [at, chunk] of CHUNKS.entries()) {
    const [, ask = new Uint8Array()] = sent.pop() ?? [];
    expect([ask.length, u32At(ask, 0), u53At(ask, 24), u53At(ask, 40), u53At(ask, 48)]).toEqual([
      72,
      3,
      50,
      65_538,
      at * 65_536,
    ]);
    for (const wrong of [ask.subarray(1), ask.with(24, 9)]) transfer.answer(9, wrong);
    expect(sent).toEqual([]);
    transfer.answer(9, ask);
    const [to, message = ask] = sent.pop() ?? [];
    expect([
      to,
      message[0],
      Buffer.compare(message.subarray(72), chunk),
      transfer.isAwaited(4, message),
      transfer.isAwaited(1, message),
    ]).toEqual([9, 4, 0, true, false]);
    expect(
      [message.subarray(0, -1), ...[24, 32, 40, 48, 64].map((offset) => message.with(offset, 9))].map((one) =>
        transfer.isAwaited(4, one),
      ),
    ).not.toContain(true);
    transfer.taken(at * 65_536 + chunk.length);
  }
  expect(sent).toEqual([]);
});

test("a bundle's first responses go to whoever waits or comes later, until 4 MB of newer ones are kept", () => {
  const [replies, respond] = [new Replies(), vi.fn()];
  const give = (nonce: string, bytes: number) => replies.give(nonce, [new Uint8Array(bytes)]);
  for (const nonce of "ab") replies.await(nonce, respond);
  expect([replies.repeat("a", respond), give("a", 1), give("a", 2), replies.repeat("a", respond)]).toEqual([
    false,
    true,
    false,
    true,
  ]);
  replies.forgetWaiting();
  expect([
    give("b", 2 ** 22 - 1025),
    respond.mock.calls.flat().map(({ length }) => length),
    replies.repeat("a", () => {}),
  ]).toEqual([false, [1, 1], true]);
  replies.give("c", []);
  expect([..."abc"].map((nonce) => replies.repeat(nonce, () => {}))).toEqual([false, true, true]);
});
