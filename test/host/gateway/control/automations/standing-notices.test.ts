// @module-tag slow
/** A notice with a key stands until it is replaced or withdrawn, and each receiver gets the ends it needs. */
import { expect, test } from "vitest";
import { addNotice, noticeOf } from "../../../../../host/gateway/control/automations/runs/notices.ts";
import type { StateRecord } from "../../../../../host/gateway/control/automations/runs/records.ts";
import { playScenario } from "../../../../support/automations/scenario.ts";
import { AutomatedSite, report } from "../../../../support/automations/site.ts";
import { byTier } from "../../../../support/tier.ts";

const HOOK = { type: "webhook", url: "http://127.0.0.1/" };
const RECEIVERS = [
  { name: "pager", ...HOOK, template: { action: "{{ 'trigger' if status == 'firing' else 'resolve' }}" } },
  { name: "program", ...HOOK, noticeEnds: "keyed" },
  { name: "plain", ...HOOK },
  { name: "topic", type: "mqtt" },
  { name: "chat", type: "discord", url: HOOK.url },
];

/** Each list of steps is an automation, which `run` starts by its position from 1. */
async function rig(
  lists: readonly (readonly object[])[],
  nodes = 1,
  receivers: readonly object[] = RECEIVERS,
) {
  const automations = lists.map((steps, at) => ({
    name: `a${at + 1}`,
    device: "lock",
    when: `user == ${at + 1}`,
    steps,
  }));
  const site = await new AutomatedSite({ automations, "alerts.receivers": receivers }, nodes).open();
  const lock = site.board("lock");
  lock.reported.user = 0;
  await site.pass(15);
  return {
    site,
    run: async (...numbers: number[]) => {
      for (const user of numbers.flatMap((one) => [one, 0])) {
        report(lock, { user });
        await site.pass(1);
      }
    },
    sent: (name: string) =>
      site.notifications
        .filter(({ receiver, alert }) => receiver === name && alert.code.startsWith("AUTOMATION"))
        .map(({ status, alert }) => `${status} ${alert.summary}`),
  };
}

test("a receiver with onlyNamed gets neither other notices, nor alerts, nor a test", async () => {
  const steps = [
    { notify: "For all" },
    { notify: "Open", receiver: "gate" },
    { device: "nobody", command: "x" },
  ];
  const { site, run, sent } = await rig([steps], 1, [
    ...RECEIVERS,
    { name: "gate", ...HOOK, onlyNamed: true, noticeEnds: "none" },
  ]);
  await run(1);
  await site.pass(400);
  await site.settle(site.gateway.testReceivers());
  expect(sent("chat").slice(0, 2)).toEqual([
    "firing For all",
    expect.stringContaining("In the automation a1"),
  ]);
  expect(
    site.notifications.filter(({ receiver }) => receiver === "gate").map(({ alert }) => alert.summary),
  ).toEqual(["Open"]);
});

test("whatever may be a pager gets the end of each notice without a key, and a chat gets none", async () => {
  const { site, run, sent } = await rig([[{ notify: "Open" }]]);
  await run(1, 1);
  await site.pass(330);
  for (const name of ["pager", "plain", "topic"])
    expect(sent(name)).toEqual(["firing Open", "resolved Open", "firing Open", "resolved Open"]);
  for (const name of ["program", "chat"]) expect(sent(name)).toEqual(["firing Open", "firing Open"]);
});

test.each(byTier({ short: [1], hunt: [1, 3] }))(
  "other automations replace and withdraw a notice after power cuts of %i nodes",
  async (nodes) => {
    const lists = [[{ notify: "A", key: "door" }], [{ notify: "B", key: "door" }], [{ withdraw: "door" }]];
    const { site, run, sent } = await rig(lists, nodes);
    const cutAll = async (): Promise<void> => {
      for (const node of site.nodes) {
        site.cutPower(30, node);
        await site.pass(120);
      }
      await site.pass(330);
    };
    await run(1);
    await cutAll();
    expect(site.openAlerts()).toEqual(["AUTOMATION_NOTICE A"]);
    await run(2);
    await cutAll();
    expect(site.openAlerts()).toEqual(["AUTOMATION_NOTICE B"]);
    await run(3);
    expect(site.openAlerts()).toEqual([]);
    await cutAll();
    expect(["pager", "program", "chat"].map(sent)).toEqual([
      ["firing A", "resolved A", "firing B", "resolved B"],
      ["firing A", "firing B", "resolved B"],
      ["firing A", "firing B"],
    ]);
  },
);

test("a withdrawal is not lost, whenever the power fails during its run", async () => {
  for (let afterMs = 0; afterMs < 160; afterMs += byTier({ short: 24, hunt: 8 })) {
    const lists = [[{ notify: "A", key: "k" }], [{ publish: "go" }, { withdraw: "k" }]];
    const { site, run, sent } = await rig(lists);
    await run(1);
    const { clock } = site.world;
    site.onPublished = (topic) => void (topic === "go" && clock.alarm(afterMs + 10, () => site.cutPower(5)));
    await run(2);
    await site.pass(60);
    expect([afterMs, site.openAlerts(), sent("program").at(-1)]).toEqual([afterMs, [], "resolved A"]);
  }
});

