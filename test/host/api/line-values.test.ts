/** The values, times and limits of InfluxDB's line protocol, at their edges. */
import { expect, test } from "vitest";
import { parseLines } from "../../../host/api/ingest/line-protocol.ts";

const fieldOf = (word: string) => parseLines(`m v=${word}`, "ns")[0]?.fields.v;

test("every spelling of a boolean has its value", () => {
  expect(["t", "T", "true", "True", "TRUE"].map(fieldOf)).toEqual(Array(5).fill(true));
  expect(["f", "F", "false", "False", "FALSE"].map(fieldOf)).toEqual(Array(5).fill(false));
});

test("integers lose only their suffix", () => {
  expect(["-123i", "123u", "123", "1.5e2"].map(fieldOf)).toEqual([-123, 123, 123, 150]);
});

test("a time must lie between 2001 and 2286", () => {
  const timeOf = (timeMs: number) => parseLines(`m v=1 ${timeMs}`, "ms")[0]?.timeMs;
  expect([1e12, 1e13 - 1].map(timeOf)).toEqual([1e12, 1e13 - 1]);
  for (const timeMs of [1e12 - 1, 1e13]) expect(() => timeOf(timeMs)).toThrow("before 2001 or after 2286");
});
