/** Before an upgrade, `tardi doctor` lists the steps whose behaviour changes. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { findChangedSteps } from "../../../host/server/doctor/changed-steps.ts";

test.each([
  ["set: { lock: false }", "set: { lock: true }", /"set lock to true on a" counts as always, unless/],
  ["set: { target: 25 }", "set: { target: 20 }", /counts as always if it restores the former value/],
  ["set: { mode: stop }", "set: { mode: heat }", /mode does not return to heat/],
  ["set: { a: false }, always: true", "set: { b: true }", /"set b to true on a" is skipped/],
  ["set: { lock: true }", "set: { lock: false }", /^$/],
  ["set: { power: true }", "set: { power: false }, always: true", /^$/],
  ["set: { power: true }", "set: { power: false }, always: false", /^$/],
])("the doctor's information about %s, a wait, and %s", (first, last, expected) => {
  const steps = `[{ ${first} }, { waitSeconds: 60 }, { ${last} }]`;
  const config = loadConfig(`automations: [{ name: a, device: a, event: go, steps: ${steps} }]`, "t.yaml");
  const found = findChangedSteps(config);
  expect(found.map(({ detail }) => detail).join()).toMatch(expected);
  expect(found.filter(({ state }) => state !== "ok")).toEqual([]);
});
