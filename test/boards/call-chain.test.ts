/** Finds the callers of a crash among the words of a native stack, some of which are left over from earlier calls. */
import { expect, test } from "vitest";
import type { Site } from "../../boards/toolchain/back-end/ir.ts";
import { type CodeMap, hangChain, trapChain } from "../../boards/toolchain/debug/call-chain.ts";

const at = (name: string, line: number, calls?: string): Site => [
  { name, place: { file: "app.ts", line }, ...(calls && { calls }) },
];
const CODE: CodeMap = {
  functions: [
    {
      site: at("read", 1),
      address: 0,
      end: 100,
      loops: [
        [0, undefined],
        [40, at("read", 4)],
        [60, undefined],
      ],
    },
    { site: at("tick", 10), address: 100, end: 200, loops: [] },
  ],
  sites: new Map([
    [10, at("read", 2)],
    [20, at("read", 3, "read")],
    [110, at("tick", 11, "read")],
    [120, at("tick", 12, "read")],
  ]),
};
const linesOf = (frames: Site) => frames.map(({ place }) => place?.line);

test("a caller is left out if two words could be it, but not in a recursion", () => {
  expect(linesOf(trapChain(CODE, 10, [120]))).toEqual([2, 12]);
  expect(linesOf(trapChain(CODE, 10, [110, 120]))).toEqual([2]);
  expect(linesOf(trapChain(CODE, 10, [20, 20, 120]))).toEqual([2, 3, 3, 12]);
});

test("a hang has the line of the loop that it is in, and none outside a loop", () => {
  expect(linesOf(hangChain(CODE, [50, 120]))).toEqual([4, 12]);
  expect(linesOf(hangChain(CODE, [70, 120]))).toEqual([undefined, 12]);
});
