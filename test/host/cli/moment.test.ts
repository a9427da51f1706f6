/** Times as people type them. */
import { expect, test } from "vitest";
import { pastMoment } from "../../../host/cli/moment.ts";

const FRIDAY = Date.parse("2026-12-25T10:00");

test.each([
  ["Last Tuesday", "2026-12-22T23:59:59.999"],
  ["friday 8:05", "2026-12-18T08:05"],
  ["yesterday 14:00", "2026-12-24T14:00"],
  ["now", "2026-12-25T10:00"],
  ["3d ago", "2026-12-22T10:00"],
  ["2026-12-01", "2026-12-01T23:59:59.999"],
  ["2026-12-01 08:00z", "2026-12-01T08:00Z"],
])("%s", (text, meant) => expect(pastMoment(text, FRIDAY)).toBe(Date.parse(meant)));

test.each(["01.12.2026", "12/01/2026", "2026-02-30", "tuesday 25:00", "3"])("%s is refused", (text) =>
  expect(() => pastMoment(text, FRIDAY)).toThrow("must be a time"),
);
