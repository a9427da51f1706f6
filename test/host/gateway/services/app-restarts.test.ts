/** When a gateway restarts a stopped app, and what its list of recoveries says. */
import { expect, test, vi } from "vitest";
import type { Applied } from "../../../../host/gateway/data/state/apply-message.ts";
import type { DeviceRow } from "../../../../host/gateway/data/state/device-row.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { recovery } from "../../../../host/gateway/services/recovery/recovery.ts";
import type { RecoveryView } from "../../../../host/model/service/recovery.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { settle } from "../../../support/manual-clock.ts";
import { FakeClock, fake, opened, range } from "../../../support/small-fakes.ts";

function open(rows: Partial<DeviceRow>[]) {
  const clock = new FakeClock();
  const all = new Map(
    rows.map((row, at) => [`d${at}`, { ...newRow(`d${at}`), stopped: 1, tags: ["auto-restart"], ...row }]),
  );
  const actions: RecoveryView["actions"][0][] = [];
  const [command, note, toggle] = [vi.fn().mockResolvedValue({}), vi.fn(), vi.fn()];
  const site = { gateways: ["a", "b"], isSettled: true };
  const feature = opened(
    recovery(
      fake({
        clock,
        state: memoryState(),
        projection: { rows: all },
        ownership: { state: () => site },
        queries: { command, note },
        session: (id) => (all.get(id)?.label === "new" ? undefined : {}),
        isGone: (id) => all.get(id)?.label === "gone",
        supervisor: {
          actions,
          note: (one) => void actions.push(fake(one)),
          save: async () => {},
          switches: () => [],
          switch: toggle,
        },
      }),
    ),
  );
  const tick = async (ms = 0) => {
    const before = actions.length;
    clock.nowMs += ms;
    feature.tick?.();
    await settle();
    return actions.slice(before).map(({ target, outcome }) => `${target} ${outcome}`);
  };
  return { feature, tick, command, note, toggle, actions, all, site };
}

test("an app is restarted after a minute, ten minutes and an hour, and then not for the rest of the day", async () => {
  const { tick, command, actions } = open([{}]);
  command.mockRejectedValueOnce(new TardigradeError("TIMED_OUT", "Late."));
  for (const [waitMs, outcome] of [
    [60_000, "failed"],
    [600_000, "done"],
    [3_600_000, "done"],
  ] as const)
    expect([await tick(), await tick(waitMs - 1), await tick(1)]).toEqual([[], [], [`d0 ${outcome}`]]);
  expect([await tick(), await tick(86_400_000 - 4_200_001), await tick(1)]).toEqual([
    ["d0 limited"],
    [],
    ["d0 done"],
  ]);
  expect([command.mock.lastCall, actions[1]?.message]).toEqual([
    ["d0", { name: "restart-app" }],
    "The stopped app was restarted (attempt 2 of 3 per day).",
  ]);
});

test("only stopped apps of reachable devices with the tag are restarted, five at once", async () => {
  const { tick, command } = open([
    { tags: [] },
    { stopped: 0 },
    { isRemoved: true },
    { label: "new" },
    { label: "gone" },
    ...range(6).map(() => ({})),
  ]);
  command.mockReturnValue(new Promise(() => {}));
  expect([await tick(), await tick(60_000), await tick(600_000)]).toEqual([["d0 off"], [], []]);
  expect(command.mock.calls.map(([id]) => id)).toEqual(["d5", "d6", "d7", "d8", "d9"]);
});

test("an app that has run meanwhile waits anew, and a trap that its board has handled is listed", async () => {
  const { tick, all, feature } = open([{}]);
  const row = all.get("d0") as DeviceRow;
  await tick();
  row.stopped = 0;
  feature.applied?.([fake<Applied>({ type: "error", name: "OTHER", row })]);
  expect(await tick()).toEqual([]);
  feature.applied?.([fake<Applied>({ type: "error", name: "APP_TRAP", row })]);
  expect(await tick()).toEqual(["d0 done"]);
  row.stopped = 1;
  expect(await tick(60_000)).toEqual([]);
});

test("restarts of apps are switched by a device's tag, and takeovers not at all", async () => {
  const { feature, note, toggle, actions } = open([{}, { tags: [] }, { isRemoved: true }]);
  const set = (change: object) =>
    feature.answers.switchRecovery(fake({ by: "ann", enabled: true, ...change }));
  for (const kind of ["takeover", "app"])
    await expect(set({ kind })).rejects.toMatchObject({ code: "REQUEST_INVALID" });
  await set({ kind: "app", target: "d1" });
  await set({ kind: "app", target: "d1", enabled: false });
  expect((await set({ kind: "link", enabled: null })).switches).toEqual([
    { kind: "app", target: "d0", enabled: true },
  ]);
  expect([note.mock.calls, toggle.mock.calls.length]).toEqual([
    [
      ["d1", { addTags: ["auto-restart"] }],
      ["d1", { removeTags: ["auto-restart"] }],
    ],
    1,
  ]);
  expect(actions.map(({ message }) => message.slice(23))).toEqual(["on.", "off.", "to the default."]);
});

test("a node that goes and returns is listed twice, and a new one not at all", () => {
  const { feature, site, actions } = open([]);
  for (const [nodes, isSettled] of [
    ["b", false],
    ["a", true],
    ["a", true],
    ["abc", true],
  ] as const) {
    Object.assign(site, { gateways: [...nodes], isSettled });
    feature.ownershipGained?.();
  }
  expect(actions).toMatchObject([
    { target: "b", message: expect.stringContaining("moved to a.") },
    { target: "b", message: expect.stringContaining("is back") },
  ]);
});
