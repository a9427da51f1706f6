// @module-tag slow
/** A step `stop` cancels another automation's runs as safely as a pause does. */
import { expect, test } from "vitest";
import { playScenario } from "../../../../support/automations/scenario.ts";

const LAMP = "{ tags: [room], states: { lamp: false } }";
const DEVICES = `{ a: ${LAMP}, b: ${LAMP}, remote: { states: { x: 0 } } }`;
const PASSED = { failure: undefined, warnings: [] };
const event = (device: string, name: string): string => `event: { device: ${device}, name: ${name} }`;
const GO = event("a", "go");
const HALT = event("a", "halt");
const ON = "{ set: { lamp: true } }";
const SAFE = `${ON}, { waitSeconds: 10m }, { notify: Done }, { set: { lamp: false }, always: true }`;

function siteOf(run: string, halt: string, [runKeys, haltKeys] = ["device: a", "device: a"]): string {
  return `automations:
  - { name: run, ${runKeys}, event: go, whileRunning: queue, steps: [${run}] }
  - { name: halt, ${haltKeys}, event: halt, steps: [${halt}] }`;
}

test("a stopped run takes its steps with always before the next step, and loses its queue", async () => {
  const played = await playScenario(siteOf(SAFE, "{ stop: run }, { publish: t }"), DEVICES, [
    ...[GO, GO, "power-cut: 10s", "delay: 1m", "expect-running: run", HALT],
    "expect-actions: [a set lamp=true, a set lamp=false, publish t]",
    ...["power-cut: 10s", "delay: 1h", "expect-actions: none", "expect-notices: none"],
    ...["expect-running: none", "expect-alert: none", GO, "expect-running: run"],
  ]);
  expect(played).toEqual(PASSED);
});

test("the step after a stop waits for steps with always that take a moment", async () => {
  const run = SAFE.replace("{ notify: Done }", "{ waitSeconds: 2, always: true }");
  const played = await playScenario(siteOf(run, `{ stop: run }, ${ON}`), DEVICES, [
    ...[GO, HALT, "delay: 1m"],
    "expect-actions: [a set lamp=true, a set lamp=false, a set lamp=true]",
  ]);
  expect(played).toEqual(PASSED);
});

test("a stop raises no alert, and sets back at once", async () => {
  const run = `${ON}, { waitSeconds: 10m }, { withdraw: k }, { set: { lamp: false } }, { notify: Done, key: k }`;
  const { failure } = await playScenario(siteOf(run, "{ stop: run }"), DEVICES, [
    ...[GO, HALT, "expect-running: none", "expect-alert: none"],
    ...["expect-actions: [a set lamp=true, a set lamp=false]", "delay: 11m", "expect-notices: none"],
  ]);
  expect(failure).toBeUndefined();
});

test("a stop leaves the output on if the last step has always: false", async () => {
  const run = `${ON}, { waitSeconds: 10m }, { set: { lamp: false }, always: false }`;
  const steps = [GO, HALT, "delay: 1h", 'expect: device("a").lamp', "expect-alert: none"];
  expect((await playScenario(siteOf(run, "{ stop: run }"), DEVICES, steps)).failure).toBeUndefined();
});

test("a stopped run withdraws its notice with always", async () => {
  const run = "{ notify: Busy, key: k }, { waitSeconds: 10m }, { withdraw: k, always: true }";
  const steps = [GO, "expect-standing: Busy", HALT, "expect-standing: none"];
  expect(await playScenario(siteOf(run, "{ stop: run }"), DEVICES, steps)).toEqual(PASSED);
});

test("an offline device of the stopped run holds up the next step only briefly", async () => {
  const site = siteOf(SAFE, "{ stop: run }, { notify: Stopped }", ["device: a", "device: remote"]);
  const played = await playScenario(site, DEVICES, [
    ...[GO, "offline: a", event("remote", "halt"), "delay: 4s", "expect-notices: Stopped"],
    ...["online: a", "delay: 1m", "expect-actions: [a set lamp=true, a set lamp=false]"],
  ]);
  expect(played).toEqual(PASSED);
});

test.each([
  ["tag: room", "{ stop: run }", "a", "[a set lamp=false]"],
  ["device: remote", "{ stop: run }", "remote", "[a set lamp=false, b set lamp=false]"],
  ["device: remote", "{ stop: run, device: b }", "remote", "[b set lamp=false]"],
])(
  "an automation with %s and %s stops the runs of the right devices",
  async (keys, step, sender, actions) => {
    const played = await playScenario(siteOf(SAFE, step, ["tag: room", keys]), DEVICES, [
      ...[GO, event("b", "go"), "expect-actions: [a set lamp=true, b set lamp=true]"],
      ...[event(sender, "halt"), `expect-actions: ${actions}`],
    ]);
    expect(played).toEqual(PASSED);
  },
);

test("an automation stops itself, and two stop each other", async () => {
  const own = siteOf(`${ON}, { stop: run }, { notify: Lost }, { publish: t, always: true }`, "{ notify: a }");
  const ended = ["expect-running: none", "expect-alert: none"];
  const steps = [GO, "expect-actions: [a set lamp=true, publish t]", ...ended];
  expect(await playScenario(own, DEVICES, steps)).toEqual(PASSED);
  const both = siteOf(`${ON}, { stop: halt, always: true }`, `${ON}, { stop: run, always: true }`);
  expect(
    await playScenario(both.replace("event: halt", "event: go"), DEVICES, [GO, "delay: 5s", ...ended]),
  ).toEqual(PASSED);
});

test.each([
  ["{ stop: runs }", "there is no automation runs; did you mean run?"],
  ["{ stop: run, device: b }", "run does not run for each device"],
])("the mistake in %s is named", async (step, message) => {
  const { warnings } = await playScenario(siteOf(SAFE, step), DEVICES, ["delay: 1s"]);
  expect(warnings).toEqual([expect.stringContaining(message)]);
});

test("the guide's forms share steps, and switch an automation off", async () => {
  const site = `
variables: [{ name: calls, initial: 0 }, { name: enabled, initial: true }]
automations:
  - { name: shared, change: site.calls, onlyIf: site.enabled, steps: [{ publish: t }] }
  - { name: go, device: a, event: go, steps: [{ set: { site.calls: "{{ site.calls + 1 }}" } }] }
  - { name: halt, device: a, event: halt, steps: [{ set: { site.enabled: false } }, { stop: shared }] }`;
  const steps = [GO, GO, HALT, GO, "expect-actions: [publish t, publish t]"];
  expect(await playScenario(site, DEVICES, steps)).toEqual(PASSED);
});
