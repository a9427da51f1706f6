/** Which values a metric or a state can have, and which devices a rule is checked against. */
import { expect, test, vi } from "vitest";
import type { DeviceRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { Meanings } from "../../../../../host/gateway/data/state/meanings.ts";
import { SiteModel } from "../../../../../host/gateway/services/rule-checks/site-model.ts";
import {
  canBe,
  modelOf,
  reportMisfit,
  type ValueModel,
  valuesText,
} from "../../../../../host/gateway/services/rule-checks/value-model.ts";
import type { StateModel } from "../../../../../host/model/device-model.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { fake, range } from "../../../../support/small-fakes.ts";

const NUMBER: ValueModel = { type: "number", min: 5, max: 30 };
const WORD: ValueModel = { type: "word", choices: ["auto", "heat", "no"] };
const TRUTH: ValueModel = { type: "truth" };

test.each<[Value | undefined, Partial<StateModel> | undefined, object]>([
  [3, undefined, { type: "number", isReadOnly: false }],
  [
    undefined,
    { accepts: { min: 1, max: 4 }, isReadOnly: true },
    { type: "number", min: 1, max: 4, isReadOnly: true },
  ],
  [true, undefined, { type: "truth", min: 0, max: 1, isOpen: false }],
  [true, {}, { type: "truth", isOpen: true }],
  [true, { class: "door" }, { type: "truth", isOpen: false }],
  ["wash", undefined, { type: "word", choices: ["wash"], isOpen: true }],
  ["a", { accepts: { choices: ["a", "b"] } }, { type: "word", choices: ["a", "b"], isOpen: false }],
  ["c", { accepts: { choices: ["a"] } }, { choices: ["a", "c"], isOpen: true }],
  [1, { accepts: { choices: ["a"] } }, { type: "word", isOpen: true }],
  ["a", { accepts: { choices: ["a", "STOP"] } }, { isOpen: true }],
  ["a", { accepts: { choices: ["a", "STOP"] }, isReadOnly: true }, { isOpen: false }],
])("a state with the value %j and the declaration %j has a model", (value, declared, wanted) => {
  const row = newRow("a");
  if (value !== undefined) row.reported = { version: 1, entries: { s: value } };
  if (declared) row.model = { metrics: [], states: [{ name: "s", kind: "state", ...declared }] };
  expect(modelOf(row, { key: "s" }, new Meanings([]))).toMatchObject(wanted);
});

test.each<[ValueModel, Value[], Value[]]>([
  [{}, ["x", 1], []],
  [NUMBER, [5, 30, "7"], [4, 31, "warm"]],
  [{ ...NUMBER, isMetric: true }, [99], ["warm"]],
  [WORD, ["auto", "HEAT"], ["dry", 7]],
  [TRUTH, [true, false, "on", 0], ["ajar", 2]],
])("%j can be %j, but not %j", (model, fitting, others) => {
  expect([...fitting, ...others].filter((value) => canBe(model, value))).toEqual(fitting);
});

test.each<[ValueModel, Value, string | undefined, boolean]>([
  [WORD, "heating-up", 'x is "auto" or "heat" or "no"; did you mean "heat"?', false],
  [WORD, "nothing-at-all", 'x is "auto" or "heat" or "no"', false],
  [{ ...WORD, isOpen: true }, "spinning", undefined, false],
  [
    { ...WORD, isOpen: true },
    "haet",
    'x has so far been "auto" or "heat" or "no"; did you mean "heat"?',
    true,
  ],
  [{ ...NUMBER, words: {} }, "warm", "x is a number from 5 up to 30", true],
  [{ ...NUMBER, words: {} }, "7,5", "x is a number from 5 up to 30; did you mean 7.5?", false],
  [{ type: "number", isMetric: true, words: {} }, "warm", "x is a number", false],
  [
    { ...TRUTH, isOpen: true, words: { class: "door" } },
    "opne",
    'x has so far been "open" or "closed"; did you mean "open"?',
    false,
  ],
  [
    { ...TRUTH, isOpen: true, words: { class: "door" } },
    "opening",
    'x has so far been "open" or "closed"; did you mean "open"?',
    true,
  ],
])("the misfit of row %# is reported with a hint", (model, value, message, isUnsure) => {
  const report = vi.fn();
  reportMisfit("x", model, value, report);
  expect(report.mock.calls.map(([text, unsure]) => [text, unsure === true])).toEqual(
    message ? [[message, isUnsure]] : [],
  );
});

test("at most eight words are shown, each with at most 40 characters", () => {
  const textFor = (count: number) => valuesText({ type: "word", choices: range(count).map(String) });
  expect([textFor(8).slice(-10), textFor(9).slice(-13)]).toEqual(['"6" or "7"', '"7" and so on']);
  expect(valuesText({ type: "word", choices: ["x".repeat(41)] })).toBe(`is "${"x".repeat(40)}"`);
});

const siteOf = (rows: Partial<DeviceRow>[], isPartial = false) =>
  new SiteModel(
    fake({ variables: [{ name: "mine" }] }),
    new Map(rows.map((row, at) => [`d${at}`, { ...newRow(`d${at}`), ...row }])),
    isPartial,
  );

test("one device stands for all of its kind, and 32 kinds are checked", () => {
  const rows: Partial<DeviceRow>[] = [
    {},
    {},
    { app: "x", isRemoved: true },
    { app: "y", isOutOfService: true },
    { values: { t: { value: 1, timeMs: 0, unit: "" } } },
    { reported: { version: 1, entries: { s: 1 } } },
  ];
  expect(
    siteOf(rows)
      .rowsOf({})
      .map(({ id }) => id),
  ).toEqual(["d0", "d4", "d5"]);
  expect(siteOf(range(33).map((at) => ({ version: `${at}` }))).rowsOf({})).toHaveLength(32);
});

test("a name is missed only if the site is known well enough, and does not define it", () => {
  const [whole, part] = [siteOf([{}, { isOutOfService: true }]), siteOf([{}], true)];
  expect([
    whole.canMiss({ device: "d0" }),
    whole.canMiss({ device: "none" }),
    part.canMiss({ device: "d0" }),
  ]).toEqual([true, true, true]);
  expect([
    whole.canMiss({ device: "d0" }, "mine"),
    whole.canMiss({}),
    part.canMiss({}),
    part.canMiss({ tag: "t" }),
    siteOf([]).canMiss({}),
  ]).not.toContain(true);
});
