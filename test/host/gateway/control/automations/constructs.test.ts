// @module-tag slow
/** Triggers, branches, computed durations and payloads, as users write and test them. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { loadConfig } from "../../../../../host/config/load.ts";
import { filledPayload } from "../../../../../host/gateway/control/automations/templates.ts";
import { timesAfter } from "../../../../../host/gateway/control/automations/triggers/schedule-times.ts";
import { runScenarioFiles } from "../../../../../host/simulation/tools/scenarios/scenario-files.ts";

const folder = mkdtempSync(join(tmpdir(), "tardigrade-constructs-"));
afterAll(() => rmSync(folder, { recursive: true }));
const SITE = `
timeZone: Europe/Berlin
location: { latitude: 52.52, longitude: 13.4 }
alerts: { receivers: [{ name: ann, type: mqtt }] }
variables:
  - { name: boost, initial: off }
  - { name: length, initial: 2, unit: min }
  - { name: wake, initial: 12:10 }
  - { name: batch, initial: "", device: hall }
  - { name: busy, initial: false, device: hall }
automations:
  - name: a
    device: hall
`;
const DEVICES = `
site: site.yaml
devices:
  hall: { states: { lamp: false, motion: false, mode: idle, note: "", site.x: 0 }, metrics: { lux: 5 }, commands: [stop] }
  door: { states: { open: false }, commands: [stop] }
steps:`;
const PRESS = "event: { device: hall, name: press }";
const ON = "expect-actions: hall set lamp=true";
const OFF = "expect-actions: hall set lamp=false";
const NONE = "expect-actions: none";
const hall = (values: string): string => `report: { hall: { ${values} } }`;

/** Plays a scenario against the automation that has these lines, and returns its failure. */
async function play(lines: readonly string[], steps: readonly string[]): Promise<string | undefined> {
  const file = join(folder, "a.test.yaml");
  const text = lines
    .map((line) => `    ${line}\n`)
    .join("")
    .replace("    - ", "    steps:\n    - ");
  writeFileSync(join(folder, "site.yaml"), SITE + text);
  writeFileSync(file, [DEVICES, ...steps].join("\n  - "));
  const [result] = await runScenarioFiles([file], { timeout: 1 });
  expect(result?.warnings?.join() ?? "").not.toContain("expected no alert");
  return result?.failure ? `${result.failure}\n${result.output}` : result?.error;
}

