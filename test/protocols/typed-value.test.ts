/** Values on the command line. */
import { expect, test } from "vitest";
import { argumentValue } from "../../protocols/typed-value.ts";

test("quotes make a text of what looks like a number, and are part of any other", () => {
  const typed = ["12", "true", "auto", '"12"', '"true"', '"auto"', '""'];
  expect(typed.map(argumentValue)).toEqual([12, true, "auto", "12", "true", '"auto"', '""']);
});
