/** A rule, reading by reading. */
import { expect, test } from "vitest";
import { RuleCheck } from "../../../../host/gateway/features/alerts/watches/rule-check.ts";
import { MINUTE_MS } from "../../../../host/gateway/features/alerts/watches/watch.ts";

test.each([
  [9, expect.objectContaining({ code: "THRESHOLD" })],
  [4, "well"],
])("a reading of %i is judged though the clock was set back", (value, verdict) => {
  const check = new RuleCheck({ name: "warm", metric: "temperature", above: 8 }, "Cel");
  for (const minute of [600, 0, 5]) check.add(value, minute * MINUTE_MS);
  expect(check.verdict({ nowMs: 5 * MINUTE_MS })).toEqual(verdict);
});
