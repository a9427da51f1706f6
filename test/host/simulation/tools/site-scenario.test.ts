/** The steps of a scenario that expect alerts. */
import { expect, test } from "vitest";
import { playScenario } from "../../../support/automations/scenario.ts";

const CASES = [
  [
    "RULE_MISMATCH",
    "alerts: { rules: [{ name: r, device: a, when: t > 5 kW }] }",
    "metrics: { t: 1 }, units: { t: Cel }",
  ],
  ["HAZARD_UNREADABLE", "site: home", "states: { water_leak: fault }"],
  ["WATER_LEAK", "site: home", "states: { water_leak: true }"],
] as const;

test.each(CASES)("%s fails a scenario that expects no alert", async (code, site, values) => {
  const play = (...steps: string[]) => playScenario(site, `{ a: { ${values} } }`, ["delay: 1m", ...steps]);
  expect((await play(`expect-alert: ${code}`, "expect-alert: none")).failure).toContain("a.test.yaml:6: ");
  expect((await play(`expect-no-alert: ${code}`)).failure).toContain(
    `expected no alert ${code}, but saw ${code}`,
  );
  expect((await play("expect-no-alert: SMOKE")).failure).toBeUndefined();
});

test("a state has the class that a rule for its family gives it", async () => {
  const fields = "[{ path: wet, state: wet, class: moisture }]";
  const site = `plain: { rules: [{ family: floor, topic: "floor/{device}", fields: ${fields} }] }`;
  const steps = ["delay: 1m", "expect-alert: none", "report: { floor-a: { wet: true } }"];
  const devices = "{ floor-a: { states: { wet: false } } }";
  expect((await playScenario(site, devices, [...steps, "expect-alert: WATER_LEAK"])).failure).toBeUndefined();
});
