/** The cycles of each instruction go to the chain of calls that it ran in. */
import { expect, test } from "vitest";
import { type Call, CallTree } from "../../../boards/simulators/pico/call-tree.ts";

const [A, B, GATE, ELSEWHERE] = [100, 200, 300, 400];
const RANGES = [
  { name: "a", address: A, end: A + 10 },
  { name: "b", address: B, end: B + 10 },
  { name: "gate", address: GATE, end: GATE + 10, isGate: true },
];

/** Counts one cycle for each pair of a program counter and a stack pointer. */
function cyclesOf(...steps: readonly (readonly [pc: number, sp: number])[]): Record<string, number> {
  const tree = new CallTree(RANGES);
  for (const [pc, sp] of steps) tree.count(pc, sp, 1);
  const chains = ({ callees }: Call<{ name: string }>, before: string): [string, number][] =>
    [...callees.values()].flatMap((call) => {
      const chain = `${before}/${call.range?.name ?? "system"}`;
      return [[chain, call.cycles], ...chains(call, chain)];
    });
  return Object.fromEntries(chains(tree.root, ""));
}

test("functions that call each other return to the right depth", () => {
  expect(cyclesOf([A, 90], [B, 80], [A, 70], [B + 4, 70], [A + 4, 80], [ELSEWHERE, 90])).toEqual({
    "/a": 2,
    "/a/b": 2,
    "/a/b/a": 1,
    "/system": 1,
  });
});

test("the code behind a gate counts for the gate, and an interrupt does not count for the app", () => {
  expect(cyclesOf([A, 90], [GATE, 80], [ELSEWHERE, 80], [A + 4, 80], [ELSEWHERE, 48], [A + 6, 80])).toEqual({
    "/a": 3,
    "/a/gate": 2,
    "/a/system": 1,
  });
});
