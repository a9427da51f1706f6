/** Messages and the audit log use the words of the pages. */
import { expect, test } from "vitest";
import { argumentsOf, deedOf, targetOf } from "../../host/io/audit/entry.ts";
import { matcher } from "../../host/io/audit/search.ts";
import { inPageWords } from "../../host/ui/pages/setup/paths.ts";

test("a refusal names another entry, its step and its field, and leaves the edited entry's paths to its form", () => {
  const lists = { automations: { entries: [{ name: "leak" }] }, rules: { entries: [{ name: "warm" }] } };
  const message = "automations[0].steps[3].receiver is unknown.\nalerts.rules[0].above is low.";
  expect(inPageWords(message, lists as never, "rules[0]")).toBe(
    'the field Receiver of step 4 of the automation "leak" is unknown.\nalerts.rules[0].above is low.',
  );
});

const warm = { name: "warm", device: "tank", above: 30 };

test.each([
  [{ entry: warm }, "add the rule warm", "device tank, above 30"],
  [
    { replaces: "warm", before: warm, entry: { ...warm, above: 35 } },
    "change the rule warm",
    "above 30 → 35",
  ],
  [{ replaces: "warm", before: warm }, "remove the rule warm", "device tank, above 30"],
])("the audit log says what was changed, and for which device: %j", (edit, deed, changes) => {
  const action = "PATCH /api/config/alerts";
  const entry = {
    timeMs: 0,
    who: "ann",
    via: "http",
    action,
    target: "",
    outcome: "ok",
    args: { list: "rules", ...edit },
  } as const;
  expect([deedOf(entry), targetOf(entry), argumentsOf(entry)]).toEqual([deed, "tank", changes]);
  expect(["tank", "pump"].map((target) => matcher({ target })(entry))).toEqual([true, false]);
});
