/** What the checks of rules against the device model name, and what they leave alone. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../../host/config/load.ts";
import { type DeviceRow, newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { doubtsOf } from "../../../../host/server/settings/rule-warnings.ts";

function device(id: string, units: Record<string, string>, choices: readonly string[]): [string, DeviceRow] {
  const row = newRow(id);
  row.tags = ["all"];
  for (const [name, unit] of Object.entries(units)) row.values[name] = { value: 1, timeMs: 0, unit };
  row.reported = {
    version: 1,
    entries: { door: true, power: true, mode: "auto", target: 20, phase: "wash" },
  };
  row.model = {
    metrics: [],
    events: [{ name: "long-press" }],
    states: [
      { name: "door", kind: "state", class: "door", isReadOnly: true },
      { name: "mode", kind: "state", accepts: { choices } },
      { name: "target", kind: "state", unit: "Cel", accepts: { min: 5, max: 30 } },
    ],
  };
  return [id, row];
}

const ROWS = new Map([
  device("a", { t: "Cel", power: "W", solar: "kW", level: "", use: "W" }, ["auto", "heat"]),
  device("b", { t: "Cel", power: "kW", use: "kW.h" }, ["auto", "warm"]),
]);

function found(yaml: string, rows = ROWS): string {
  const config = loadConfig(yaml, "t.yaml");
  return doubtsOf(config, rows)
    .map((one) => `${one.message}${one.isUnsure ? " (unsure)" : " (alert)"}`)
    .join("\n");
}

const when = (text: string, which = "device: a") =>
  `alerts:\n rules:\n - name: r\n   ${which}\n   when: '${text}'`;
const step = (text: string) => `automations: [{ name: r, device: a, event: long_press, steps: [${text}] }]`;

test.each([
  [
    when('door == "opened"'),
    't.yaml:5: alerts.rules[0].when: door == "opened" is never true, because door is "open" or "closed"; did you mean "open"? (alert)',
  ],
  [when('mode != "heating"'), /always true.*did you mean "heat"\? \(alert/],
  [when('mode in ["auto", "dry"]'), 'never finds "dry"'],
  [when('mode == "heat"', "tag: all"), "on b, mode"],
  [when('any(tag("all").door == "ajar")'), "never true"],
  [when("mode == heat"), '"heat", in quotes? (unsure)'],
  [when('phase == "washing"'), 'has so far been "wash"; did you mean "wash"? (unsure)'],
  [when('t == "21,5"'), "did you mean 21.5?"],
  [when("!mode"), "not true or false"],
  [when("mode > 1"), "not a number"],
  [when("!t > 5"), "did you mean !(t > 5)?"],
  [when("target > 70"), "from 5 up to 30"],
  [when("weekday() == 6"), '"sun" or "mon"'],
  [when("hour() > 730"), "write a time as 07:30"],
  [when("hour() > 7.30"), "did you mean 7:30?"],
  [when("22:00 < hour() < 06:00"), /never true.*"or"/],
  [when("hour() > sunset() and hour() < sunrise()"), /needs the site's location.*never true/s],
  [when('mode != "auto" or mode != "heat"'), /always true.*"and"/],
  [when("hour() > level - 30m"), "counts in seconds"],
  [when("t > 5 kW"), "measures something else"],
  [when("level > 5 kW"), "no known unit"],
  [when("power * 0.9 > solar"), "by 0.001"],
  [when("power / solar > 2"), "multiply solar by 1000"],
  [when("power + solar > 1500"), "write 1500 W"],
  [when('sum(tag("all").use) > 1'), "cannot be converted"],
  [when("t > level // 2"), "counts as a comment"],
  [when("power"), 'write power == "on" or power > 0'],
  [when("levle > 1"), "did you mean level? (unsure)"],
  [
    step('{ if: trigger.id == "sen", notify: x }').replace(
      "event: long_press",
      "triggers: [{ id: seen, change: t }]",
    ),
    'did you mean "seen"?',
  ],
  [
    step("notify: x").replace("event: long_press", "change: door, to: [open, opening]"),
    /: door in .*"closed"\. \(/,
  ],
  [step('notify: "{{ device(trigger.device).levle }}"'), "did you mean level?"],
  [step("set: { site.x: 1 }"), "the site declares no such variable"],
  [step('set: { target: "21,5" }'), /steps\[0].set.target: .*did you mean 21.5\? \(alert/],
  [step("set: { target: 70 }"), "70 is never sent, because target must be at most 30"],
  [step("set: { mode: haet }"), 'did you mean "heat"?'],
  [step("set: { door: true }"), "read-only"],
  [step("set: { taget: 7 }"), "did you mean target?"],
  [step("notify: x").replace("long_press", "longpress"), "did you mean long-press?"],
  ["alerts: { rules: [{ name: r, device: a, state: mode, equals: hot }] }", "never alerts"],
  ["alerts: { rules: [{ name: r, state: mode, equals: ! heat }] }", "rules[0].equals: YAML drops the !"],
  ["alerts: { rules: [{ name: r, metric: power, above: 900 }] }", "write when: power > 900 W"],
  ["computed: [{ name: r, device: a, formula: solar, unit: W }]", "multiply solar by 1000"],
  ["outputs: [{ name: r, device: a, state: mode, while: door }]", "true does not suit mode"],
  ['interlocks: [{ name: r, device: a, state: power, while: door == "wet" }]', "never true"],
])("%j is named", (yaml, message) => {
  expect(found(yaml)).toMatch(message);
});

test.each([
  when('door == open and power == "on" and power > 5 and mode == "Heat"'),
  when("hour() >= 0 and hour() < 6 or hour() >= 22:00"),
  when("power / 1000 + solar > 2 and t < target - 0.5 // 2 kW is the limit"),
  when("t > 5 °C and t < 50 °F and since(door) > 5m and online()"),
  when('phase == "spin"'),
  when('sum(tag("all").power) > 1 kW'),
  when('mode in ["heat", "warm"]', "tag: all"),
  step('set: { power: toggle, target: "{{ t + 1 }}", mode: heat }'),
  "computed: [{ name: x, device: a, formula: t + 0.1 * power }, { name: y, device: a, formula: x }]",
])("%j is left alone", (yaml) => {
  expect(found(yaml)).toBe("");
});

test("a new site and a device that is out of service are not blamed", () => {
  const resting = new Map([...ROWS].map(([id, row]) => [id, { ...row, isOutOfService: true }]));
  for (const rows of [new Map(), resting]) expect(found(when('door == "opened" or gone'), rows)).toBe("");
});

test.each([when('blind == "opening"'), when("blind"), when("!bolt"), when("fan > 1")])(
  "%j raises no alert, because devices know more words than they declare",
  (yaml) => {
    const row = newRow("a");
    row.reported = { version: 1, entries: { blind: "open", bolt: "jammed", fan: false } };
    row.model = {
      metrics: [],
      states: [
        { name: "blind", kind: "state", accepts: { choices: ["open", "closed", "stopped"] } },
        { name: "bolt", kind: "state", class: "lock" },
      ],
    };
    expect(found(yaml, new Map([["a", row]]))).not.toContain("(alert)");
  },
);
