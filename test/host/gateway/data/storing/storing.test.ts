/** A node's heartbeats, and what it stores or sheds by them. */

import { expect, test, vi } from "vitest";
import { Heartbeats } from "../../../../../host/gateway/data/storing/heartbeats.ts";
import { MissedTime } from "../../../../../host/gateway/data/storing/missed-time.ts";
import { Storing, type StoringParts } from "../../../../../host/gateway/data/storing/storing.ts";
import type { Broker, Delivery } from "../../../../../host/io/seams.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { quietLogger } from "../../../../support/quiet.ts";
import { bytesOf, FakeClock, fake, range, textOf } from "../../../../support/small-fakes.ts";

function fakeBroker() {
  const beats: { status: string; hears: string[]; uptimeMs: number }[] = [];
  const to = { receive: (_: Delivery) => {}, setUp: (_: boolean) => {} };
  const disconnectSubscribers = vi.fn();
  const broker = fake<Broker>({
    disconnectSubscribers,
    publish: (_, payload) => void beats.push(JSON.parse(textOf(payload))),
    subscribe: async (_, receive) => Object.assign(() => {}, Object.assign(to, { receive })),
    onState: (listener) => {
      const before = to.setUp;
      to.setUp = (isUp) => {
        before(isUp);
        listener(isUp);
      };
      return () => {};
    },
  });
  const beat = (more = {}) =>
    to.receive(
      fake({
        payload: bytesOf(
          JSON.stringify({ node: "b", status: "serving", members: [], hears: ["a"], uptimeMs: 100, ...more }),
        ),
      }),
    );
  return { broker, beats, beat, to, disconnectSubscribers };
}

async function openHeartbeats() {
  const [clock, parts] = [new FakeClock(), fakeBroker()];
  clock.nowMs = 500;
  const heartbeats = new Heartbeats({
    site: "lab",
    broker: parts.broker,
    clock,
    own: () => ({ node: "a", status: "serving", members: ["a", "b"] }),
  });
  await heartbeats.subscribe();
  return { ...parts, clock, heartbeats };
}

test("a heartbeat goes out each second, and at once when it has news", async () => {
  const { heartbeats, clock, beats, beat } = await openHeartbeats();
  for (clock.nowMs of [500, 1499, 1500]) heartbeats.tick();
  beat();
  for (clock.nowMs of [1501, 4499, 4500]) heartbeats.tick();
  expect(beats.map(({ uptimeMs, hears }) => `${uptimeMs} ${hears}`)).toEqual([
    "0 a",
    "1000 a",
    "1001 a,b",
    "3999 a,b",
    "4000 a",
  ]);
  expect(heartbeats.of("a")?.startedMs).toBe(500);
});

test("a node is able while it has a lease and hears this one", async () => {
  const { heartbeats, clock, beat } = await openHeartbeats();
  const seen = (atMs: number, more = {}) => {
    clock.nowMs = atMs;
    beat(more);
    const { ableMs, ableSinceMs, servingMs, startedMs } = heartbeats.of("b") ?? {};
    return [ableMs, ableSinceMs, servingMs, startedMs];
  };
  expect([
    seen(1000),
    seen(3999, { status: "handover" }),
    seen(6999),
    seen(7000, { hears: [] }),
    seen(7001, { status: "full" }),
  ]).toEqual([
    [1000, 1000, 1000, 900],
    [3999, 1000, 1000, 3899],
    [6999, 6999, 6999, 6899],
    [6999, 7000, 6999, 6900],
    [6999, 7001, 6999, 6901],
  ]);
});

test("heartbeats that are damaged, too large, in this node's name or of a 65th node are ignored", async () => {
  const { heartbeats, beat, to } = await openHeartbeats();
  to.receive(fake({ payload: bytesOf("{") }));
  for (const more of [{ node: "a" }, { hears: 1 }, { status: "x".repeat(16_384) }]) beat(more);
  expect(heartbeats.reachable).toEqual([]);
  for (const at of range(65)) beat({ node: `n${at}` });
  beat({ node: "n0", status: "full" });
  expect([heartbeats.reachable.length, heartbeats.of("n0")?.status]).toEqual([64, "full"]);
});

test("a silent member counts as cut off only while this node has its broker", async () => {
  const { heartbeats, clock, to } = await openHeartbeats();
  for (clock.nowMs of [500, 900]) heartbeats.tick();
  expect([heartbeats.cutOffForMs("b"), heartbeats.cutOffForMs("a")]).toEqual([400, 0]);
  to.setUp(false);
  heartbeats.tick();
  expect(heartbeats.cutOffForMs("b")).toBe(0);
});

async function open(given: Partial<StoringParts> = {}, stoppedMs?: number) {
  const [clock, parts] = [new FakeClock(), fakeBroker()];
  const node = { isFull: false, gateway: "a", gateways: ["a", "b"], isSettled: true };
  const [pause, resume, onShedding, onStandInEnded] = [vi.fn(), vi.fn(), vi.fn(), vi.fn()];
  const ownership = {
    isShared: true,
    isCaughtUp: true,
    gainedMs: 0,
    pause,
    resume,
    state: () => node,
    serves: (id: string) => id === "own",
    owner: () => "b",
  };
  const storing = new Storing(
    fake({
      site: "lab",
      clock,
      broker: parts.broker,
      logger: quietLogger,
      ownership,
      onShedding,
      onStandInEnded,
      hasCopies: true,
      isFull: () => node.isFull,
      hearsAllNodes: () => false,
      ...given,
    }),
  );
  await storing.open(stoppedMs);
  /** The other node sends heartbeats with this status meanwhile. */
  const pass = async (ms: number, status?: string) => {
    for (const _ of range(ms / 250)) {
      if (status) parts.beat({ status, hears: [] });
      await clock.advance(250);
    }
    return storing.isShedding;
  };
  return { ...parts, storing, clock, node, ownership, onShedding, onStandInEnded, pass };
}
const HERE = fake<Delivery>({ storeAt: "here", clientId: "c", payload: new Uint8Array() });

