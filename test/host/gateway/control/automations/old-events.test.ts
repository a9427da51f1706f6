// @module-tag slow
/** A gateway cannot move the times that it stored before its last start, so an old event can look new. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../../support/automations/site.ts";

const RULES = [{ family: "s", topic: "s/{device}", fields: [{ path: "press", event: "press" }] }];
const WATER = { name: "water", device: "s-button", event: "press", steps: [{ publish: "out/water" }] };

test("an event from before an automation existed starts no run when the clock is set back to it", async () => {
  const site = await new AutomatedSite({ "plain.rules": RULES }).open();
  const button = site.addMqttDevice("button", { hasBattery: true });
  const runs: string[] = [];
  site.onPublished = (topic) => topic.startsWith("out/") && runs.push(topic);
  await site.pass(5);
  button.publish("s/button", { press: "old" });
  await site.pass(100);
  button.publish("s/button", { press: "old" });
  site.inject("crash", { at: site.node, for: "5s" });
  await site.pass(3000);
  await site.configure({ automations: [WATER] });
  await site.pass(510);
  site.stepClocks(-3_600_000);
  await site.pass(105);
  site.inject("crash", { at: site.node, for: "2s" });
  await site.pass(60);
  expect([runs, site.openAlerts().filter((one) => one.startsWith("AUTOMATION"))]).toEqual([[], []]);
});

test("an event that comes while the triggers rest after a step of the clock starts its run", async () => {
  const site = await new AutomatedSite({ "plain.rules": RULES, automations: [WATER] }).open();
  const button = site.addMqttDevice("button", { hasBattery: true });
  const runs: string[] = [];
  site.onPublished = (topic) => topic.startsWith("out/") && runs.push(topic);
  await site.pass(5);
  button.publish("s/button", { press: "first" });
  await site.pass(100);
  site.stepClocks(-3_600_000);
  button.publish("s/button", { press: "second" });
  await site.pass(60);
  expect(runs).toHaveLength(2);
});
