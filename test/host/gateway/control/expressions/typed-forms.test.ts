// @module-tag slow
/** What people type in an expression or a setting gets its plain meaning, or a refusal with a remedy. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../../../host/config/load.ts";
import { ConfigSchema } from "../../../../../host/config/schema.ts";
import { quantityOf } from "../../../../../host/gateway/control/expressions/bound-input.ts";
import { clockValueAt } from "../../../../../host/gateway/control/expressions/clock-values.ts";
import { compile, expressionProblem } from "../../../../../host/gateway/control/expressions/expression.ts";
import type { Result } from "../../../../../host/gateway/control/expressions/program.ts";
import { TIME_OF_DAY } from "../../../../../host/gateway/control/expressions/quantities.ts";
import type { Input, ValueType } from "../../../../../host/gateway/control/expressions/translation.ts";

type Values = Readonly<Record<string, readonly [value: Result, unit?: string]>>;

const SATURDAY_MS = Date.parse("2026-01-10T07:30:00+01:00");
const BERLIN = { timeZone: "Europe/Berlin", location: { latitude: 52.52, longitude: 13.405 } };
const VALUES: Values = {
  t: [20, "Cel"],
  outside: [10, "Cel"],
  f: [50, "[degF]"],
  kelvin: [283.15, "K"],
  band: [2, "K"],
  watts: [1000, "W"],
  kilo: [2, "kW"],
  volts: [230, "V"],
  amps: [10, "A"],
  rh: [60, "%"],
  depth: [250, "cm"],
  pause: [3, "min"],
  wake: ["08:00", TIME_OF_DAY],
  level: [7],
  door: [true],
  leak: [false],
  mode: ["heat"],
  idle: [null],
};

function evaluated(text: string, values = VALUES, type: ValueType = "any", result?: string): Result {
  const { inputs, bind } = compile(text, type);
  const value = (at: number): Result => {
    const { clock, key, word } = inputs[at] as Input;
    return clock ? clockValueAt(clock, BERLIN, SATURDAY_MS) : (values[key] ?? [word])[0];
  };
  const program = bind({ inputs: inputs.map((one) => quantityOf(one, [values[one.key]?.[1]])), result });
  return program({ value, isKnown: (at) => (value(at) ?? null) !== null, words: () => ({ class: "door" }) });
}

/** The cells of a line are separated by " │ ". */
const rows = (table: string): string[][] =>
  table
    .trim()
    .split(/\n\s*/)
    .map((line) => line.split(" │ "));

test.each(
  rows(`
  door and t > 5 │ door and leak
  door AND t > 5 │ door And leak
  leak or door │ leak OR t < 5
  not leak │ NOT door
  not(leak) │ not not leak
  not t > 25 │ not leak and leak
  door and not leak │ not mode == "heat"
  mode not in ["cool"] │ mode NOT IN ("heat", "cool")
  door == on │ door == off
  leak == OFF │ leak != Off
  door == True │ door == FALSE
  door == open │ door == closed
  door is on │ door is not on
  (door ? on : off) == true │ leak in [on]
  level = 7 │ level = 8
  level === 7 │ level !== 7
  level <> 8 │ level ≠ 7
  level ≥ 7 │ level ≤ 6
  mode == “heat” │ mode == 'cool'
  mode.startswith("he") │ mode.ends_with("he")
  1 < level < 10 │ 1 < level < 5
  10 >= level > 6 │ 8 < level <= 9
  t < 20,5 │ t > 20,5
  t > .5 │ t < +5
  level > "5" │ level > "10"
  level // 2 == 3 │ level // 2 > 5
  t > 5 // too warm │ t > 25 // 30
  t > level // 5 minutes │ level > t // 30
  gone == null │ level == null
  hour() == 07:30 │ hour() > 7:30
  hour() >= "07:30" │ hour() == "07:31"
  07:00 <= hour() < 22:00 │ hour() < 07:29:59
  hour() > 7am │ hour() > 7:15 PM
  time() == "7:30" │ time() > 08:00
  hour() == wake - 30m │ hour() >= wake
  hour() == 06:10 + 1h20m │ wake == 07:00
  hour() > sunrise() - 1h │ hour() > sunrise() - 30m
  sunset() - hour() > 8h │ sunset() - 30m < 15:30
  sunElevation() < -3° │ sun_elevation() > 0
  weekday() == "saturday" │ weekday() != "Saturday"
  weekday() in [sat, sun] │ weekday() in ["Tues", "friday"]
  month() == "January" │ month() in [6, "jul"]
  day() == 10 │ date() != "2026-01-10"
  t == 20 °C │ t > 20°C
  t == 68 °F │ t > 69F
  t > 19° │ t > 20 degrees
  f == 10 ℃ │ f < -5 °C
  t > f │ kelvin > t
  t - outside == 18 °F │ t - outside > 10 K
  t == outside + 18 °F │ t < outside + band
  t - band > 64 °F │ abs(outside - t) > 19 °F
  (t + outside) / 2 == 59 °F │ band > 3 °C
  watts < 1.5 kW │ watts > 1,5kw
  kilo == 2000 W │ watts > kilo
  watts / 1000 == 1 kW │ watts / 1000 > 1500 W
  volts * amps > 2 kW │ volts * amps > 3 kW
  rh > 50% and door │ rh > 70 %
  depth > 2m │ depth > 3 m
  pause == 3m │ pause > 200 s
`),
)("%s is true, and %s is false", (yes, no) => {
  expect([evaluated(yes, VALUES, "truth"), evaluated(no, VALUES, "truth")]).toEqual([true, false]);
});

