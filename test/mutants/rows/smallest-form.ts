/** Bugs in the code that an app gets if it would not fit its slot otherwise. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "smallest form: a component's code is not shortened",
    file: "boards/toolchain/compiler/relocatable/compile.ts",
    find: "isShort(module)",
    replace: "false",
    test: "test/released/image-sizes.test.ts",
  },
  {
    name: "smallest form: a word is not loaded again after a store",
    file: "boards/toolchain/compiler/short/known-values.ts",
    find: 'op === "store" || op === "call"',
    replace: 'op === "call"',
    test: "test/boards/compiler/thumb.test.ts",
  },
  {
    name: "smallest form: an arm overwrites what the other arm reads",
    file: "boards/toolchain/compiler/short/blocks.ts",
    find: "needed.has(def)",
    replace: "branch.uses.includes(def)",
    test: "test/boards/compiler/thumb.test.ts",
  },
  {
    name: "smallest form: a value stays in a register that the callee writes",
    file: "boards/toolchain/compiler/select.ts",
    find: "one.changed?.has(each) ?? true",
    replace: "one.changed === undefined",
    test: "test/boards/compiler/thumb.test.ts",
  },
  {
    name: "smallest form: a large offset passes the shared limit",
    file: "boards/toolchain/compiler/memory.ts",
    find: "Math.min(limit, arena.bytes - (arena.unusedBytes ?? 0))",
    replace: "arena.unusedBytes ? arena.bytes - arena.unusedBytes : limit",
    test: "test/boards/compiler/thumb.test.ts",
  },
  {
    name: "smallest form: globals lie beyond a small arena",
    file: "boards/toolchain/compiler/layout.ts",
    find: "Math.min(unused.to, place.arenaBytes)",
    replace: "unused.to",
    test: "test/boards/compiler/thumb.test.ts",
  },
  {
    name: "smallest form: any index calls a table's only function",
    file: "boards/toolchain/compiler/lower.ts",
    find: 'compare(b, "ne", [index], [first])',
    replace: "0",
    test: "test/boards/compiler/thumb.test.ts",
  },
  {
    name: "smallest form: the checks reject the end of the heap",
    file: "boards/toolchain/build.ts",
    find: "unusedIn(decode(wasm)).lastBytes",
    replace: "0",
    test: "test/released/image-sizes.test.ts",
  },
  {
    name: "smallest form: the collector forgets the gap for a growing array",
    file: "firmware/runtime/collector.ts",
    find: "else moved += gapBytes;",
    replace: "",
    test: "test/boards/typescript/random.test.ts",
  },
  {
    name: "a character overflows its text by one byte",
    file: "firmware/sdk/text.ts",
    find: "length + following >= capacity",
    replace: "length + following > capacity",
    test: "test/boards/sdk-objects.test.ts",
  },
];
