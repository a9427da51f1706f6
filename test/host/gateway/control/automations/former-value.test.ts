// @module-tag slow
/** An automation can ask how long the former value of a change had lasted. */
import { expect, test } from "vitest";
import { playScenario } from "../../../../support/automations/scenario.ts";

const DEVICES =
  "{ door: { states: { open: false, power: true }, metrics: { power: 1 } }, gate: { states: { open: false } } }";
const siteOf = (keys: string): string => `automations:\n  - { name: a, device: door, ${keys} }`;
const door = (isOpen: boolean): string => `report: { door: { open: ${isOpen} } }`;

test("trigger.seconds is the length of the former value, also across restarts and forSeconds", async () => {
  const keys = "change: open, to: false, forSeconds: 2m, onlyIf: trigger.seconds > 5m";
  const played = await playScenario(
    siteOf(`${keys}, steps: [{ notify: "{{ round(trigger.seconds / 60) }} min" }]`),
    DEVICES,
    [
      ...[door(true), "delay: 4m", door(false), "delay: 1h", "expect-notices: none"],
      ...[door(true), "delay: 4m", "power-cut: 2m", "delay: 4m", door(false), "power-cut: 10s", "delay: 3m"],
      "expect-notices: 10 min",
    ],
  );
  expect(played).toEqual({ failure: undefined, warnings: [] });
});

test("trigger.seconds is the length of an outage when a device comes back", async () => {
  const site = siteOf('goes: online, steps: [{ notify: "{{ round(trigger.seconds / 60) }} min" }]');
  const steps = ["offline: door", "delay: 20m", "online: door", "expect-notices: 20 min"];
  expect(await playScenario(site, DEVICES, steps)).toEqual({ failure: undefined, warnings: [] });
});

const ASK = '{ notify: "{{ since(open) }}" }';
test.each([
  [true, "change: open, onlyIf: since(open) > 5m, steps: [{ notify: a }]"],
  [true, `change: open, steps: [${ASK}]`],
  [
    true,
    `triggers: [{ device: [door, gate], change: open }], steps: [{ notify: "{{ since(device(trigger.device).open) }}" }]`,
  ],
  [false, `change: open, forSeconds: 1m, steps: [${ASK}]`],
  [false, `change: open, steps: [{ waitSeconds: 5 }, ${ASK}]`],
  [false, `triggers: [{ device: gate, change: open }], steps: [${ASK}]`],
  [false, `triggers: [{ change: open }, { everyMinutes: 5 }], steps: [${ASK}]`],
  [false, "change: power, onlyIf: since(power) > 5m, steps: [{ notify: a }]"],
])("the check finds a since() that is always 0 (%s): %s", async (isFound, keys) => {
  const { failure, warnings } = await playScenario(siteOf(keys), DEVICES, ["delay: 1s"]);
  const warning = expect.stringMatching(/site.yaml:2: .* is always about 0 .* write trigger.seconds/);
  expect([failure, warnings]).toEqual([undefined, isFound ? [warning] : []]);
});
