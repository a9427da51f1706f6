/** A number in a unit of temperature converts as a temperature or as a difference, or it is refused. */
import { expect, test } from "vitest";
import { cellValue } from "../../../host/develop/provision/cell-values.ts";
import { convertedFor, type Place } from "../../../host/model/temperatures.ts";
import { converted } from "../../../host/model/units.ts";

test.each<[number, string, Place, number | undefined]>([
  [2, "K", { unit: "Cel" }, 2],
  [2, "K", { unit: "°F" }, 3.6],
  [293.15, "K", { unit: "Cel" }, 20],
  [77.15, "K", { unit: "Cel", formerUsual: 293, usual: 20 }, -196],
  [2, "°C", { unit: "K", usual: 1 }, 2],
  [2, "°C", { unit: "K", usual: 293 }, 275.15],
  [2, "°C", { unit: "K", usual: 0 }, undefined],
  [2, "°C", { unit: "K", min: 0, max: 10 }, 2],
  [2, "°C", { unit: "K", min: 0, max: 400 }, undefined],
  [68, "°F", { unit: "Cel" }, 20],
  [2, "°C", { unit: "°F", usual: 68 }, 35.6],
  [2, "°C", { unit: "°F", usual: 2 }, undefined],
  [2, "°C", { unit: "°F", min: 0, max: 10 }, 3.6],
  [2, "°C", { unit: "°F", min: 33, max: 45 }, 35.6],
  [2, "°C", { unit: "°F", formerUsual: 5, usual: 9 }, 3.6],
  [2, "°C", { unit: "°F", formerUsual: -18, usual: 0 }, 35.6],
  [2, "cm", { unit: "mm", usual: 2 }, 20],
])("%s %s for %j is %s", (value, unit, place, wanted) => {
  expect(convertedFor(value, unit, place)).toBe(wanted);
});

test("a measurement of a few kelvins is a difference too", () => {
  expect([converted(2, "K", "Cel"), converted(300, "K", "Cel")]).toEqual([2, 26.85]);
});

test("tardi provision follows the same rule", () => {
  const cell = (field: object) =>
    cellValue("band", { name: "band", type: "number", ...field }, "2", {
      mark: "point",
      separator: ",",
      unit: "°C",
    });
  expect(cell({ unit: "K", initial: 1 })).toBe(2);
  expect(() => cell({ unit: "[degF]", initial: 2 })).toThrow(
    "band is 2 °C, which is 35.6 °F as a temperature, but 3.6 °F as a difference. Give it in °F.",
  );
});