test.each([
  [
    "each of several triggers starts one run, also across a restart",
    [
      "triggers: [{ id: d, device: door, when: open }, { id: m, when: lux > 9 },",
      "  { id: e, event: long_press }]",
      '- { notify: "{{ trigger.id }} {{ trigger.device }}", receiver: ann }',
    ],
    [
      hall("lux: 20"),
      "report: { door: { open: true } }",
      "power-cut: 10s",
      "delay: 1m",
      "event: { device: hall, name: long-press }",
      "expect-notices: [m hall (to ann), d door (to ann), e hall (to ann)]",
    ],
  ],
  [
    "a change has its former value, also after a restart",
    [
      "change: lux",
      '- { publish: t, retain: true, payload: { was: "{{ trigger.from }}", is: ["{{ trigger.to }}"] } }',
    ],
    [
      NONE,
      hall("lux: 6"),
      "power-cut: 1m",
      hall("lux: 7"),
      "delay: 2m",
      `expect-actions: ['publish t {"was":5,"is":[6]}', 'publish t {"was":6,"is":[7]}']`,
      `expect-retained: { t: '{"was":6,"is":[7]}' }`,
    ],
  ],
  [
    "a change must fit from and to, and hold for its time",
    ["change: mode", "from: [wash, spin]", "to: idle", "forSeconds: site.length", "- set: { lamp: true }"],
    [
      hall("mode: dry"),
      hall("mode: idle"),
      "delay: 3m",
      hall("mode: wash"),
      hall("mode: idle"),
      "delay: 1m",
      hall("mode: spin"),
      hall("mode: idle"),
      "power-cut: 110s",
      "delay: 7s",
      NONE,
      "delay: 5s",
      ON,
    ],
  ],
  [
    "a device goes offline and comes back, but not because the gateway restarts",
    ["triggers: [{ goes: offline, forSeconds: 1m }, { goes: online }]", '- notify: "{{ trigger.to }}"'],
    [
      "power-cut: 2m",
      "delay: 2m",
      "offline: hall",
      "delay: 50s",
      "expect-notices: none",
      "delay: 20s",
      "online: hall",
      "expect-notices: [offline, online]",
    ],
  ],
  [
    "a schedule follows a variable and the sun",
    ["at: [site.wake - 5m, sunset - 3h]", '- notify: "{{ time() }}"'],
    [
      "delay: 10m",
      "set: { site.wake: 12:12 }",
      "power-cut: 10s",
      "delay: 1m",
      "set: { site: { wake: 12:30 } }",
      "delay: 35m",
      "expect-notices: [12:05, 12:25]",
      "delay: 18m",
      "expect-alert: none",
      "delay: 7m",
      "expect-alert: 13:0",
    ],
  ],
  [
    "a branch cannot change its own condition",
    [
      "event: press",
      "- { if: lamp, set: { lamp: false } }",
      "- { if: lamp, notify: dark }",
      "- { else: true, if: lux < 9, set: { lamp: true } }",
      "- { else: true, notify: bright }",
    ],
    [
      PRESS,
      ON,
      PRESS,
      OFF,
      "event: { device: hall, name: press, report: { lux: 50 } }",
      NONE,
      "expect-notices: [dark, bright]",
    ],
  ],
  [
    "an unknown condition takes no branch, and raises an alert",
    [
      "event: press",
      "maxAgeSeconds: 10",
      "- { if: lux < 9, notify: dark }",
      "- { else: true, notify: bright }",
      "- notify: end",
    ],
    ["delay: 30s", PRESS, "expect-notices: end", "expect-alert: step 1 (if lux < 9, notify) was skipped"],
  ],
  [
    "an end with the condition of its start runs, after a computed wait",
    [
      "event: press",
      "- { if: lux < 9, set: { lamp: true } }",
      "- waitSeconds: site.length",
      "- { if: lux < 9, set: { lamp: false } }",
    ],
    [
      PRESS,
      ON,
      hall("lux: 90"),
      "set: { site.length: 9 }",
      "delay: 115s",
      NONE,
      "delay: 3s",
      OFF,
      PRESS,
      "delay: 10m",
      NONE,
    ],
  ],
  [
    "an end whose own condition is false leaves the output on, unless the gateway has missed it",
    [
      "event: press",
      "- set: { lamp: true }",
      "- waitSeconds: site.length",
      "- { if: not motion, set: { lamp: false } }",
    ],
    [
      PRESS,
      "power-cut: 20m",
      "delay: 30s",
      'expect: not device("hall").lamp',
      hall("motion: true"),
      PRESS,
      "delay: 5m",
      'expect: device("hall").lamp',
    ],
  ],
  [
    "nothing is switched on for an unknown time",
    [
      "event: press",
      "maxAgeSeconds: 10",
      "- set: { lamp: true }",
      '- waitSeconds: "{{ lux * 2 }}"',
      "- set: { lamp: false }",
    ],
    ["delay: 30s", PRESS, NONE, "expect-alert: AUTOMATION_FAILED"],
  ],
  [
    "a restart into another branch still makes the old one safe",
    [
      "change: motion",
      "whileRunning: restart",
      "- { if: trigger.to, waitSeconds: 60 }",
      "- { if: trigger.to, command: stop, always: true }",
    ],
    [hall("motion: true"), NONE, hall("motion: false"), "expect-actions: hall stop"],
  ],
  [
    "the next step sees a variable, which goes off however late that is",
    [
      "event: press",
      "- set: { batch: B7, lamp: true }",
      "- set: { site.boost: on }",
      '- notify: "{{ batch }} {{ site.boost }}"',
      "- waitSeconds: 1m",
      "- set: { site.boost: off }",
    ],
    [
      'set: { hall: { batch: "" } }',
      PRESS,
      ON,
      "expect-notices: B7 true",
      "power-cut: 20m",
      "delay: 10s",
      "expect: not site.boost",
    ],
  ],
  [
    "a motion light stays on in a busy hall",
    [
      "event: press",
      "whileRunning: restart",
      "- set: { lamp: true }",
      "- waitSeconds: 5",
      "- set: { lamp: false }",
    ],
    [...new Array<string>(70).fill(PRESS), 'expect: device("hall").lamp', "expect-alert: none"],
  ],
  [
    "new motion keeps a light on that the old run was waiting to switch off",
    [
      "change: motion",
      "whileRunning: restart",
      "- { if: trigger.to, set: { lamp: true } }",
      "- { else: true, waitSeconds: 60 }",
      "- { else: true, set: { lamp: false }, always: true }",
    ],
    [
      hall("motion: true"),
      hall("motion: false"),
      hall("motion: true"),
      "delay: 2m",
      'expect: device("hall").lamp',
    ],
  ],
  [
    "an off that shares a branch with its wait outlasts an outage",
    [
      "event: press",
      "- set: { lamp: true }",
      "- { if: lux < 9, waitSeconds: 60 }",
      "- { if: lux < 9, set: { lamp: false } }",
    ],
    [PRESS, "delay: 55s", ON, "power-cut: 20m", "delay: 30s", 'expect: not device("hall").lamp'],
  ],
  [
    "a command with always undoes a step of the same condition",
    [
      "event: press",
      "- { if: lux < 9, publish: t, payload: go }",
      "- waitSeconds: 5",
      "- { if: lux < 9, command: stop, always: true }",
    ],
    [PRESS, hall("lux: 90"), "delay: 9s", "expect-actions: [publish t go, hall stop]"],
  ],
  [
    "the else of another expression is another branch",
    [
      "event: press",
      "- { if: lux > 9, notify: bright }",
      "- { else: true, set: { lamp: true } }",
      "- waitSeconds: 5",
      "- { if: motion, notify: busy }",
      "- { else: true, set: { lamp: false } }",
    ],
    [PRESS, hall("motion: true"), "delay: 20s", 'expect: device("hall").lamp'],
  ],
  [
    "the triggers of an outage run in the order of their times",
    [
      'triggers: [{ id: stop, at: ["12:03"] }, { id: go, at: ["12:02"] }]',
      '- notify: "{{ trigger.id }}"',
      '- { if: trigger.id == "go", set: { lamp: true } }',
      "- { else: true, set: { lamp: false } }",
    ],
    [
      "power-cut: 4m",
      "delay: 20s",
      "power-cut: 5s",
      "delay: 20s",
      "expect-actions: [hall set lamp=true, hall set lamp=false]",
    ],
  ],
  [
    "a variable that goes off together with a state does so after an outage",
    [
      "event: press",
      "- set: { busy: true, lamp: true }",
      "- waitSeconds: 60",
      "- set: { busy: false, lamp: false }",
    ],
    [PRESS, ON, "power-cut: 20m", "delay: 30s", 'expect: not device("hall").busy'],
  ],
  [
    "a list of devices is one trigger or step each, and a run reads the device of its trigger",
    [
      "triggers: [{ device: [hall, door], event: press }]",
      "onlyIf: known(device(trigger.device).open)",
      '- notify: "{{ device(trigger.device).open }}"',
      "- { device: [door, hall], command: stop, args: { in: 5 } }",
    ],
    [
      "delay: 20m",
      PRESS,
      NONE,
      "expect-alert: none",
      "event: { device: door, name: press }",
      "expect-notices: ['false']",
      "expect-actions: [door stop in=5, hall stop in=5]",
    ],
  ],
  [
    "a timeout with stop switches back off, and raises no alert",
    [
      "event: press",
      "- set: { lamp: true }",
      "- { waitUntil: motion, timeoutSeconds: 10, onTimeout: stop }",
      "- command: stop",
      "- set: { lamp: false }",
      "- { publish: t, always: true }",
    ],
    [PRESS, ON, "delay: 15s", "expect-actions: [hall set lamp=false, publish t]", "expect-alert: none"],
  ],
  [
    "a timeout with stop switches nothing on",
    [
      "event: press",
      "- set: { lamp: false }",
      "- { waitUntil: motion, timeoutSeconds: 10, onTimeout: stop }",
      "- set: { lamp: true }",
    ],
    [hall("lamp: true"), PRESS, OFF, "delay: 1m", NONE],
  ],
  [
    "an awaited condition must hold without a break",
    [
      "event: press",
      "cooldownSeconds: 5m",
      "- { waitUntil: not motion, forSeconds: 1m, timeoutSeconds: 1h }",
      "- set: { lamp: true }",
    ],
    [PRESS, "delay: 50s", hall("motion: true"), hall("motion: false"), "delay: 55s", NONE, "delay: 6s", ON],
  ],
  [
    "queued triggers keep their order through long waits and a restart",
    [
      "change: lux",
      "whileRunning: queue",
      '- { publish: t, payload: "{{ trigger.to }}" }',
      "- waitSeconds: 10m",
    ],
    [
      hall("lux: 1"),
      hall("lux: 2"),
      hall("lux: 3"),
      "delay: 8m",
      "power-cut: 1m",
      "delay: 12m",
      "expect-actions: [publish t 1, publish t 2, publish t 3]",
      "expect-alert: none",
    ],
  ],
  [
    "a state named site.x is set if no such variable is declared",
    ["event: press", "- set: { site.x: 1 }", "- set: { site.x: 2, lamp: true }"],
    [PRESS, "expect-actions: [hall set site.x=1, hall set site.x=2, hall set lamp=true]"],
  ],
])("%s", async (_title, lines, steps) => {
  expect(await play(lines, steps)).toBeUndefined();
});