test("a node says how able it is", async () => {
  const { storing, node, ownership, beats, pass, disconnectSubscribers } = await open();
  storing.tick();
  ownership.isCaughtUp = false;
  storing.tick();
  await pass(6000, "no-lease");
  node.gateways = ["b"];
  await pass(5000, "no-lease");
  expect(disconnectSubscribers).not.toHaveBeenCalled();
  await pass(250, "no-lease");
  node.isFull = true;
  storing.tick();
  expect([[...new Set(beats.map(({ status }) => status))], disconnectSubscribers.mock.calls.length]).toEqual([
    ["serving", "handover", "no-lease", "full"],
    1,
  ]);
});

test("a full node sheds after a second if another has room, and returns after ten seconds with room", async () => {
  const { storing, node, pass, ownership, onShedding, onStandInEnded } = await open();
  await pass(3000);
  expect([
    storing.attendsTo("pot", HERE),
    storing.attends("pot"),
    storing.attends("own"),
    storing.attends("pan"),
  ]).toEqual([true, true, true, false]);
  node.isFull = true;
  expect([await pass(1000, "serving"), await pass(250, "serving")]).toEqual([false, true]);
  const shed = vi.fn();
  expect([
    storing.takesFromBoard("own", { ...HERE, shed }),
    storing.attendsTo("pot", HERE),
    storing.fateOf("own", 0, false),
  ]).toEqual([false, false, "forget"]);
  expect(await pass(11_000, "serving")).toBe(true);
  node.isFull = false;
  expect([await pass(10_000, "serving"), await pass(250, "serving")]).toEqual([true, false]);
  for (const call of [shed, onShedding, onStandInEnded, ownership.pause, ownership.resume])
    expect(call).toHaveBeenCalledOnce();
});

test("a node does not shed to full nodes, and a removed one sheds for good", async () => {
  const { storing, node, pass, onShedding } = await open();
  node.isFull = true;
  expect([await pass(2000, "full"), await pass(250, "serving")]).toEqual([false, true]);
  node.isFull = false;
  expect(await pass(250, "full")).toBe(false);
  await storing.retire();
  expect([await pass(11_000), onShedding.mock.calls.length]).toEqual([true, 1]);
});

test.each([
  [true, 3000],
  [false, 33_000],
])("with copies: %s, a node takes a silent owner's board after %i ms", async (hasCopies, waitMs) => {
  const { storing, pass, beat } = await open({ hasCopies });
  beat({ status: "serving" });
  const keep = vi.fn();
  await pass(waitMs - 250);
  expect([
    storing.takesFromBoard("pot", { ...HERE, keep }),
    storing.takesFromBoard("own", { ...HERE, isLate: true }),
  ]).toEqual([false, true]);
  await pass(250);
  expect([storing.takesFromBoard("pot", { ...HERE, keep }), keep.mock.calls.length]).toEqual([true, 1]);
});

test("a message of another node's broker is not this node's to store", async () => {
  const { storing, pass } = await open();
  await pass(15_000);
  expect([
    storing.attendsTo("pot", fake({ isFromOtherNode: true })),
    storing.attendsTo("pot", fake({})),
    storing.attendsTo("own", fake({})),
  ]).toEqual([false, true, true]);
  expect([storing.hasGainedWithin(15_000), storing.hasGainedWithin(15_001)]).toEqual([false, true]);
});

test("states are stored where they enter only while no disk is full", async () => {
  const { storing, node, beat } = await open();
  expect(
    [HERE, fake<Delivery>({ storeAt: "here" }), fake<Delivery>({ clientId: "c" })].map((one) =>
      storing.storesStatesAtEntry(one),
    ),
  ).toEqual([true, false, false]);
  node.isFull = true;
  expect(storing.storesStatesAtEntry(HERE)).toBe(false);
  node.isFull = false;
  beat({ status: "full" });
  expect(storing.storesStatesAtEntry(HERE)).toBe(false);
});

test("a node has missed messages since its broker's last heartbeat, also after a restart", async () => {
  const state = memoryState();
  const sinceAtStart = async () =>
    (await open({ missed: new MissedTime(state) }, 5678)).storing.missed?.sinceMs;
  const { storing, to, pass, clock } = await open({ missed: new MissedTime(state) }, 1234);
  expect(storing.missed?.sinceMs).toBe(1234);
  to.setUp(true);
  await pass(5000, "serving");
  const cutMs = clock.wallMs();
  await pass(40_000);
  to.setUp(false);
  const lostMs = Number(storing.missed?.sinceMs);
  expect(lostMs - cutMs).toBe(1750);
  await pass(5000);
  expect(await sinceAtStart()).toBe(lostMs);
  for (const isUp of [false, true]) to.setUp(isUp);
  await pass(1000);
  expect([storing.missed?.sinceMs, await sinceAtStart()]).toEqual([lostMs, 5678]);
});
