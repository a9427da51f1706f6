/** `tardi doctor` looks for automations that could leave an output on. */
import { expect, test } from "vitest";
import { findUnsafeSteps } from "../../../host/server/doctor/unsafe-steps.ts";

test("the doctor warns of a step that switches off without always", () => {
  const warnings = (last: object) =>
    findUnsafeSteps({
      automations: [
        { name: "water", device: "pump", steps: [{ set: { on: true } }, { waitSeconds: 60 }, last] },
      ],
    });
  expect(JSON.stringify(warnings({ set: { on: false } }))).toContain("step 3 sets on back");
  expect(warnings({ set: { on: false }, always: true })).toEqual([]);
  expect(warnings({ set: { on: false }, device: "lamp" })).toEqual([]);
});
