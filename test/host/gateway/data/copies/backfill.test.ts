/** How a node fetches another's state page by page, and whom it asks. */
import { expect, test, vi } from "vitest";
import { Backfill, type BackfillParts } from "../../../../../host/gateway/data/copies/backfill.ts";
import type { Frame, FrameOf } from "../../../../../host/gateway/data/copies/frames.ts";
import type { CopyPeer } from "../../../../../host/gateway/data/copies/peer.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { Holes } from "../../../../../host/gateway/data/state/holes.ts";
import { FIRST_CURSOR } from "../../../../../host/gateway/data/state/state-pages.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { settle } from "../../../../support/manual-clock.ts";
import { FakeClock, fake, range } from "../../../../support/small-fakes.ts";

const NEXT = { ...FIRST_CURSOR, device: "m" };

async function open(...given: Partial<CopyPeer>[]) {
  const [clock, state, holes] = [new FakeClock(1000), memoryState(), new Holes()];
  const said: ({ to: number } & Frame)[] = [];
  const spend = vi.fn();
  const peers = given.map((more, id) =>
    fake<CopyPeer>({
      id,
      gateway: `n${id}`,
      run: 1,
      isJoined: true,
      isHeard: true,
      silentMs: 0,
      hasHoles: false,
      budget: { ready: async () => {}, spend },
      say: (frame) => said.push({ to: id, ...frame }),
      ...more,
    }),
  );
  const row = newRow("pot");
  const applied = { place: 5 };
  const backfill = new Backfill(
    fake<BackfillParts>({
      clock,
      state,
      retentionMs: { raw: 100, minute: 300, hour: 5000 },
      peers: () => peers,
      onError: (error) => expect.fail(String(error)),
      projection: {
        holes,
        rows: new Map(),
        runs: { get: () => applied, all: [{ run: 1, place: 5 }] as never },
        amend: (change) => state.transaction((transaction) => change(transaction, () => row, fake({}))),
      },
    }),
  );
  await state.transaction((transaction) => holes.found(transaction, 1));
  const asked = async (ms = 20) => {
    backfill.look();
    await clock.pass(ms);
    return said.splice(0).map(({ to, ...frame }) => `${to}${"cursor" in frame ? frame.cursor.device : ""}`);
  };
  const answer = (from: number, page: Partial<FrameOf<"state">> = {}) =>
    backfill.receive(peers[from] as CopyPeer, {
      kind: "state",
      cursor: FIRST_CURSOR,
      places: [[1, 5]],
      rows: [],
      slices: [],
      ...page,
    });
  return { backfill, state, holes, peers, said, spend, row, applied, asked, answer };
}

test("one whole state is enough, and a page waits for the records that it was made of", async () => {
  const { asked, answer, holes, applied, row, state } = await open(
    { isJoined: false },
    { isJoined: false },
    { isHeard: false },
    { hasHoles: true },
    {},
  );
  expect(await asked()).toEqual(["4"]);
  answer(3, { next: NEXT });
  answer(4, { cursor: NEXT });
  expect(await asked()).toEqual([]);
  applied.place = 4;
  answer(4, { next: NEXT, rows: [{ ...newRow("pot"), lastSeenMs: 9 }] });
  expect(await asked()).toEqual([]);
  applied.place = 5;
  expect([await asked(), row.lastSeenMs]).toEqual([["4m"], 9]);
  const restarted = new Holes();
  restarted.load(state);
  expect(restarted.progress).toEqual({ passed: [], pass: { peer: 4, isWhole: true, cursor: NEXT } });
  answer(4, { cursor: NEXT });
  expect([await asked(), holes.progress, state.get("gateway/backfill")]).toEqual([[], undefined, undefined]);
});

test("where all nodes have holes, each is asked", async () => {
  const { asked, answer, holes } = await open({ hasHoles: true }, { hasHoles: true });
  await asked();
  answer(0);
  expect(await asked()).toEqual(["1"]);
  answer(1);
  expect([await asked(), holes.progress]).toEqual([[], undefined]);
});

test.each([
  [59_999, "0m"],
  [60_000, "1"],
])(
  "a page is asked for again after five seconds, and after %i ms of silence at %s",
  async (silentMs, wanted) => {
    const { asked, answer, peers } = await open({}, {});
    await asked();
    answer(0, { next: NEXT });
    await asked();
    Object.assign(peers[0] ?? {}, { silentMs, isHeard: false });
    expect([await asked(4999), await asked(1), await asked()]).toEqual([[], [], [wanted]]);
  },
);

test.each(["hole", "restart", "silence", "close"])("a page does not count after a %s", async (cause) => {
  const { asked, answer, peers, holes, state, backfill } = await open({});
  await asked();
  answer(0);
  if (cause === "hole") await state.transaction((transaction) => holes.found(transaction, 2));
  await settle();
  if (cause === "close") backfill.close();
  Object.assign(peers[0] ?? {}, { run: cause === "restart" ? 2 : 1, isHeard: cause !== "silence" });
  await asked();
  expect(holes.progress).toEqual({ passed: [] });
});

test("a row that an earlier version has stored at the other node is merged in today's shape", async () => {
  const { asked, answer, row } = await open({});
  await asked();
  const old = { ...newRow("pot"), numbers: undefined as never, boot: 1, seq: 4 };
  answer(0, { rows: [old] });
  await asked();
  expect(row.numbers).toEqual([{ boot: 1, to: 4 }]);
});

test("a node gets one page at a time", async () => {
  const { backfill, peers, said, spend } = await open({});
  backfill.look();
  const request = said.pop() as FrameOf<"pullState">;
  expect(request.sinceMs).toEqual({ raw: 900, minute: 700, hour: 0 });
  for (const count of [2, 1]) {
    for (const _ of range(count)) backfill.receive(peers[0] as CopyPeer, request);
    await settle();
  }
  expect([said, spend.mock.calls.length]).toMatchObject([
    range(2).map(() => ({ kind: "state", places: [[1, 5]] })),
    2,
  ]);
});
