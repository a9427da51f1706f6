/** Before an upgrade, `tardi doctor` lists the entries whose behaviour changes. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { findChangedSteps } from "../../../host/server/doctor/changed-steps.ts";
import { findLostSensorEffects } from "../../../host/server/doctor/lost-sensors.ts";

const VARIABLES = "variables: [{ name: cooling, initial: false }]\n";

test.each([
  ["set: { lock: false }", "set: { lock: true }", /"set lock to true on a" counts as always, unless/],
  ["set: { target: 25 }", "set: { target: 20 }", /counts as always if it restores the former value/],
  ["set: { mode: stop }", "set: { mode: heat }", /mode does not return to heat/],
  ["set: { a: false }, always: true", "set: { b: true }", /"set b to true on a" is skipped/],
  ["set: { a: false }", "set: { site.cooling: true }", /waits for the earlier off/],
  ["set: { lock: true }", "set: { lock: false }", /^$/],
  ["set: { power: true }", "set: { power: false }, always: true", /^$/],
  ["set: { power: true }", "set: { power: false }, always: false", /^$/],
])("the doctor's information about %s, a wait, and %s", (first, last, expected) => {
  const steps = `[{ ${first} }, { waitSeconds: 60 }, { ${last} }]`;
  const config = loadConfig(
    `${VARIABLES}automations: [{ name: a, device: a, event: go, steps: ${steps} }]`,
    "t.yaml",
  );
  const found = findChangedSteps(config);
  expect(found.map(({ detail }) => detail).join()).toMatch(expected);
  expect(found.filter(({ state }) => state !== "ok")).toEqual([]);
});

test.each([
  ["outputs", "while: temperature > -18", /sets power to false while.*write ifUnknown: true/],
  ["outputs", "while: temperature > -18, ifUnknown: true", /^$/],
  ["outputs", `while: 'site.cooling and time() > "06:00"'`, /^$/],
  ["interlocks", `while: 'device("floor").wet'`, /holds power at false while.*ifUnknown: release/],
  ["interlocks", "while: wet, ifUnknown: engage", /^$/],
])("the doctor's information about %s with %s", (list, keys, expected) => {
  const config = loadConfig(`${VARIABLES}${list}: [{ name: a, device: a, state: power, ${keys} }]`, "t.yaml");
  const lines = findLostSensorEffects(config).map(({ detail, advice }) => `${detail} ${advice}`);
  expect(lines.join()).toMatch(expected);
});

test("the doctor names a scheduled off that now runs late", () => {
  const off = '{ name: a, at: ["22:00"], steps: [{ device: a, set: { power: false } }] }';
  expect(findChangedSteps(loadConfig(`automations: [${off}]`, "t.yaml"))).toMatchObject([
    { detail: expect.stringContaining("however late") },
  ]);
});
