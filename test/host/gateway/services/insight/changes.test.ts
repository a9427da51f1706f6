/** The list of what has changed in a site, and the feature that fills it. */
import { expect, test } from "vitest";
import type { Applied } from "../../../../../host/gateway/data/state/apply-message.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { SavedLists } from "../../../../../host/gateway/data/state/saved-lists.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { Changes } from "../../../../../host/gateway/services/insight/changes.ts";
import { insight } from "../../../../../host/gateway/services/insight/insight.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { settle } from "../../../../support/manual-clock.ts";
import { codeOf, FakeClock, fake, opened, range } from "../../../../support/small-fakes.ts";

function open() {
  const clock = new FakeClock(1000);
  const row = { ...newRow("pot"), app: "pump", version: "1", helloBoot: 1 };
  const shadow = { desired: {} };
  const health = { state: "ok" as "ok" | "failed" | "degraded", checks: [] };
  const host = fake<GatewayHost>({
    clock,
    site: "lab",
    longReads: { untilChecked: async () => {} },
    state: memoryState(),
    isAsleep: () => false,
    ownership: { state: () => undefined },
    projection: { rows: new Map([["pot", row]]) },
    queries: { shadow: () => shadow, health: () => health, info: () => ({}), alerts: () => [] },
  });
  const lists = new SavedLists<never>(host.state, "");
  const changes = new Changes(host, lists);
  const apply = (type: string, given = row) => changes.applied([{ type, row: given } as Applied]);
  return { clock, row, shadow, health, host, lists, changes, apply };
}

test("the same change within 30 seconds is one entry, which names up to 50 parts once each", () => {
  const { changes, clock, lists } = open();
  changes.add("x", "command", "other");
  for (const part of ["a", "a", "b"]) changes.add(part, "restart", "restarted");
  expect(lists.get("changes")).toEqual([
    { timeMs: 1000, kind: "restart", what: "restarted", parts: ["a", "b"], count: 2 },
    { timeMs: 1000, kind: "command", what: "other", parts: ["x"], count: 1 },
  ]);
  clock.nowMs = 29_999;
  for (const at of range(60)) changes.add(`d${at}`, "restart", "restarted");
  expect([changes.all[0]?.count, changes.all[0]?.parts.length, changes.all[0]?.parts[0]]).toEqual([
    62,
    50,
    "a",
  ]);
  clock.nowMs = 30_000;
  changes.add("a", "restart", "restarted");
  expect(changes.all).toHaveLength(3);
});

test("a full list drops the oldest change of the commonest kind", () => {
  const { changes } = open();
  changes.add("a", "firmware", "updated");
  for (const at of range(300)) changes.add("a", "offline", `flap ${at}`);
  expect(changes.all).toHaveLength(300);
  expect(changes.all.slice(-2).map(({ what }) => what)).toEqual(["flap 1", "updated"]);
});

test("a new firmware is not also a restart, and a new device is no change", () => {
  const { changes, row, apply } = open();
  apply("hello");
  apply("hello", { ...row, id: "new" });
  row.helloBoot = 2;
  apply("readings");
  expect(changes.all).toEqual([]);
  apply("hello");
  apply("hello", { ...row, helloBoot: 3, version: "2" });
  expect(changes.all.map(({ kind, what, parts }) => [kind, what, parts])).toEqual([
    ["firmware", "went from pump 1 to pump 2", ["device:pot"]],
    ["restart", "restarted", ["device:pot"]],
  ]);
});

test.each([
  [{ a: 2 }, "a 2", { key: "a", value: 2 }],
  [{}, "a removed", undefined],
  [{ a: 1, b: "x".repeat(50) }, `b "${"x".repeat(39)}`, undefined],
  [{ a: 2, b: 3, c: 4, d: 5 }, "a 2, b 3, c 4", undefined],
])("the desired values %j are described", (desired, words, setting) => {
  const { changes, shadow, apply } = open();
  shadow.desired = { a: 1 };
  apply("desired");
  shadow.desired = desired;
  apply("replica");
  expect([changes.all[0]?.what, changes.all[0]?.setting]).toEqual([`got the setting ${words}`, setting]);
  expect(changes.all).toHaveLength(2);
});

test("the feature notes presence, commands and health, and saves them when it closes", async () => {
  const { host, health, row } = open();
  const feature = opened(insight(host));
  feature.presence?.("pot", "online");
  feature.tick?.();
  expect(feature.answers.changes()).toEqual([]);
  feature.presence?.("pot", "offline");
  feature.presence?.("pot", "online");
  for (const state of ["failed", "degraded", "degraded"] as const) {
    health.state = state;
    feature.tick?.();
  }
  await settle();
  expect(opened(insight(host)).answers.changes()).toHaveLength(4);
  feature.commanded?.("pot", "water");
  feature.copied?.([fake<Applied>({ type: "hello", row: { ...row, helloBoot: 2 } })]);
  await feature.close?.();
  expect(
    opened(insight(host))
      .answers.changes()
      .map(({ what }) => what),
  ).toEqual(["restarted", "got the command water", "became degraded", "failed", "came back", "went offline"]);
  expect(codeOf(() => feature.answers.causes("none"))).toBe("NOT_FOUND");
});

test.each([
  [0, 10_000],
  [1000, 20_000],
])("an outlook that took %i ms is kept for %i ms", async (tookMs, keptMs) => {
  const { host, clock } = open();
  const { outlook } = opened(insight(host)).answers;
  clock.nowMs = 5;
  const first = outlook();
  clock.nowMs += tookMs;
  expect(outlook()).toBe(first);
  await first;
  clock.nowMs = 4 + keptMs;
  expect(outlook()).toBe(first);
  clock.nowMs += 1;
  expect(outlook()).not.toBe(first);
});