test.each([
  ["set: { site.wake: 25:00 }", '"wake" must be a time of day'],
  ["set: { site.woke: 1 }", "site has no variable or state woke"],
  ["expect-retained: { t: x }", "but saw none"],
])("the scenario's step %s fails", async (step, message) => {
  expect(await play(["event: press", "- { publish: t, payload: x }"], [PRESS, step])).toContain(message);
});

test("times keep their order when summer time begins, and a polar night has no sunrise", () => {
  const first = (at: string, from: string): number =>
    timesAfter({ at: [at] }, "Europe/Oslo", Date.parse(from), {
      location: { latitude: 78, longitude: 15 },
    }).next().value;
  const times = ["01:59", "02:00", "02:30", "02:59", "03:00"].map((at) => first(at, "2026-03-29"));
  expect(times).toEqual([...new Set(times)].sort());
  expect(new Date(first("sunrise", "2026-12-01")).toISOString()).toMatch(/^2027-02/);
});

test("a device's text stays text in JSON", () => {
  const text = 'x\\","lock":"off\n';
  const fill = (template: unknown): string => filledPayload(template, (name) => (name === "n" ? 2 : text));
  expect(JSON.parse(fill('{"a":"\\"{{t}}","b":{{t}},"c":{{n}}}'))).toEqual({ a: `"${text}`, b: text, c: 2 });
  expect(JSON.parse(fill(["{{t}}!", "{{n}}"]))).toEqual([`${text}!`, 2]);
  expect(filledPayload('{"rgb":[{{t}}]}', () => "255,0,0")).toBe('{"rgb":[255,0,0]}');
  expect(fill('[hall] says "{{t}}"')).toBe(`[hall] says "${text}"`);
});

