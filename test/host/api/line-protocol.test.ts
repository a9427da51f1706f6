/** The parser of InfluxDB's line protocol. InfluxData's own client writes the lines that it must read. */
import { Point } from "@influxdata/influxdb-client";
import { expect, test } from "vitest";
import { POINTS_MAX, parseLines } from "../../../host/api/ingest/line-protocol.ts";

test.each(["a b", "a,b", "a=b", 'a"b', "a\\b", "°C 🌡", "a#"])("the name %s survives its escaping", (name) => {
  const text = `${name}\n\\`;
  const point = new Point(name).tag(name, name).stringField(name, text);
  point.intField("i", -3).uintField("u", 4).floatField("f", 1e-9).booleanField("b", false);
  expect(parseLines(`${point.timestamp("1700000000123999999")}`, "ns")).toEqual([
    {
      measurement: name,
      tags: { [name]: name },
      fields: { [name]: text, i: -3, u: 4, f: 1e-9, b: false },
      timeMs: 1700000000123,
    },
  ]);
});

test.each(Object.entries({ n: 18e17, u: 18e14, us: 18e14, ms: 18e11, s: 18e8, m: 3e7, h: 5e5 }))(
  "the precision %s is read, beside comments and Windows' line ends",
  (precision, time) => {
    const points = parseLines(`# note\r\n\r\n m  v=1 ${time}\r\nm v=TRUE\r\n`, precision);
    expect(points.map(({ timeMs }) => timeMs)).toEqual([18e11, undefined]);
  },
);

test.each([
  "m",
  ",a=b v=1",
  "m,a v=1",
  "m,a= v=1",
  "m v=",
  "m v=1,",
  "m v=on",
  "m v=1.5i",
  "m v=-1u",
  "m v=NaN",
  "m v=1e999",
  'm v="a',
  "m v=1 w=2",
  "m v=1 1700000000",
])("the line %s is refused with its number", (line) =>
  expect(() => parseLines(`m v=1\n${line}`, "ns")).toThrow(/^Line 2 /),
);

test("the number of points is limited", () => {
  expect(parseLines("m v=1\n".repeat(POINTS_MAX), "ns")).toHaveLength(POINTS_MAX);
  expect(() => parseLines("m v=1\n".repeat(POINTS_MAX + 1), "ns")).toThrow("at most");
});
