/** How an alert words the inputs of its condition. */
import { expect, test } from "vitest";
import { shownInputs } from "../../../../host/model/wording/inputs.ts";

test("times of day are shown as on a clock", () => {
  expect(shownInputs({ "hour()": 8 + 17 / 60, "sunset()": 24, level: 8.5 })).toBe(
    "hour() is 08:17, sunset() is 24:00, level is 8.5",
  );
});
