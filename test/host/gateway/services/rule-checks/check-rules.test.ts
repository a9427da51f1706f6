// @module-tag slow
/** Exactly which doubts a rule raises: each has its key, its words, and whether it is sure. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../../../host/config/load.ts";
import type { DeviceRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { checkRules } from "../../../../../host/gateway/services/rule-checks/check-rules.ts";

function device(id: string, units: Record<string, string>, choices: string[]): [string, DeviceRow] {
  const row = { ...newRow(id), tags: ["all"] };
  for (const [name, unit] of Object.entries(units)) row.values[name] = { value: 1, timeMs: 0, unit };
  row.reported = {
    version: 1,
    entries: { door: true, power: true, mode: "auto", target: 20, phase: "wash", code: "12" },
  };
  row.model = {
    metrics: [],
    events: [{ name: "press" }],
    states: [
      { name: "door", kind: "state", class: "door", isReadOnly: true },
      { name: "mode", kind: "state", accepts: { choices } },
      { name: "target", kind: "state", unit: "Cel", accepts: { min: 5, max: 30 } },
    ],
  };
  return [id, row];
}
const ROWS = new Map([
  device("a", { t: "Cel", power: "W", level: "", rain: "mm", tips: "buckets", n: "1" }, ["auto", "heat"]),
  device("b", { t: "Cel", power: "kW", rain: "in", tips: "mm" }, ["auto", "warm"]),
]);

/** An unsure doubt ends with "?". */
function doubts(settings: object): string[] {
  const config = loadConfig(
    JSON.stringify({ timeZone: "Europe/Berlin", location: { latitude: 52, longitude: 13 }, ...settings }),
    "t.yaml",
  );
  return checkRules(config, ROWS).map(
    ({ path, message, isUnsure }) => `${path.join(".")}: ${message} ${isUnsure ? "?" : "!"}`,
  );
}
const matching = (patterns: RegExp[]) => patterns.map((pattern) => expect.stringMatching(pattern));

test.each<[string, ...RegExp[]]>([
  ["day() > 31", /never true, because day\(\) is a number from 1 up to 31 !/],
  ["month() < 13", /always true.* from 1 up to 12 !/],
  ["sunElevation() > 90", /never true.* from -90 up to 90 !/],
  ["sunElevation() < -90", /never true/],
  ["sunElevation() < -89"],
  ["hour() > 24", /never true.* from 0 up to 24; write a time as 07:30 !/],
  ["hour() <= 24"],
  ["hour() == 7", /single minute.* \?$/],
  ["hour() == 07:00"],
  ["t > 7.30"],
  ["31 < target", /never true.* \?$/],
  ["29 < target"],
  ["target > 90 °F", /never true/],
  ["target > 80 °F"],
  ["online() > 1", /never true/],
  ["(t > 1) > 1", /never true/],
  ["t > 5 and t < 5", /never true; .*"or"\? !/],
  ["t >= 5 and t <= 5"],
  ["t > 5 and level < 5"],
  ["t > 5 and level > 0 and t < 4", /never true/],
  ["t > 5 or t <= 5", /always true; .*"and"\? !/],
  ["t > 5 or t < 5"],
  ["t > 5 or !(t > 5)", /always true/],
  ['mode == "auto" and mode == "heat"', /never true/],
  ['mode == "auto" or mode == "heat"'],
  ["sunset() < hour() and sunrise() > hour()", /never true/],
  ["hour() > sunset() - 30m and t < 5 and hour() < sunrise() + 1h", /never true; .*"or"\? !$/],
  ["hour() >= sunset() - 15h and hour() < sunrise()"],
  ["hour() + 15 >= sunset() and hour() < sunrise()"],
  ["hour() > sunset() or hour() < sunrise()"],
  ["hour() > sunrise() and hour() < sunset()"],
  ["hour() > sunset() and t < 5"],
  ['mode == "dry"', /when: mode == "dry" is never true, because mode is "auto" or "heat" !/],
  ['mode in ["heat", "haet"]', /never finds "haet", because mode is "auto" or "heat" !/],
  ['phase == "wahs"', /it seems that .* \?$/],
  ["phase", /not true or false; compare it, as in phase == "wash" !/],
  ["code and code > 1"],
  ["phase > 1", /not a number.* \?$/],
  ["abs(mode) > 1", /not a number.* !$/],
  ["(mode ? 1 : 2) > 1", /not true or false/],
  ["door ? mode : door", /not true or false/],
  ['(door ? mode : phase) == "auto"'],
  ['any(tag("all").power)', /power is both a metric and a state/],
  ['any(tag("all").mode == "warm")'],
  ['all(tag("all").mode == "warm")', /never true/],
  ['any(tag("all").target > 40)', /never true/],
  ['count(tag("all").door) > 1'],
  ['any(tag("all").door) > 1', /never true/],
  ['device("b").level > 1', /level.* \?$/],
  ['device("b").mode == "heat"', /never true/],
  ["t > 1 // level", /counts as a comment/],
  ["t > 1 // high"],
  ['rain + device("b").rain > 1 inch'],
  ["rain + tips > 1", /tips is in buckets, but rain is in mm, and one cannot be converted.* !$/],
  ["rain + tips * 0.2 > n"],
  ["hour() >= sunset() and hour() < sunset() + 3h", /sunset\(\) \+ 3h is after midnight on some days.* \?$/],
  ["hour() >= sunset() and hour() < sunset() + 2h"],
  ["hour() < sunset() + 3h or hour() < sunset() - 21h"],
  ["hour() > sunrise() - 5h", /is before midnight on some days/],
  ["hour() > sunrise() - 1h"],
])("the condition %s", (when, ...patterns) => {
  expect(doubts({ alerts: { rules: [{ name: "r", device: "a", when }] } })).toEqual(matching(patterns));
});

