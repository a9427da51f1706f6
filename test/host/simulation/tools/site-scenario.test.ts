/** Alerts that doubt the settings do not fail a scenario that was written before they existed. */
import { expect, test } from "vitest";
import { playScenario } from "../../../support/automations/scenario.ts";

const CASES = [
  [
    "RULE_MISMATCH",
    "alerts: { rules: [{ name: r, device: a, when: t > 5 kW }] }",
    "metrics: { t: 1 }, units: { t: Cel }",
  ],
  ["HAZARD_UNREADABLE", "site: home", "states: { water_leak: fault }"],
] as const;

test.each(CASES)("%s is only a warning, unless the scenario names it", async (code, site, values) => {
  const play = (...steps: string[]) => playScenario(site, `{ a: { ${values} } }`, ["delay: 1m", ...steps]);
  const { failure, warnings } = await play("expect-alert: none", "expect-alert: none");
  expect(failure).toBeUndefined();
  expect(warnings.filter((one) => one.includes(code))).toEqual([expect.stringContaining("a.test.yaml:5: ")]);
  expect((await play(`expect-alert: ${code}`, "expect-alert: none")).failure).toContain("a.test.yaml:6: ");
  expect((await play(`expect-no-alert: ${code}`)).failure).toContain(
    `expected no alert ${code}, but saw ${code}`,
  );
  expect((await play("expect-no-alert: SMOKE")).failure).toBeUndefined();
});

test("any other alert still fails a scenario that expects none", async () => {
  const steps = ["delay: 1m", "expect-alert: none"];
  const { failure } = await playScenario("site: home", "{ a: { states: { water_leak: true } } }", steps);
  expect(failure).toContain("WATER_LEAK");
});
