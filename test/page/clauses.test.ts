// @module-tag slow
/** A condition that the rule editor takes apart and puts together again keeps its meaning. */

import { expect, test } from "vitest";
import { compile } from "../../host/gateway/control/expressions/expression.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { parseArguments } from "../../host/ui/format.ts";
import { clausesOf, expressionOf } from "../../host/ui/pages/setup/rules/clauses.ts";
import { seedOr } from "../support/tier.ts";

const VALUES = [
  "t",
  "water_leak",
  'value("pm2.5")',
  'device("a").t',
  'device("a")["pm2.5"]',
  "site.away",
  "hour()",
  "since(t)",
  "trigger.to",
  "(t + 1)",
];
const LIMITS = [
  "5",
  "-2.5",
  "21,5",
  "68 °F",
  "06:30",
  '"open"',
  "on",
  "true",
  "goal + 1",
  "(a + b) * 2",
  "(a ? 1 : 2)",
  "(a > 1)",
];

function meaningOf(text: string): string | undefined {
  try {
    const { root, inputs } = compile(text, "truth");
    return JSON.stringify({ root, inputs }, (key, value) => (key === "text" ? undefined : value));
  } catch {
    return undefined;
  }
}

test("the gateway's compiler reads the same before and after", () => {
  const random = seededRandom(seedOr(1));
  const any = (all: readonly string[]) => all[random.u32() % all.length] ?? "";
  const clause = () =>
    `${any(["", "", "", "!", "not "])}${any(VALUES)}${any(["", ` ${any(["<", ">=", "is", "!="])} ${any(LIMITS)}`])}`;
  let edited = 0;
  for (let round = 0; round < 2000; round += 1) {
    const text = [1, 2].reduce((all) => any([all, `${all} ${any(["and", "||"])} ${clause()}`]), clause());
    const clauses = meaningOf(text) && clausesOf(text);
    if (!clauses) continue;
    edited += 1;
    expect(meaningOf(expressionOf(clauses)), text).toBe(meaningOf(text));
  }
  expect(edited).toBeGreaterThan(300);
});

test("a comment stays text, and an unfinished comparison cannot be saved", () => {
  expect(clausesOf("t > 5 // frost")).toBeUndefined();
  const list = [
    { device: "", name: "t", op: "<", limit: "" },
    { device: "", name: "u", op: "==", limit: "true" },
  ];
  expect(meaningOf(expressionOf({ joiner: "and", list }))).toBeUndefined();
});

test.each(["18 // cold", "18 or t > 30"])("the limit %s cannot be saved", (limit) => {
  expect(
    meaningOf(expressionOf({ joiner: "and", list: [{ device: "", name: "t", op: "<", limit }] })),
  ).toBeUndefined();
});

test("the values of a step come back as they were shown", () => {
  const args = { a: '{{ device("a").t }}', b: "C:\\new", c: "18,5", d: 2 };
  const shown = Object.entries(args).map(([key, value]) => `${key}=${JSON.stringify(value)}`);
  expect(parseArguments(shown.join(" "))).toEqual({ args });
});
