/** When a node stores the messages of a device that it does not own. */
import { expect, test, vi } from "vitest";
import type { NodeView } from "../../../../../host/gateway/data/storing/heartbeats.ts";
import { StandIn } from "../../../../../host/gateway/data/storing/stand-in.ts";
import { FakeClock } from "../../../../support/small-fakes.ts";

const NOW = 100_000;
type Views = Record<string, Partial<NodeView>>;
const DEAD = { heardMs: 0, ableMs: 0, servingMs: 0 };

/** This node is "me", and the device's owner is "it". A node serves unless its view says otherwise. */
function open(
  views: Views,
  { owner = "it" as string | null, startedMs = 0, hasCopies = true, serves = false } = {},
) {
  const clock = new FakeClock();
  const viewOf = (node: string): NodeView | undefined =>
    views[node] && {
      node,
      status: "serving",
      members: Object.keys(views),
      heardMs: NOW,
      startedMs: 0,
      ableMs: NOW,
      ableSinceMs: 0,
      servingMs: NOW,
      ...views[node],
    };
  const onEnded = vi.fn();
  clock.nowMs = startedMs;
  const standIn = new StandIn({
    clock,
    onEnded,
    node: () => "me",
    serves: () => serves,
    owner: () => owner ?? undefined,
    hasCopies,
    heartbeats: {
      of: viewOf,
      get reachable() {
        return Object.keys(views)
          .flatMap((node) => viewOf(node) ?? [])
          .filter(({ heardMs }) => heardMs > 0);
      },
    },
  });
  clock.nowMs = NOW;
  return { standIn, onEnded };
}
const NO_LEASE = { status: "no-lease", ableMs: 0, servingMs: 0 } as const;

test.each<["linked" | "external", Views, Parameters<typeof open>[1], boolean, boolean]>([
  ["linked", { it: { ...DEAD, servingMs: NOW - 2999 } }, {}, true, false],
  ["linked", { it: { ...DEAD, servingMs: NOW - 3000, ableMs: NOW - 3000 } }, {}, false, true],
  ["linked", { it: { servingMs: 0 } }, {}, false, false],
  ["linked", { it: { servingMs: 0 } }, {}, true, true],
  ["linked", {}, { startedMs: NOW - 2999 }, true, false],
  ["linked", {}, { startedMs: NOW - 3000 }, true, true],
  ["linked", {}, { hasCopies: false }, true, false],
  ["linked", { a: {}, b: {} }, { owner: null }, true, false],
  ["linked", { a: {}, b: DEAD }, { owner: null }, true, true],
  ["external", { me: {}, it: { ...DEAD, servingMs: NOW - 14_999 } }, {}, true, false],
  ["external", { me: {}, it: { ...DEAD, servingMs: NOW - 15_000 } }, {}, true, true],
  ["external", { me: {}, a: NO_LEASE, b: NO_LEASE, c: NO_LEASE }, {}, true, true],
  ["external", { me: NO_LEASE, a: {} }, {}, true, false],
  ["external", { me: NO_LEASE, a: { status: "full" } }, {}, true, true],
])("the case of row %# decides whether a node stands in", (broker, views, options, isGreeting, wanted) => {
  const { standIn } = open(views, options);
  expect([standIn.takes("pot", broker, () => isGreeting), standIn.has("pot")]).toEqual([wanted, wanted]);
});

test("a node that has slept first listens to an external broker's other nodes", () => {
  const { standIn } = open({ me: {} });
  standIn.tick(true);
  expect([standIn.takes("pot", "external", () => true), standIn.takes("pot", "linked", () => true)]).toEqual([
    false,
    true,
  ]);
});

test.each<["linked" | "external", Views, boolean]>([
  ["linked", { it: { ableSinceMs: NOW - 5000 } }, true],
  ["linked", { it: { ableSinceMs: NOW - 4999 } }, false],
  ["linked", { it: { status: "handover" } }, false],
  ["linked", { it: { ableMs: NOW - 3000 } }, false],
  ["external", { it: { ...DEAD, ableMs: NOW - 2999 } }, true],
  ["external", { it: DEAD }, false],
  ["external", { me: { status: "full" } }, true],
])("the case of row %# decides whether a device goes back", (broker, later, isOver) => {
  const views: Views = { me: {} };
  const { standIn, onEnded } = open(views);
  standIn.takes("pot", broker, () => true);
  Object.assign(views, later);
  expect(standIn.takes("pot", broker, () => false)).toBe(true);
  standIn.tick(false);
  expect([standIn.has("pot"), onEnded.mock.calls.length]).toEqual([!isOver, Number(isOver)]);
  standIn.endAll();
  expect(onEnded.mock.calls).toEqual([["pot"]]);
});

test.each<[Views, Parameters<typeof open>[1], number, boolean, string]>([
  [{}, { serves: true }, 0, false, "store"],
  [{ me: {} }, {}, 0, false, "store"],
  [{ me: {} }, { owner: "me" }, 0, false, "keep"],
  [{ me: {} }, { owner: null }, 0, false, "keep"],
  [{}, {}, 0, false, "keep"],
  [{}, { hasCopies: false }, 0, false, "forget"],
  [{}, { hasCopies: false, owner: null }, 0, false, "keep"],
  [{ it: {} }, {}, NOW - 1499, false, "keep"],
  [{ it: {} }, {}, NOW - 1500, false, "forget"],
  [{ a: NO_LEASE }, { owner: null }, NOW - 31_499, false, "keep"],
  [{ a: NO_LEASE }, { owner: null }, NOW - 31_500, false, "forget"],
  [{ me: {}, it: { startedMs: 48_500 } }, {}, 50_000, false, "store"],
  [{ me: {}, it: { startedMs: 48_499 } }, {}, 50_000, false, "forget"],
  [{ me: { startedMs: 38_500 }, it: { startedMs: 48_500 } }, {}, 50_000, false, "forget"],
  [{ me: {}, it: { startedMs: 48_500 } }, {}, 50_000, true, "forget"],
  [{ it: {} }, { serves: true, startedMs: 10_001 }, 0, true, "forget"],
  [{ it: {} }, { serves: true, startedMs: 10_000 }, 0, true, "store"],
  [{}, { serves: true, startedMs: NOW - 2999 }, 0, true, "keep"],
  [{}, { serves: true, startedMs: NOW - 3000 }, 0, true, "store"],
])(
  "the case of row %# decides the fate of a message in reserve",
  (views, options, arrivedMs, isLate, fate) => {
    expect(open(views, options).standIn.fateOf("pot", arrivedMs, isLate)).toBe(fate);
  },
);
