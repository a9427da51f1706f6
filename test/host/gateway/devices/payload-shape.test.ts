/** A payload's numbers are read without parsing it, and must be those that JSON.parse() reads. */
import { expect, test } from "vitest";
import { hasShape, numbersIn, shapeOf } from "../../../../host/gateway/devices/plain/payload-shape.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { seedOr } from "../../../support/tier.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const SHAPE = shapeOf(bytes('{"co2":400,"state_l1":-0.5}'));

test.each([
  ['{"co2":-1.25,"state_l1":7}', true],
  ['{"co3":400,"state_l1":7}', false],
  ['{"co2":400,"state_l2":7}', false],
  ['{"co2":null,"state_l1":7}', false],
  ['{"co2":4e2,"state_l1":7}', false],
  ['{"co2":,"state_l1":7}', false],
  ['{"co2":400,"state_l1":7} ', false],
  ['{"co2":400,"state_l1":7', false],
])("%s has the shape: %s", (text, expected) => {
  expect(hasShape(bytes(text), SHAPE)).toBe(expected);
});

test("a number is read as JSON.parse() reads it, or not at all", () => {
  const random = seededRandom(seedOr(1));
  let read = 0;
  for (let round = 0; round < 5000; round += 1) {
    const chars = Array.from({ length: 1 + (random.u32() % 18) }, () => "00123456789."[random.u32() % 12]);
    const text = `{"co2":${random.u32() % 2 ? "-" : ""}${chars.join("")},"state_l1":0}`;
    const numbers = hasShape(bytes(text), SHAPE) ? numbersIn(bytes(text), SHAPE) : undefined;
    if (numbers === undefined) continue;
    expect(numbers, text).toEqual(Object.values(JSON.parse(text)));
    read += 1;
  }
  expect(read).toBeGreaterThan(2000);
});
