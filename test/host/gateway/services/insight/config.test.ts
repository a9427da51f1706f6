/** Which rules for tuning the configuration accepts. */

import { Value } from "typebox/value";
import { expect, test, vi } from "vitest";
import {
  checkGatewayTuning,
  checkTuning,
  GatewayTuningRules,
  Tuning,
} from "../../../../../host/gateway/services/insight/config.ts";
import { range } from "../../../../support/small-fakes.ts";

const RULE = { device: "pot", setting: "ms", metric: "power", better: "less", readings: 20 } as const;
const OWN = {
  setting: "store.syncDelayMs",
  min: 0,
  max: 10,
  metric: "syncs",
  storeMsMax: 9,
  readings: 20,
} as const;

test.each([
  [[{ min: 0, max: 1 }], undefined],
  [[{ choices: [1, 2] }], undefined],
  [[{ min: 0 }], "either min and max"],
  [[{}], "either min and max"],
  [[{ min: 0, max: 1, choices: [1, 2] }], "either min and max"],
  [[{ min: 1, max: 1 }], "min must be below max"],
  [[{ choices: [1, "2"] }], "all numbers"],
  [[{ choices: [1, 1] }], "a choice twice"],
  [
    [
      { min: 0, max: 1 },
      { min: 0, max: 2 },
    ],
    "ms of pot twice",
  ],
  [
    [
      { min: 0, max: 1 },
      { min: 0, max: 1, device: "b" },
      { min: 0, max: 1, setting: "b" },
    ],
    undefined,
  ],
])("the device rules %j have the problem %s", (rules, problem) => {
  const add = vi.fn();
  checkTuning(
    rules.map((rule) => ({ ...RULE, ...rule })),
    add,
  );
  expect(add.mock.calls).toEqual(
    problem ? [[["tuning", rules.length - 1], expect.stringContaining(problem)]] : [],
  );
});

test.each([
  [[{ max: 1000 }, { setting: "store.syncPauseMs", max: 500 }], 0],
  [[{ max: 1001 }], 1],
  [[{ setting: "store.syncPauseMs", max: 501 }], 1],
  [[{ min: 10 }], 1],
  [[{}, {}], 1],
] as const)("the gateway's rules %j have %i problems", (rules, count) => {
  const add = vi.fn();
  checkGatewayTuning(
    rules.map((rule) => ({ ...OWN, ...rule })),
    add,
  );
  expect(add).toHaveBeenCalledTimes(count);
});

test.each([
  ["readings", 3, 10_000],
  ["min", 0, 1000],
  ["max", 0, 1000],
  ["storeMsMax", 1, 60_000],
])("the gateway's %s goes from %i to %i", (key, low, high) => {
  const fits = (value: number) => Value.Check(GatewayTuningRules, [{ ...OWN, [key]: value }]);
  expect([low - 1, low, high, high + 1].map(fits)).toEqual([false, true, true, false]);
});

test("a device's rule has 2 to 20 choices, and 3 to 10,000 readings", () => {
  const fits = (rule: object) => Value.Check(Tuning, [{ ...RULE, ...rule }]);
  expect([1, 2, 20, 21].map((count) => fits({ choices: range(count) }))).toEqual([false, true, true, false]);
  expect([2, 3, 10_000, 10_001].map((readings) => fits({ readings }))).toEqual([false, true, true, false]);
});
