/** Conversions between units, and the checks of values that come from outside. */
import { expect, test } from "vitest";
import { parseObject, problemOf } from "../../../host/model/outside-values.ts";
import { converted, spellingOf, ucumOf } from "../../../host/model/units.ts";
import { METRIC_CLASSES } from "../../../host/model/value-classes.ts";
import { acceptedValue, type Declaration, misfitText } from "../../../host/model/variable-values.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../protocols/table.ts";
import { bytesOf, codeOf, fake, hex } from "../../support/small-fakes.ts";

test.each([
  [1, "GW", "W", 1e9],
  [1, "MWh", "kWh", 1000],
  [1, "mA", "uA", 1000],
  [1, "m", "cm", 100],
  [123_456_789.1, "Wh", "kWh", 123_456.7891],
  [212, "°F", "°C", 100],
  [0, "°C", "K", 273.15],
  [0, "°C", "°F", 32],
  [70, "°F", "°C", 21.1111],
  [1, "bar", "hPa", 1000],
  [1, "mbar", "Pa", 100],
  [760, "mmHg", "hPa", 1013.25],
  [1, "inHg", "Pa", 3386.39],
  [1, "psi", "Pa", 6894.76],
  [1, "m³", "l", 1000],
  [1000, "gal", "l", 3785.411784],
  [1, "day", "hours", 24],
  [1, "min", "s", 60],
  [1, "h", "s", 3600],
  [1, "ft", "m", 0.3048],
  [1, "ppm", "ppb", 1000],
  [60, "l/h", "l/min", 1],
  [6, "m³/h", "l/min", 100],
  [36, "km/h", "m/s", 10],
  [1, "mph", "km/h", 1.60934],
  [1, "kn", "km/h", 1.852],
  [1.5, "in", "mm", 38.1],
  [1, "inch", "in", 1],
  [1, "in/h", "mm/d", 609.6],
  [100, "ft³", "m³", 2.8316846592],
  [1, "CCF", "gal", 748.051948052],
  [1, "lb", "oz", 16],
  [1, "kg", "lb", 2.20462],
  [3.6, "MJ", "kWh", 1],
  [1, "therm", "kWh", 29.3071070172],
  [1, "mi", "yd", 1760],
  [1, "ha", "ac", 2.47105],
  [1, "gal/min", "l/h", 227.125],
  [1, "MiB", "kbit", 8388.61],
  [1, "mS/cm", "µS/cm", 1000],
  [50, "Fahrenheit", "degC", 10],
  [1, "dB", "dBm", undefined],
  [5, "own", "own", 5],
  [1, "W", "V", undefined],
  [1, "own", "W", undefined],
  [1, "W", "own", undefined],
])("%d %s in %s is %s", (value, from, to, wanted) => {
  expect(converted(value, ucumOf(from), ucumOf(to))).toBe(wanted);
});

test("all units of one of Home Assistant's classes can be converted, unless they measure different things", () => {
  const mixed = [...METRIC_CLASSES].filter(([, { units }]) =>
    units.some((unit) => converted(1, ucumOf(unit), ucumOf(units.at(-1) ?? "")) === undefined),
  );
  expect(mixed.map(([name]) => name).join(" ")).toBe(
    "blood_glucose_concentration carbon_monoxide energy_distance power_factor signal_strength sound_pressure speed wind_speed",
  );
});

test("a code is written as people write it", () => {
  expect(["Cel", "kW.h", "m3", "W", "[own]"].map(spellingOf)).toEqual(["°C", "kWh", "m³", "W", "[own]"]);
});

const LONGEST = "a".repeat(LIMITS.NAME_BYTES_MAX);

test("a name and a value from outside must fit the protocol", () => {
  const fits = ([key, value]: [string, unknown]) => problemOf(key, value) === undefined;
  expect(
    (
      [
        ["a", null],
        ["a", true],
        ["a", 1],
        [LONGEST, "b".repeat(LIMITS.TEXT_VALUE_BYTES_MAX)],
      ] as [string, unknown][]
    ).map(fits),
  ).not.toContain(false);
  expect(
    (
      [
        ["", 1],
        ["__proto__", 1],
        ["\ud800", 1],
        [`ä${LONGEST.slice(1)}`, 1],
        ["a", Number.NaN],
        ["a", {}],
        ["a", "\ud800"],
        ["a", "b".repeat(LIMITS.TEXT_VALUE_BYTES_MAX + 1)],
      ] as [string, unknown][]
    ).map(fits),
  ).not.toContain(true);
  expect(parseObject(bytesOf('{"a":1}'), "It")).toEqual({ a: 1 });
  for (const bytes of [...["{", "null", "[]", "1"].map(bytesOf), hex("7b22ff223a317d")])
    expect(codeOf(() => parseObject(bytes, "It"))).toBe("REQUEST_INVALID");
});

const declared = (type: Declaration["type"]) =>
  fake<Declaration>({ type, state: { accepts: { min: 1, max: 5, choices: ["eco", "Eco"] } } });

test.each<[Declaration["type"], Value, Value?]>([
  ["boolean", "on", true],
  ["boolean", 0, false],
  ["boolean", "maybe"],
  ["choice", "Eco", "Eco"],
  ["choice", "ECO", "eco"],
  ["choice", "fast"],
  ["time", "6:30:00", "06:30"],
  ["time", "24:00"],
  ["text", "x".repeat(255), "x".repeat(255)],
  ["text", "x".repeat(256)],
  ["number", "1", 1],
  ["number", 5, 5],
  ["number", 0],
  ["number", 6],
  ["number", true],
])("the variable of row %# takes a value in its own form, or not at all", (...[type, given, stored]) => {
  expect(acceptedValue(declared(type), given)).toBe(stored);
});

test("a misfit says what would fit", () => {
  expect(misfitText(declared("number"), "x".repeat(50))).toBe(
    `must be a number from 1 up to 5, not "${"x".repeat(39)}`,
  );
});