test.each<[object, ...RegExp[]]>([
  [
    { device: "a", state: "mode", notEquals: "dry" },
    /^alerts.rules.0.notEquals: the rule always alerts, .* !$/,
  ],
  [{ state: "mode", equals: "heat" }, /equals: on b, the rule never alerts, .* \?$/],
  [{ tag: "all", state: "mode", equals: "heat" }, /on b, .* !$/],
  [{ device: "a", state: "power", equals: "on" }],
  [{ device: "a", metric: "gone", above: 1 }, /^alerts.rules.0: .* \?$/],
  [{ metric: "power", below: 5 }, /report W and kW; write when: power < 5 W !/],
  [{ metric: "t", below: 5 }],
  [{ tag: "all", metric: "tips", above: 5 }, /report buckets and mm, which cannot be converted.* !$/],
  [{ device: "a", metric: "t", below: 5, unless: "mode" }, /^alerts.rules.0.unless: /],
])("the alert rule %j", (rule, ...patterns) => {
  expect(doubts({ alerts: { rules: [{ name: "r", ...rule }] } })).toEqual(matching(patterns));
});

const SINCE = { notify: "x", if: "since(door) > 5m" };
const ABOUT_0 = /since\(door\) is always about 0/;

test.each<[object, ...RegExp[]]>([
  [{ steps: [SINCE] }, ABOUT_0],
  [{ onlyIf: SINCE.if }, ABOUT_0],
  [{ steps: [{ notify: "x" }, SINCE] }, ABOUT_0],
  [{ steps: [SINCE, { waitSeconds: 5 }] }, ABOUT_0],
  [{ steps: [{ waitSeconds: 5 }, SINCE] }],
  [{ steps: [SINCE], whileRunning: "queue" }],
  [{ steps: [SINCE], forSeconds: 5 }],
  [{ steps: [SINCE], change: "mode" }],
  [{ steps: [SINCE], change: 'device("b").door' }],
  [{ steps: [SINCE], change: "door and t > 1" }],
  [{ onlyIf: "since(device(trigger.device).door) > 5m" }, /always about 0/],
  [{ onlyIf: 'since(device("b").door) > 5m' }],
  [{ onlyIf: "since(power) > 5m", change: "power" }],
  [{ change: undefined, event: "press" }],
  [{ change: undefined, event: "door" }, /door is a value.* \?$/],
  [{ change: undefined, event: "explosion" }, /no event explosion is known; the known ones are press \?$/],
  [{ steps: [{ set: { phase: "wahs" } }] }],
  [{ steps: [{ set: { level: 1 } }] }, /a has reported no state level \?$/],
  [
    { steps: [{ device: "nobody", set: { mode: "auto" } }] },
    /the device nobody has not connected yet, or its id is misspelt \?$/,
  ],
  [{ steps: [{ notify: "x", key: "wet" }, { withdraw: "wet" }] }],
  [
    { steps: [{ notify: "x", key: "water" }, { withdraw: "watre" }] },
    /steps.1.withdraw: no notice has the key watre; did you mean water\? !/,
  ],
  [
    { steps: [{ notify: "x", key: "wet-{{ t }}" }, { withdraw: "wet-1" }, { withdraw: "dry-1" }] },
    /steps.2.withdraw/,
  ],
  [{ steps: [{ notify: "x", key: "wet-1" }, { withdraw: "wet-{{ t }}" }] }],
  [
    { steps: [{ startPeriod: "x", key: "k" }, { endPeriod: true, key: "k" }, { endPeriod: true }] },
    /steps.2.endPeriod: no step starts a period without a key/,
  ],
  [
    {
      steps: [
        { notify: "x", key: "k" },
        { endPeriod: true, key: "k" },
      ],
    },
    /with the key k/,
  ],
  [{ steps: [{ stop: "othre" }] }, /there is no automation othre; did you mean other\? !/],
  [{ steps: [{ stop: "other" }, { stop: "other", device: "a" }, { stop: "each", device: "b" }] }],
  [{ steps: [{ stop: "other", device: "b" }] }, /other does not run for each device/],
])("the automation %j", (given, ...patterns) => {
  const plain = { change: "door", steps: [{ notify: "x" }] };
  const automations = [
    { name: "r", device: "a", ...plain, ...given },
    { name: "other", device: "a", ...plain },
    { name: "each", tag: "all", ...plain },
  ];
  expect(doubts({ automations })).toEqual(matching(patterns));
});

