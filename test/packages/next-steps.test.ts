// @module-tag slow
/**
 * Every command that our output suggests is one that the command line accepts. The steps are found in the
 * sources. first-journey.test.ts and journeys.test.ts run them with the installed package.
 */
import { expect, test } from "vitest";
import { stepsInSources } from "../support/next-steps/find-steps.ts";
import { isOurs, parseStep } from "../support/next-steps/parse-step.ts";

const STEPS = [...stepsInSources()].flatMap(([file, steps]) =>
  steps.filter(isOurs).map((step) => [step, file] as const),
);

test("the search finds a step with the options that its template names", () => {
  expect(STEPS).toContainEqual(["tardi restore … --data FOLDER --config …", "host/server/backup/backup.ts"]);
});

test.each(STEPS)("`%s` in %s is a valid command", (step) => parseStep(step));

test.each([
  ["tardi gateway walk", "unknown command"],
  ["tardi gateway run --settings …", "unknown option"],
  ["tardi restore", "missing required argument"],
])("the check refuses `%s`", async (step, reason) => {
  await expect(parseStep(step)).rejects.toThrow(reason);
});
