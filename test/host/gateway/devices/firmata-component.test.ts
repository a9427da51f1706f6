/** Which components a Firmata board may have, and which values they take. */
import { expect, test } from "vitest";
import {
  type Component,
  componentProblems,
  problemWith,
  unitOf,
} from "../../../../host/gateway/devices/firmata/component.ts";

test.each([
  ["relay", [true, false], [1]],
  ["led", [true, 0, 100], [-1, 101, "5"]],
  ["servo", [0, 180], [181, true]],
  ["button", [], [true]],
  ["sensor", [], [1]],
] as const)("a %s takes %j, but not %j", (kind, taken, others) => {
  expect(
    [...taken, ...others].filter((value) => problemWith({ name: "c", kind }, value) === undefined),
  ).toEqual(taken);
});

test.each<[Partial<Component>, string?]>([
  [{ kind: "led", pin: 3 }],
  [{ kind: "thermometer", analog: 1, controller: "LM35" }],
  [{ kind: "sensor", analog: 1, low: 1 }],
  [{ kind: "led", pin: 3, name: "a" }, "another component"],
  [{ kind: "led", pin: 2 }, "pin 2 is already used"],
  [{ kind: "sensor", analog: 0 }, "A0 is already used"],
  [{ kind: "led" }, "digital pin"],
  [{ kind: "led", pin: 3, analog: 1 }, "digital pin"],
  [{ kind: "sensor" }, "analog channel"],
  [{ kind: "sensor", analog: 1, pin: 3 }, "analog channel"],
  [{ kind: "thermometer", analog: 1 }, "its controller"],
  [{ kind: "sensor", analog: 1, low: 100 }, "must differ"],
  [{ kind: "sensor", analog: 1, high: 0 }, "must differ"],
])("a third component %j", (component, ...words) => {
  const all: Component[] = [
    { name: "a", kind: "relay", pin: 2 },
    { name: "b", kind: "sensor", analog: 0 },
    { name: "c", kind: "led", ...component },
  ];
  expect(componentProblems(all)).toEqual(
    words.map((part = "") => ({ at: 2, message: expect.stringContaining(part) })),
  );
});

test("a thermometer reads degrees Celsius, and a sensor percent unless it has a unit", () => {
  expect([
    unitOf({ name: "c", kind: "thermometer" }),
    unitOf({ name: "c", kind: "sensor" }),
    unitOf({ name: "c", kind: "sensor", unit: "V" }),
  ]).toEqual(["Cel", "%", "V"]);
});
