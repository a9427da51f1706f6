/** The expression language, and what loading the settings refuses. */
import { expect, test } from "vitest";
import type { Member } from "../../../../../host/cluster/members/member.ts";
import { loadConfig } from "../../../../../host/config/load.ts";
import { timesAfter } from "../../../../../host/gateway/control/automations/triggers/schedule-times.ts";
import { compile, expressionProblem } from "../../../../../host/gateway/control/expressions/expression.ts";
import { aggregate } from "../../../../../host/gateway/control/expressions/functions.ts";
import { settingsFor } from "../../../../../host/server/site/settings/common-keys.ts";

const VALUES: Record<string, boolean | number | string> = {
  t: 21.5,
  door: true,
  mode: "Heat",
  "pm2.5": 7,
  "water-leak": "ON",
};

test.each([
  ["1 / 2 + t * 2 - -1", 44.5],
  ["7 % 4 + 1e-3", 3.001],
  ['value("pm2.5") + door', 8],
  ["Water_Leak && !!door", true],
  ['door == "open" && door != "closed" && mode == "heat"', true],
  ['mode in ["cool", 3]', false],
  ["mode in []", false],
  ['mode.startsWith("He") ? "yes" : 0', "yes"],
  ["round(dewPoint(25, 60), 1)", 16.7],
  ["clamp(round(t), 0, max(5, 10))", 10],
  ["gone + 1", undefined],
  ["gone * 0", undefined],
  ["!gone", undefined],
  ["gone != 1", undefined],
  ["gone && door", undefined],
  ["gone && !door", false],
  ["gone > 1 || door", true],
  ["known(gone) ? gone : 3", 3],
  ["t > 20 ? null : t", null],
  ["t / 0 > 1", undefined],
  ["sqrt(-t)", undefined],
  ["mode > 1", undefined],
  [`t${" + t".repeat(99)}`, 2150],
])("%s gives %s", (text, result) => {
  const { inputs, bind } = compile(text, "any");
  const value = (at: number) => VALUES[inputs[at]?.key ?? ""];
  const isKnown = (at: number) => value(at) !== undefined;
  expect(bind({ inputs: [] })({ value, isKnown, words: () => ({ class: "door" }) })).toBe(result);
});

test("an aggregate is unknown unless its known members decide it", () => {
  for (const kind of ["sum", "mean", "min", "max", "count", "all"] as const) {
    expect(aggregate(kind, [1, Number.NaN])).toBeNaN();
    expect(aggregate(kind, [])).toBeNaN();
  }
  expect([aggregate("any", [1, Number.NaN]), aggregate("all", [0, Number.NaN])]).toEqual([true, false]);
  expect((["sum", "mean", "min", "max", "count"] as const).map((kind) => aggregate(kind, [0, 2, 4]))).toEqual(
    [6, 2, 0, 4, 2],
  );
});

test.each([
  ['mode.matches("(a+)+$")', "not available"],
  ["[1, 2].all(x, x > 0)", "not available"],
  ["cel.bind(x, 1, x > 0)", "not available"],
  ['"a" + "a" == mode', "is a string, but a number is needed"],
  [`${"(".repeat(40)}t${")".repeat(40)}`, "more than 32 levels"],
  [`1${"+1".repeat(300)} > t`, "more than 256 parts"],
  ["t + 1", "true or false is needed"],
  ["dew-point > 3", "write dew_point for a name"],
  ["plug.power", 'device("ID").NAME'],
  ['tag("a").t > 1', "several values"],
  ['movingMean(t, "32d") > 1', "from 1s to 31d"],
  ["pow(t) > 1", "takes 2 numbers"],
])("%s is refused", (text, message) => {
  expect(expressionProblem(text, "truth", true)).toContain(message);
});

test.each([
  ["computed:\n  - name: a\n    device: d\n    formula: t +", /:4.*formula is not a valid expression/],
  ["computed:\n  - name: a\n    device: d\n    formula: sqr(t)", /:4.*did you mean sqrt/],
  [
    "computed:\n  - { name: a, tag: x, formula: b }\n  - { name: b, device: d, formula: a }",
    /:2.*cycle: a needs b needs a/,
  ],
  ["computed:\n  - { name: a, formula: t }", /has t without a device/],
  [
    "alerts:\n  rules:\n    - name: a\n      metric: t\n      above: 1\n      unless: (",
    /:6.*unless is not a valid/,
  ],
  ["alerts: { rules: [{ name: a, device: d, when: t, above: 1 }] }", /above cannot be in a rule with when/],
  [
    "automations:\n  - name: a\n    at: ['6:00']\n    steps:\n      - notify: '{{ f() }}'",
    /:5.*no function f/,
  ],
  ["automations: [{ name: a, steps: [notify: x] }]", /exactly one of when, event/],
  ["automations: [{ name: a, everyMinutes: 5, steps: [command: x] }]", /needs a device/],
  ["automations: [{ name: a, device: d, when: t, steps: [waitUntil: t] }]", /needs timeoutSeconds/],
  ["automations: [{ name: a, everyMinutes: 5, steps: [publish: tardi/a/b/down] }]", /publish/],
])("the settings %j are refused", (text, message) => {
  expect(() => loadConfig(text, "t.yaml")).toThrow(message);
});

test("a total may have the name of its parts", () => {
  expect(
    loadConfig('computed:\n  - name: power\n    formula: sum(tag("m").power)', "t.yaml").computed,
  ).toHaveLength(1);
});

test("a schedule fires once on the days on which the clocks change", () => {
  const next = (settings: object, from: string): string[] => {
    const times = timesAfter(settings, "Europe/Berlin", Date.parse(from));
    return [1, 2, 3].map(() => new Date(times.next().value).toISOString().slice(8, 16));
  };
  expect(next({ at: ["02:30"] }, "2026-03-28")).toEqual(["28T01:30", "29T00:59", "30T00:30"]);
  expect(next({ at: ["02:30"] }, "2026-10-24")).toEqual(["24T00:30", "25T00:30", "26T01:30"]);
  expect(next({ everyMinutes: 60 }, "2026-10-25")).toEqual(["25T01:00", "25T02:00", "25T03:00"]);
  expect(next({ at: ["0:30"], days: ["mon"] }, "2026-01-01")).toEqual(["04T23:30", "11T23:30", "18T23:30"]);
});

test("a node that joins a site gets its computed values and automations", () => {
  const config = loadConfig(
    "computed: [{ name: a, tag: b, formula: c }]\nautomations: [{ name: a, everyMinutes: 5, steps: [notify: x] }]",
    "t.yaml",
  );
  const { computed, automations } = config;
  expect(settingsFor(config, { address: "127.0.0.1:7300" } as Member)).toMatchObject({
    computed,
    automations,
  });
});
