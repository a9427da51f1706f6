// @module-tag slow
/** What automations do through pauses, restores and long waits. runs.test.ts shows that a run happens once. */
import { expect, test } from "vitest";
import { isLeftOut } from "../../../../../host/server/backup/backup.ts";
import { found } from "../../../../../host/simulation/tools/site/membership.ts";
import type { SimulatedNode } from "../../../../../host/simulation/tools/site/node.ts";
import { DOSE, OFF, ON, rig } from "../../../../support/automations/dose-rig.ts";
import { AutomatedSite, report } from "../../../../support/automations/site.ts";
import { byTier } from "../../../../support/tier.ts";

test.each(byTier({ short: [1], hunt: [1, 3] }))(
  "each of several pulses in one burst starts a run on %i nodes",
  async (nodes) => {
    const { site, sensor, seen } = await rig({ when: "wet || level > 5", whileRunning: "queue" }, nodes);
    for (const level of [1, 9, 1, 9, 1]) sensor.telemetry([level]);
    await site.pass(5);
    for (const wet of [true, false, true, false]) report(sensor, { wet });
    await site.pass(5);
    expect(seen.doses).toBe(4);
  },
);

test("a late step is skipped with an alert, and a step with always still runs", async () => {
  const { site, pump, seen, wet, runs, problems } = await rig({
    steps: [ON, { waitSeconds: 60 }, DOSE, OFF],
  });
  await wet(true);
  site.cutPower(1000);
  await site.pass(1030);
  expect([seen.doses, pump.reported.on]).toEqual([0, false]);
  expect(problems()).toContain("step 3 (send dose to pump) was skipped");
  expect((await runs())[0]?.steps.map(({ state }) => state)).toEqual(["done", "done", "skipped", "done"]);
  await wet(false, true);
  await site.pass(400);
  expect(site.openAlerts()).toEqual([expect.stringMatching(/^GATEWAY_ABSENT/)]);
});

test("a valve that does not answer does not keep the pump on, and closes when it returns", async () => {
  const { site, pump, sensor, wet, problems } = await rig({
    steps: [ON, { waitSeconds: 5 }, { set: { open: false }, always: true }, OFF],
  });
  await wet(true);
  sensor.disconnect();
  await site.pass(50);
  expect(pump.reported.on).toBe(false);
  expect(problems()).toContain("step 3");
  await site.pass(1000);
  sensor.connect();
  await site.pass(10);
  expect(sensor.reported.open).toBe(false);
});

test("an automation's name may have capitals, spaces and accents, like that of a rule", async () => {
  const name = "Kühler Tank 2";
  const { site, seen, wet } = await rig({ name, steps: [ON, DOSE, OFF] }, 3);
  await wet(true, false);
  await site.pass(10);
  expect((await site.settle(site.request("automation/runs", { name }))).runs).toMatchObject([
    { automation: name, outcome: "done" },
  ]);
  await site.settle(site.request("automation/pause", { name, isPaused: true }));
  await wet(true, false);
  expect(seen.doses).toBe(1);
});

test("a site that is restored without its runs switches nothing, and keeps its settings and pauses", async () => {
  const { site, automation, seen, wet } = await rig({}, 3);
  await site.configure({ automations: [automation, { ...automation, name: "b" }] });
  await site.settle(site.request("automation/pause", { name: "b", isPaused: true }));
  // Each node copies the pauses once a minute.
  await site.pass(70);
  await wet(true);
  const first = site.nodes[0] as SimulatedNode;
  const archive = await first.backUp();
  for (const node of site.nodes) await node.wipe();
  await first.restore(archive);
  await found(site, first);
  await site.open();
  await site.pass(60);
  expect(seen.doses).toBe(1);
  expect((await site.request("automations", {})).automations).toMatchObject([
    { isArmed: true },
    { isPaused: true },
  ]);
  expect(["automations", "paused-automations"].map(isLeftOut)).toEqual([true, false]);
});

test.each([
  { level: 1, doses: 2 },
  { level: 8, doses: 1 },
])(
  "a level of $level during a pause gives $doses runs in all, also across a restart",
  async ({ level, doses }) => {
    const { site, sensor, seen, problems } = await rig({ when: "level > 5" });
    const measure = (value: number, seconds: number) => {
      sensor.telemetry([value]);
      return site.pass(seconds);
    };
    const pause = (isPaused: boolean) =>
      site.settle(site.request("automation/pause", { name: "a", isPaused }));
    await measure(1, 5);
    await measure(9, 5);
    await pause(true);
    await measure(level, 5);
    for (let count = 0; count < 24; count += 1) await measure(9, 300);
    site.cutPower(1);
    await site.pass(60);
    await pause(false);
    await site.pass(60);
    expect(seen.doses).toBe(1);
    await measure(9, 5);
    expect([seen.doses, problems()]).toEqual([doses, ""]);
  },
);

test("an automation that triggers itself is stopped with an alert, and keeps 50 runs", async () => {
  const { site, sensor, seen, runs, problems } = await rig({ event: "press" });
  seen.onDose = () => sensor.event("press");
  seen.onDose();
  await site.pass(10);
  site.cutPower(1);
  await site.pass(20);
  expect([seen.doses, (await runs()).length, (await runs())[0]?.number]).toEqual([60, 50, 61]);
  expect(problems()).toContain("Look for a loop");
});

test("forSeconds outlasts a restart, and the preview agrees with the runs", async () => {
  const { site, seen, wet, runs } = await rig({ forSeconds: 600 });
  await wet(true, false, true);
  site.cutPower(100);
  await site.pass(597);
  expect(seen.doses).toBe(0);
  await site.pass(3);
  const preview = await site.request("automation/preview", {
    device: "sensor",
    when: "wet",
    forSeconds: 600,
  });
  expect(preview).toMatchObject({ count: seen.doses, newest: [{ sinceMs: (await runs())[0]?.startedMs }] });
});

test("a value that no device has is shown at once, and raises an alert", async () => {
  const { site } = await rig({ when: "wett" });
  expect((await site.request("automations", {})).automations[0]?.problem).toContain("did you mean wet?");
  await site.pass(700);
  expect(site.openAlerts()).toEqual(["RULE_IDLE The automation a cannot work"]);
  await site.configure({ automations: [] });
  await site.pass(70);
  expect(site.openAlerts()).toEqual([]);
});

test("a site without automations stores nothing for them", async () => {
  for (const nodes of [1, 3]) {
    const site = new AutomatedSite({}, nodes);
    await site.open();
    const store = site.stores.get(site.node);
    const stored = store ? await site.settle(store.range({ from: "", to: "~", limit: 10 })) : [];
    expect([stored, await site.node.storage.disk.list("automations")]).toEqual([[], []]);
  }
});