test.each<[string, object, ...RegExp[]]>([
  [
    "outputs",
    { state: "mode", value: "heat", otherwise: "dry", ifUnknown: "wet", while: "phase" },
    /0.while: /,
    /0.otherwise: /,
    /0.ifUnknown: /,
  ],
  ["interlocks", { state: "mode", while: "door" }, /0.value: false does not suit mode/],
  ["computed", { formula: "power", unit: "kW" }, /0.unit: power is in W, and a copy/],
  ["computed", { formula: "power", unit: "kW", scale: 0.001 }],
  ["computed", { formula: "power", unit: "W" }],
  ["computed", { formula: "power" }],
  ["computed", { formula: 'device("b").power', unit: "W" }, /is in kW/],
])("an entry of %s with %j", (section, entry, ...patterns) => {
  expect(doubts({ [section]: [{ name: "r", device: "a", ...entry }] })).toEqual(matching(patterns));
});

test.each<[boolean, boolean, ...RegExp[]]>([
  [false, true],
  [false, false, /not held after a restart.*build its app again/],
  [true, true, /read-only/],
])("an interlock with %s on a read-only switch whose keepsHold is %s", (value, keepsHold, ...patterns) => {
  const status = { keepsHold, isSafeOn: false, isTripped: false, waitsForRelease: false };
  const states = [{ name: "auger", kind: "state", isReadOnly: true, switch: status }] as const;
  const row = { ...newRow("a"), reported: { version: 0, entries: { auger: false, lid: true }, states } };
  const interlocks = [{ name: "r", device: "a", state: "auger", value, while: "lid" }];
  const found = checkRules(loadConfig(JSON.stringify({ interlocks }), "t.yaml"), new Map([["a", row]]));
  expect(found.map(({ message }) => message)).toEqual(matching(patterns));
});
