/** The time of a firmware test, and the values that people type into its YAML files. */

import { join } from "node:path";
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import {
  durationText,
  msOf,
  parseDuration,
  VirtualTime,
  wallMsOf,
} from "../../../../../host/simulation/tools/firmware/test-clock.ts";
import { testGateway } from "../../../../../host/simulation/tools/firmware/test-gateway.ts";
import { readYaml, type YamlEntry } from "../../../../../host/simulation/tools/firmware/yaml-entry.ts";
import { folderWith } from "../../../../support/folder-with.ts";

test("durations and times are read with their units and zones", () => {
  expect(["500us", "2ms", ".5s", "2m", "2 min", "2h", "2d", "2"].map(parseDuration)).toEqual([
    0.5,
    2,
    500,
    120_000,
    120_000,
    7_200_000,
    172_800_000,
    Number.NaN,
  ]);
  expect([msOf(0), wallMsOf("1970-01-01T02:00:01+02:00"), wallMsOf(new Date(1))]).toEqual([0, 1000, 1]);
  for (const time of [-1, Infinity]) expect(() => msOf(time)).toThrow("is not a duration");
  for (const at of ["2026-07-01T06:00", new Date(0)])
    expect(() => wallMsOf(at)).toThrow("is not a time with a zone");
  expect([1999, 2000, 90_000, 7_200_000, 220_000_000].map(durationText)).toEqual([
    "1999 ms",
    "2 s",
    "90 s",
    "2 h",
    "2.5 days",
  ]);
});

test("a wait looks every 10 ms until its limit, and a trap ends a long one within ten seconds", async () => {
  const clock = new SimulatedClock();
  const time = new VirtualTime(clock, () => {
    if (clock.monotonicMs() > 100) throw new Error("trap");
  });
  expect(await time.until(() => clock.monotonicMs() >= 25, 30)).toBe(30);
  await expect(time.until(() => false, 20)).rejects.toMatchObject({ code: "TIMED_OUT" });
  expect(await time.settled(new Promise((resolve) => clock.alarm(1, () => resolve(7))))).toBe(7);
  const long = time.advance("1h");
  await expect(time.advance(1)).rejects.toThrow("an await is missing");
  await expect(long).rejects.toThrow("trap");
  await expect(time.advance(0)).rejects.toThrow("trap");
  expect(clock.monotonicMs()).toBe(10_060);
});

test("a test's command waits as long as its timeoutMs says", async () => {
  const clock = new SimulatedClock();
  const slow = {
    events: () => () => undefined,
    command: () => new Promise((resolve) => clock.alarm(70_000, () => resolve({ result: 7 }))),
  };
  const gateway = testGateway(slow as never, new VirtualTime(clock, () => undefined), [], async () => {});
  expect(await gateway.command("rinse", {}, { timeoutMs: 80_000 })).toBe(7);
});

const entry = (text: string) =>
  readYaml(join(folderWith({ f: `\nv: ${text}` }), "f"))
    .fields(["v"], "v: 1")
    .need("v");
const RANGE = { low: -1, high: 5 };

test.each<[string, (one: YamlEntry) => unknown, unknown]>([
  ["007", (one) => [one.text(), one.value()], ["007", 7]],
  ["''", (one) => one.value(), ""],
  ["false", (one) => [one.value(), one.bit(), one.isNull], [false, 0, false]],
  ["HIGH", (one) => [one.value(), one.bit()], ["HIGH", 1]],
  ["~", (one) => one.isNull, true],
  ["", (one) => one.isNull, false],
  ["−1", (one) => one.number(RANGE), -1],
  ["[4.5, &a 5, *a]", (one) => one.items("").map((item) => item.number(RANGE)), [4.5, 5, 5]],
  ["A", (one) => one.oneOf(["a", "A"]), "A"],
])("the value %j is read", (text, read, value) => expect(read(entry(text))).toEqual(value));

test.each<[string, (one: YamlEntry) => unknown, string]>([
  ["' '", (one) => one.number(RANGE), "f:2: v must be a number from -1 to 5"],
  ["1,500", (one) => one.number(RANGE), "write 1.500 or 1500."],
  ["1,5", (one) => one.number(RANGE), "write 1.5."],
  ["5 V", (one) => one.number(RANGE), "leave out the unit"],
  ["[]", (one) => one.items("[a]"), "must be a list"],
  ["[a]", (one) => one.text(), "needs one value"],
  ["{ a: 21,5 }", (one) => one.entries(""), "use a decimal point"],
  ["{ a: 1, b: 1 }", (one) => one.fields(["a", "b"], "").get("a", "b"), "a and b mean the same"],
  ["{ c: 1 }", (one) => one.fields(["a"], ""), 'has no key "c"'],
  ["{}", (one) => one.fields(["a"], "").need("a"), "v lacks a"],
])("the value %j is refused", (text, read, words) => expect(() => read(entry(text))).toThrow(words));
