// @module-tag slow
/** Variables on a simulated gateway or site. */
import { expect, test } from "vitest";
import type { AlertParts } from "../../../../../host/gateway/control/alert-parts.ts";
import type { Slot, Triggered } from "../../../../../host/gateway/control/automations/triggers/trigger.ts";
import { ChangeTrigger } from "../../../../../host/gateway/control/automations/triggers/values.ts";
import { found } from "../../../../../host/simulation/tools/site/membership.ts";
import type { SimulatedNode } from "../../../../../host/simulation/tools/site/node.ts";
import { playScenario } from "../../../../support/automations/scenario.ts";
import { AutomatedSite, report } from "../../../../support/automations/site.ts";
import { byTier } from "../../../../support/tier.ts";

const TARGET = { name: "target", device: "tank", initial: 18, min: 0, max: 30, unit: "Cel" };
const COUNT = { name: "count", initial: 0 };

test("a variable outlasts reports, restarts and edits, has a history, and never reaches the device", async () => {
  const site = new AutomatedSite({ variables: [TARGET] });
  const tank = site.board("tank");
  await site.open();
  const set = (target: number | null) => site.request("shadow/set", { device: "tank", desired: { target } });
  const shown = () => site.gateway.device("tank")?.reported;
  tank.disconnect();
  expect(await set(21)).toMatchObject({ desired: { target: 21 }, reported: { target: 21 } });
  await expect(set(31)).rejects.toThrow("from 0 up to 30");
  await expect(
    site.request("output/override", { device: "tank", values: { target: 1 }, forSeconds: 9 }),
  ).rejects.toThrow("is a variable");
  site.cutPower(1);
  tank.connect();
  await site.pass(30);
  report(tank, { on: true });
  await site.pass(1);
  expect(shown()).toEqual({ on: true, target: 21 });
  await site.configure({ variables: [{ ...TARGET, initial: 5 }] });
  await site.pass(11);
  await set(null);
  expect(
    await site.request("automation/preview", {
      device: "tank",
      change: "target",
      onlyIf: "trigger.to < trigger.from",
    }),
  ).toMatchObject({ count: 1 });
  await site.configure({ variables: [] });
  await site.pass(11);
  expect([shown(), tank.reported, site.openAlerts()]).toEqual([{ on: true }, { on: true }, []]);
  const { changes } = site.gateway.stateHistory({
    device: "tank",
    state: "target",
    fromMs: 0,
    toMs: site.world.clock.wallMs(),
    limit: 9,
  });
  expect(changes.map(({ value }) => value)).toEqual([18, 21, 5, null]);
});

test("a device's own state hides a variable of its name, and an alert says so", async () => {
  const site = new AutomatedSite({ variables: [TARGET] });
  const tank = site.board("tank");
  await site.open();
  report(tank, { target: 3 });
  await site.pass(720);
  expect(site.gateway.device("tank")?.reported).toEqual({ target: 3 });
  expect(site.openAlerts().join()).toMatch(/variable.*target/);
});

test("a node that lacks the last change does not take the older value for a change back", async () => {
  const site = await new AutomatedSite({ variables: [COUNT] }).open();
  const parts = site.node.host?.serviceOf("alerts") as AlertParts;
  const { sources } = parts;
  const fired: unknown[] = [];
  const automation = { name: "a", change: "count", steps: [] };
  const runner: Triggered & { slots: readonly Slot[] } = {
    sources,
    device: "computed",
    automation,
    slots: [{ version: "1", memory: { armedMs: 0, markMs: sources.host.clock.wallMs(), value: 1 } }],
    triggers: [],
    isStartDue: false,
    problem: () => undefined,
    tell: (slots, _at, firing) => {
      runner.slots = slots;
      if (firing) fired.push(firing.details);
    },
  };
  // The trigger looks only when this test says so.
  sources.watchers.wake = () => undefined;
  const trigger = new ChangeTrigger(runner, automation, 0, 0);
  for (const count of [1, 2]) {
    trigger.look();
    await site.settle(site.request("shadow/set", { device: "computed", desired: { count } }));
  }
  trigger.look();
  expect(fired).toEqual([{ from: 1, to: 2, seconds: 2 }]);
});

