/** Checks the keys `when` and `unless` of a rule. */

import { hasSelector } from "../../../model/alerts/match.ts";
import type { Rule } from "../../../model/alerts/settings.ts";
import { expressionProblem } from "../../control/expressions/expression.ts";

const NOT_WITH_UNLESS = ["event", "staleSeconds", "objective"] as const;
const WITH_WHEN = new Set(
  "name when unless device tag place forSeconds maxAgeSeconds severity advice".split(" "),
);

/** Returns each wrong key, with words that follow its name. */
export function expressionProblemsOf(rule: Omit<Rule, "name">): readonly (readonly [string, string])[] {
  const { when, unless, maxAgeSeconds } = rule;
  if ((when ?? unless) === undefined)
    return maxAgeSeconds === undefined
      ? []
      : [["maxAgeSeconds", "needs when or unless; did you mean staleSeconds?"]];
  const strays = when
    ? Object.keys(rule).filter((key) => !WITH_WHEN.has(key))
    : NOT_WITH_UNLESS.filter((key) => key in rule);
  const problems = strays.map((key): [string, string] => [
    key,
    `cannot be in a rule with ${when ? "when" : "unless"}; make it a rule of its own`,
  ]);
  for (const [key, text] of Object.entries({ when, unless })) {
    const problem = text && expressionProblem(text, "truth", when === undefined || hasSelector(rule));
    if (problem) problems.push([key, problem]);
  }
  return problems;
}
