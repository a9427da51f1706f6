/** The gateway checks its rules again when a device describes itself, and when they change. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../support/automations/site.ts";

test("a device that does not suit a rule raises an alert, which ends when the rule is corrected", async () => {
  const rules = (when: string) => ({ "alerts.rules": [{ name: "high", device: "late", when }] });
  const site = new AutomatedSite(rules("power > 5 °C"), 1);
  await site.open();
  await site.pass(60);
  expect(site.openAlerts()).toEqual([]);
  site.board("late", { metrics: [{ name: "power", unit: "W" }] });
  await site.pass(60);
  expect(site.openAlerts()).toEqual(["RULE_MISMATCH The alert rule high may not mean what it says"]);
  await Promise.all([site.configure(rules("power > 5 kW")), site.pass(180)]);
  expect(site.openAlerts()).toEqual([]);
});
