// @module-tag slow
/** Each `notify` step is a message of its own, which arrives once and in order. */
import { expect, test } from "vitest";
import { resolvedBeyond } from "../../../../../host/gateway/alerts/alert-manager.ts";
import { addNotice } from "../../../../../host/gateway/control/automations/runs/notices.ts";
import type { AlertView } from "../../../../../host/model/service/alerts.ts";
import { AutomatedSite, report } from "../../../../support/automations/site.ts";
import { byTier } from "../../../../support/tier.ts";

async function rig(steps: readonly object[], nodes = 1) {
  const automations = [{ name: "door", device: "lock", when: "user > 0", runsPerHour: 1000, steps }];
  const receivers = [
    { name: "phone", type: "ntfy", url: "http://127.0.0.1/phone" },
    { name: "owner", type: "mqtt", severity: "fatal" },
  ];
  const site = await new AutomatedSite({ automations, "alerts.receivers": receivers }, nodes).open();
  const lock = site.board("lock");
  lock.reported.user = 0;
  await site.pass(15);
  return {
    site,
    unlock: async (...users: number[]) => {
      for (const user of users.flatMap((one) => [one, 0])) {
        report(lock, { user });
        await site.pass(0.5);
      }
    },
    notices: () =>
      site.notifications
        .filter(({ alert }) => alert.code.startsWith("AUTOMATION"))
        .map(({ receiver, status, alert }) => `${receiver} ${status} ${alert.summary}`),
  };
}

test.each(byTier({ short: [1], hunt: [1, 3] }))(
  "notices arrive at once, in order and without an end, with %i nodes",
  async (nodes) => {
    const letters = [..."abcdefghijkl"];
    const { site, unlock, notices } = await rig(
      letters.map((one) => ({ notify: `{{ user }}${one}` })),
      nodes,
    );
    await unlock(1, 2, 2);
    await site.pass(2);
    const expected = [1, 2, 2].flatMap((user) => letters.map((one) => `phone firing ${user}${one}`));
    expect([notices(), site.openAlerts().length]).toEqual([expected, letters.length]);
    await site.pass(330);
    expect([notices(), site.openAlerts()]).toEqual([expected, []]);
  },
);

test.each(byTier({ short: [1], hunt: [1, 3] }))(
  "undelivered notices outlast a power cut of each of %i nodes",
  async (nodes) => {
    const { site, unlock, notices } = await rig([{ notify: "{{ user }}" }], nodes);
    await unlock(1);
    const { notify } = site;
    site.notify = () => {
      throw new Error("It is down.");
    };
    await unlock(2, 3, 4);
    for (const node of site.nodes) {
      site.cutPower(30, node);
      await site.pass(60);
    }
    site.notify = notify;
    await site.pass(70);
    expect(notices()).toEqual([1, 2, 3, 4].map((user) => `phone firing ${user}`));
  },
);

test("a clock that is set back loses no notice", async () => {
  const { site, unlock, notices } = await rig([{ notify: "a" }, { waitSeconds: 5 }, { notify: "b" }]);
  await unlock(1);
  site.stepClocks(-3_600_000);
  await site.pass(10);
  expect(notices()).toEqual(["phone firing a", "phone firing b"]);
});

test("a notice that names a receiver goes only there, whatever its severity", async () => {
  const { unlock, notices } = await rig([{ notify: "Open", receiver: "owner" }]);
  await unlock(1);
  expect(notices()).toEqual(["owner firing Open"]);
});

test("notices neither overfill a record nor push alerts out of the history", () => {
  const alerts = {};
  const notice = { summary: "水".repeat(400), severity: "info" } as const;
  const added = Array.from({ length: 100 }, () => addNotice(alerts, 1, notice, 5)).filter(Boolean);
  expect([added.length, Object.keys(alerts).length]).toEqual([18, 18]);
  const ended = ["SMOKE", "AUTOMATION_NOTICE", "AUTOMATION_NOTICE"].map(
    (code, clearedMs) => ({ code, clearedMs }) as AlertView,
  );
  expect(resolvedBeyond(ended, 1)).toEqual([ended[1]]);
});