test.each([
  ["passes over variables", [{ set: { target: 1 } }, { set: { target: 2, power: false } }], false, 1],
  [
    "leaves out an off that a later branch undoes",
    [{ set: { power: false } }, { waitSeconds: 9 }, { if: "not power", set: { power: true } }],
    true,
    3,
  ],
])("with a full disk or without a majority, a cut-off %s", async (_title, steps, isOn, nodes) => {
  const device = "tasmota-plug";
  const site = new AutomatedSite(
    {
      variables: [{ ...TARGET, device }],
      automations: [{ name: "a", tag: "pump", triggers: [{ device: "room", when: "wet" }], steps }],
    },
    nodes,
  );
  const room = site.board("room");
  room.reported.wet = false;
  const plug = site.addTasmotaPlug("plug", { startsOn: true });
  await site.open();
  await site.settle(site.gateway.note(device, { tags: ["pump"] }));
  await site.pass(11);
  if (nodes === 1) site.inject("full disk");
  for (const at of site.nodes.slice(1)) site.inject("power cut", { at });
  report(room, { other: 1 });
  await site.pass(90);
  report(room, { wet: true });
  await site.pass(3);
  expect(plug.isOn).toBe(isOn);
});

test.each([1, 3])("a counter counts each run once while one of %i nodes loses power", async (nodes) => {
  const steps = [{ set: { "site.count": "{{ site.count + 1 }}" } }];
  const automations = ["a", "b", "c", "d"].map((name) => ({
    name,
    device: "door",
    change: "visit",
    steps,
  }));
  const site = new AutomatedSite({ variables: [COUNT], automations }, nodes);
  const door = site.board("door");
  await site.open();
  const count = () => Number(site.gateway.device("computed")?.reported?.count);
  report(door, { visit: 0 });
  await site.pass(10);
  for (const visit of [1, 2, 3]) {
    report(door, { visit });
    for (let ms = 0; ms < 1000 && count() < 4 * (visit - 1) + visit; ms += 1) await site.world.pass(1);
    site.cutPower(20, visit === 2 ? site.ownerOf("computed") : site.node);
    await site.pass(90);
    expect(count()).toBe(4 * visit);
  }
});

test("a device that is out of service starts no run, and its followed output goes off", async () => {
  const site = new AutomatedSite({
    variables: [TARGET],
    automations: [{ name: "a", device: "tank", change: "target", steps: [{ notify: "x" }] }],
    outputs: [{ name: "heat", device: "tank", state: "on", while: "target > 1" }],
  });
  const tank = site.board("tank");
  tank.reported.on = false;
  await site.open();
  expect(tank.reported.on).toBe(true);
  await site.settle(site.gateway.note("tank", { isOutOfService: true }));
  await site.request("shadow/set", { device: "tank", desired: { target: 9 } });
  await site.pass(11);
  expect([tank.reported.on, site.openAlerts()]).toEqual([false, []]);
  expect(await site.request("automation/runs", { name: "a" })).toEqual({ runs: [] });
});

test.each([
  ["{ set: { site.away: true } }", "site.away"],
  ["{ device: b, set: { lamp: true } }, { set: { site.away: true } }", "not site.away"],
])("after an offline lamp's off and the steps %s, %s holds", async (steps, expected) => {
  const site = `variables: [{ name: away, initial: false }]
automations: [{ name: x, device: b, event: press, steps: [{ device: a, set: { lamp: false } }, ${steps}] }]`;
  const played = await playScenario(
    site,
    "{ a: { states: { lamp: true } }, b: { states: { lamp: false } } }",
    [
      ...["offline: a", "event: { device: b, name: press }", "delay: 3s", `expect: ${expected}`],
      ...["online: a", "delay: 1m", 'expect: site.away and not device("a").lamp'],
    ],
  );
  expect(played.failure).toBeUndefined();
});

test.each(byTier({ short: [1], hunt: [1, 3] }))(
  "a restore of %i nodes brings back the backup's variables, which count on",
  async (nodes) => {
    const steps = [{ set: { "site.count": "{{ site.count + 1 }}" } }];
    const automations = [{ name: "count", device: "tank", change: "target", steps }];
    const site = new AutomatedSite({ variables: [TARGET, COUNT], automations }, nodes);
    const tank = site.board("tank");
    await site.open();
    const set = async (target: number): Promise<void> => {
      await site.settle(site.request("shadow/set", { device: "tank", desired: { target } }));
      await site.pass(30);
    };
    const shown = () => [
      site.gateway.device("tank")?.reported?.target,
      site.gateway.device("computed")?.reported?.count,
    ];
    await site.pass(30);
    await set(21);
    const first = site.nodes[0] as SimulatedNode;
    const archive = await first.backUp();
    await set(25);
    expect(shown()).toEqual([25, 2]);
    for (const node of site.nodes) await node.wipe();
    await first.restore(archive);
    if (nodes > 1) await found(site, first);
    await site.open();
    await site.pass(60);
    expect(shown()).toEqual([21, 1]);
    await set(22);
    expect([shown(), tank.reported]).toEqual([[22, 2], {}]);
  },
);