const withStep = (step: string): string => `automations: [{ name: a, device: d, when: x, steps: [${step}] }]`;
const withTrigger = (keys: string): string => `automations: [{ name: a, ${keys}, steps: [notify: x] }]`;

test.each([
  [withStep("notify: x").replace("name: a", "name: Küche Light_2"), "write kuche-light-2"],
  [withStep("{ else: true, notify: x }"), "needs a step with if"],
  [withStep("{ notify: x, receiver: bob }"), "alerts.receivers has none"],
  [withStep('notify: "{{ trigger.from }}"'), "trigger.from, which needs a trigger with change or goes"],
  [withTrigger("when: device(trigger.device).x"), "nothing has triggered there"],
  [withTrigger("device: [a, b], when: x"), "must be one device, not a list; use a tag"],
  [withStep("{ device: [a, a], command: x }"), "1 to 64 different ids"],
  [withStep("{ device: [a, b, c], command: x },".repeat(22)), "more than 64 steps"],
  [withTrigger(`triggers: [${"{ device: [a, b], event: x },".repeat(9)}]`), "more than 64 triggers"],
  [`variables: [{ name: a, initial: 0 }]\n${withStep("set: { site.a: 1, b: 2 }")}`, "a step of its own"],
  [withTrigger("when: random() < 0.5"), "cannot be watched"],
  ["computed: [{ name: a, formula: random() }]", "cannot be watched"],
  [withStep("waitSeconds: random(5)"), "random(5) is not a valid use of random"],
  [withStep("{ device: '{{ x }}', command: x }"), "takes no expression"],
  [withStep("{ if: x, then: [notify: x] }"), "repeat the same if"],
  [withStep("{ command: x, always: true, onFailure: continue }"), "beside always"],
  [withStep("waitSeconds: 8d"), "from 1 to 604800"],
  [withStep("{ publish: t, payload: { a: {{ x }} } }"), "quot"],
  [withTrigger("at: [sunset]"), "needs the setting location"],
  [withTrigger("at: [start]"), "gateway: starts"],
  [withTrigger("at: [25:00]"), "must be a time"],
  [withTrigger("at: [sunset - 30]"), "must be a time"],
  [withTrigger("triggers: [goes: offline]"), "triggers[0].goes needs device"],
  ["variables: [{ name: a, initial: 9, max: 5 }]", "must be a number up to 5"],
])("the settings %j are refused", (text, message) => {
  expect(() => loadConfig(text, "t.yaml")).toThrow(message);
});