test("a notice that is withdrawn at once is still sent, and one that follows a withdrawal stands", async () => {
  const [a, b, withdraw] = [{ notify: "A", key: "k" }, { notify: "B", key: "k" }, { withdraw: "k" }];
  const { site, run, sent } = await rig([
    [a, withdraw],
    [a, withdraw, b],
  ]);
  await run(1);
  await site.pass(11);
  expect(sent("program")).toEqual(["firing A", "resolved A"]);
  await run(2);
  await site.pass(400);
  expect(site.openAlerts()).toEqual(["AUTOMATION_NOTICE B"]);
});

test("a receiver that does not get the replacement gets the end", async () => {
  const lists = [[{ notify: "A", key: "k", severity: "error" }], [{ notify: "B", key: "k" }]];
  const { run, sent } = await rig(lists, 1, [{ name: "owner", type: "mqtt", severity: "error" }]);
  await run(1, 2);
  expect(sent("owner")).toEqual(["firing A", "resolved A"]);
});

test("a notice outlasts a pause, and ends when it is acknowledged or its automation is removed", async () => {
  const { site, run } = await rig([[{ notify: "A", key: "a" }], [{ notify: "B", key: "b" }]]);
  await run(1, 2);
  await site.settle(site.gateway.acknowledge("notice a", { by: "ann" }));
  await site.settle(site.request("automation/pause", { name: "a2", isPaused: true }));
  await site.pass(400);
  expect(site.openAlerts()).toEqual(["AUTOMATION_NOTICE B"]);
  site.file.automations = [];
  site.cutPower(5);
  await site.pass(60);
  expect(site.openAlerts()).toEqual([]);
});

test("standing notices make space for new ones", () => {
  const alerts: StateRecord["alerts"] = {};
  for (let count = 0; count < 500; count += 1) {
    const notice = { summary: "The door is open.", severity: "info", notice: { key: `${count}` } } as const;
    expect(addNotice(alerts, 1, notice, 1.8e12)).toBe(true);
    for (const [id, { isOver }] of Object.entries(alerts)) if (isOver) delete alerts[id];
  }
  expect(Object.keys(alerts).length).toBeGreaterThan(100);
  expect(Object.values(alerts).at(-1)?.notice).toEqual({ key: "499" });
});

test.each([
  ["https://cam.example/{{ x }}", "a/../b?c d", "https://cam.example/a%2F..%2Fb%3Fc%20d"],
  ["{{ x }}", "http://cam.example/a b.jpg", "http://cam.example/a%20b.jpg"],
  ["{{ x }}", "javascript:alert(1)", undefined],
  ["https://cam.example/{{ x }}", undefined, undefined],
  ["https://cam.example/{{ x }}", "a".repeat(500), undefined],
])("the link %s is a web address or is left out (case %#)", (link, value, expected) => {
  expect(noticeOf({ notify: "a", link }, () => value).notice?.link).toBe(expected);
});

const DOORS =
  "{ a: { tags: [door], states: { open: false } }, b: { tags: [door], states: { open: false } } }";

test("a scenario expects standing notices, which each device and each receiver has apart", async () => {
  const site = `
alerts: { receivers: [{ name: ann, type: mqtt }, { name: bob, type: mqtt }] }
automations:
  - name: door
    tag: door
    change: open
    steps:
      - { if: open, notify: "{{ label() }}", key: "door {{ trigger.device }}", receiver: ann }
      - { if: open, notify: Look, key: "door {{ trigger.device }}", receiver: bob, title: "At {{ label() }}",
          link: "http://x.example/{{ label() }}", picture: "http://x.example/p" }
      - { else: true, withdraw: "door {{ trigger.device }}" }`;
  const look = "Look (title At b) (link http://x.example/b) (picture http://x.example/p) (to bob)";
  const played = await playScenario(site, DOORS, [
    "report: { a: { open: true }, b: { open: true } }",
    "delay: 1h",
    "report: { a: { open: false } }",
    `expect-standing: [b (to ann), "${look}"]`,
    "report: { b: { open: false } }",
    "expect-standing: none",
    "expect-alert: none",
  ]);
  expect(played).toEqual({ failure: undefined, warnings: [] });
});

test.each([
  ["{ notify: a, key: door }, { withdraw: dor }", "no notice has the key dor; did you mean door?"],
  ['{ notify: a, key: "door {{ open }}" }, { withdraw: "gate {{ open }}" }', "no notice has the key gate"],
  ['{ notify: a, title: "{{ opn }}" }', "opn"],
  ["{ notify: a, link: /doors }", "must begin with https://"],
  ["{ publish: a, key: b }", "needs notify or startPeriod or endPeriod beside it"],
])("the mistake in %s is named", async (steps, message) => {
  const site = `automations: [{ name: x, device: a, when: open, steps: [${steps}] }]`;
  const { failure, warnings } = await playScenario(site, DOORS, ["delay: 1s"]);
  expect(failure ?? warnings.join()).toContain(message);
});