test.each<[string, Result]>([
  ["5m", 300],
  ["1h30m", 5400],
  ["1 h 30 min", 5400],
  ["2d", 172_800],
  ["1,5 hours", 5400],
  ["500ms", 0.5],
  ["now() - 1d", SATURDAY_MS / 1000 - 86_400],
  ["2h / 30m", 4],
  ["door ? 10:30", 10],
  ["hour() > 07:00 ? 10:30", 10],
  ["door ? 10:30 : 11:00", 10.5],
  ["max(21,5)", 21],
  ["MAX(1, 2, level)", 7],
  ["50 % level", 1],
  ["watts * 10 %", 100],
  ["level // 2", 3],
  ["watts + kilo", 3000],
  ["kilo + watts", 3],
  ["max(watts, kilo)", 2000],
  ["leak ? watts : kilo", 2000],
  ["t - f", 10],
  ["round(dewPoint(f, 100))", 10],
  // These convert by hand.
  ["watts / 1000 + kilo", 3],
  ["watts + kilo * 1000", 3000],
  ["0.001 * watts + kilo + watts", 4],
  ["watts / kilo / 1000", 0.5],
  ["t * 9 / 5 + 32 - f", 18],
  ["t - (f - 32) / 1.8", 10],
  ["kelvin - outside - 273.15", 0],
  ["t + band", 22],
  // A value that does not apply excuses an unknown one, unless that could make the result true.
  ["gone + idle", null],
  ["gone and idle", null],
  ["idle or gone", undefined],
  ["idle or door", true],
  ["idle and leak", false],
])("%s gives %s", (text, result) => {
  expect(evaluated(text)).toBe(result);
});

test("a result is converted to the unit that is asked for, unless the formula has done that", () => {
  const durations = ["pause", "pause * 60", "pause * 1m", "pause * 2", "level * 1m", "wake - hour()"];
  expect(durations.map((text) => evaluated(text, VALUES, "seconds"))).toEqual([
    180, 180, 180, 360, 420, 1800,
  ]);
  const powers = ["watts + kilo", "watts / 1000", "watts * 0.0005"];
  expect(powers.map((text) => evaluated(text, VALUES, "number", "kW"))).toEqual([3, 1, 0.5]);
  expect(evaluated("t - outside", VALUES, "number", "K")).toBe(10);
});

test.each(["on", "off", "not", "and", "or", "is", "site", "trigger", "open", "True"])(
  "a value may be called %s",
  (name) => {
    const values: Values = { ...VALUES, [name.toLowerCase()]: [7] };
    for (const text of [
      "X > 6",
      "X - 1 == 6",
      "level == X",
      "X in [7]",
      "X != 1",
      "15 % X == 1",
      "X and not !X",
    ])
      expect(evaluated(text.replaceAll("X", name), values), text).toBe(true);
  },
);

test("a state called on is unknown until it is reported", () => {
  for (const text of ["on", "!on", "on == true", "true == on", "on == on"])
    expect(evaluated(text)).toBeUndefined();
});

