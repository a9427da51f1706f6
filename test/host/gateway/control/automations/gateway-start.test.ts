// @module-tag slow
/** The trigger `gateway: starts`, on a simulated gateway or site. */
import { expect, test } from "vitest";
import type { Automation } from "../../../../../host/model/service/automations.ts";
import { AutomatedSite } from "../../../../support/automations/site.ts";

const HELLO: Automation = { name: "a", gateway: "starts", steps: [{ publish: "hello" }] };
const runsOf = ({ audit }: AutomatedSite): number =>
  audit.filter(({ action }) => action === "automation start").length;

test("a start gives one run, and an edit, a pause or a step of the clock gives none", async () => {
  const site = await new AutomatedSite({ automations: [HELLO] }).open();
  expect(runsOf(site)).toBe(1);
  await site.configure({ automations: [{ ...HELLO, lateSeconds: 60 }] });
  for (const isPaused of [true, false])
    await site.settle(site.request("automation/pause", { name: "a", isPaused }));
  site.stepClocks(7_200_000);
  await site.pass(30);
  expect(runsOf(site)).toBe(1);
  site.cutPower(1);
  await site.pass(30);
  expect(runsOf(site)).toBe(2);
});

test("adding a site's first automation is no start", async () => {
  const site = await new AutomatedSite({}).open();
  await site.configure({ automations: [HELLO] });
  await site.pass(30);
  expect(runsOf(site)).toBe(0);
  site.cutPower(1);
  await site.pass(30);
  expect(runsOf(site)).toBe(1);
});

test("a failover gives one run", async () => {
  const site = await new AutomatedSite({ automations: [HELLO] }, 3).open();
  expect(runsOf(site)).toBe(1);
  site.cutPower(600);
  await site.pass(60);
  expect(runsOf(site)).toBe(2);
});