test.each(
  rows(`
  t => 5 │ write >=
  t =< 5 │ write <=
  door & leak │ write "and"
  door | leak │ write "or"
  t | float > 5 │ there are no filters
  t ^ 2 > 5 │ pow(x, 2)
  t ** 2 > 5 │ pow(x, 2)
  {{ t > 5 }} │ braces do not belong
  t between 1 and 5 │ 1 <= x <= 5
  t above 5 │ needs a sign
  t > 5 && < 9 │ write both sides
  t > 5 for 5m │ forSeconds
  door if leak else t │ test ? a : b
  if door then leak │ test ? a : b
  door ? leak │ the ":" of
  t ?? 0 │ known(x) ? x : 0
  t > │ add a value
  (t > 5 │ add a closing ")"
  t > 5) │ closes no bracket
  door leak │ write an operator
  mode == "heat │ no closing quote
  mode contains "a" │ x.contains("a")
  t > 5; │ semicolon
  t > 5 # warm │ write //
  watts > 1,000 │ write 1000 or 1.000
  max(t, 21,5) > 1 │ decimals with a point
  t > 5 bananas │ bananas is not a known unit
  hour() > 25:00 │ from 00:00 to 24:00
  now() > 07:30 │ with hour()
  now().hour > 7 │ write hour()
  pm2.5 > 9 │ write value("pm2.5")
  tür │ write value("tür")
  mode == "a" or "b" │ as in x == "b"
  mode == ["a"] │ x in ["a"]
  states("sensor.t") > 5 │ device("ID").NAME
  avg(t) > 5 │ movingMean(
  Math.abs(t) > 5 │ write abs(
  movingMean(t, 10) > 5 │ (temperature, 10m)
  since(t > 5) > 1m │ since(door)
  any(tag("a").t > level) │ fixed limits
  trigger.to │ nothing has triggered
`),
)("%s is refused with: %s", (text, remedy) => {
  expect(expressionProblem(text, "truth", true)).toContain(remedy);
});

const automation = (line: string) =>
  loadConfig(`automations:\n- name: a\n  device: d\n  at: 07:30\n  steps: [notify: x]\n  ${line}`, "t.yaml")
    .automations?.[0];

test.each(
  rows(`
  ! leak │ ! leak
  !leak │ !leak
  !leak && !door # dry │ !leak && !door
  !(leak || door) │ !(leak || door)
  !!leak │ !!leak
  ! t > 5 │ not t > 5
  ! -t > 5 │ ! -t > 5
  !!str leak │ leak
  ! 't > 5' │ t > 5
  'mode == "if: !a"' │ mode == "if: !a"
`),
)("onlyIf: %s is read as %s", (typed, onlyIf) => {
  expect(automation(`onlyIf: ${typed}`)).toMatchObject({ onlyIf });
});

test("settings take durations, days and units as people write them", () => {
  expect(automation("days: Saturday, sun")).toMatchObject({ at: ["07:30"], days: ["sat", "sun"] });
  const config = loadConfig(
    `alerts: { rules: [{ name: a, device: d, when: !leak, forSeconds: 1h30m, maxAgeSeconds: 00:05:00 }] }
automations: [{ name: a, everyMinutes: 2 hours, steps: [notify: x] }]
computed: [{ name: a, formula: site.x, unit: °C }, { name: b, formula: site.x, unit: W/m² }, { name: c, formula: site.x, unit: kWh }]`,
    "t.yaml",
  );
  expect(config.alerts.rules).toMatchObject([{ when: "!leak", forSeconds: 5400, maxAgeSeconds: 300 }]);
  expect(config.automations).toMatchObject([{ everyMinutes: 120 }]);
  expect(config.computed?.map(({ unit }) => unit)).toEqual(["Cel", "W/m2", "kWh"]);
});

test.each(
  rows(`
  above: 21,5 │ decimals with a point
  above: 20 °C │ leave the unit out
  forSeconds: 1:30 │ such as 5m
  unless: door ? leak : t │ quote a text
  equals: !open │ begins with ! in quotes
`),
)("the setting %s is refused with: %s", (line, remedy) => {
  expect(() => loadConfig(`alerts:\n rules:\n - name: a\n   metric: t\n   ${line}`, "t.yaml")).toThrow(
    remedy,
  );
});

test("no setting's refusal shows a regular expression", () => {
  type Schema = { pattern?: string; items?: Schema; properties?: Record<string, Schema> };
  const wrongOf = ({ pattern, items, properties = {} }: Schema): unknown[] => [
    ...(pattern ? ["\0 #"] : []),
    ...(items ? wrongOf(items).map((one) => [one]) : []),
    ...Object.entries(properties).flatMap(([key, one]) => wrongOf(one).map((value) => ({ [key]: value }))),
  ];
  const all = wrongOf(ConfigSchema as Schema);
  expect(all.length).toBeGreaterThan(100);
  for (const wrong of all) expect(() => loadConfig(JSON.stringify(wrong), "t.yaml")).toThrow(/^[^^]+$/);
});
