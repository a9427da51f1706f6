/** Bugs that make the built-ins of an app in TypeScript differ from Node's without a word. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "the prototype of a class has no keys",
    file: "boards/toolchain/typescript/standard-properties.ts",
    find: "hidden: prototypeKeysOf(outer, target),",
    replace: "",
    test: "test/boards/typescript/reflection.test.ts",
  },
  {
    name: "a method of Array gives its callback a copy of a typed array",
    file: "boards/toolchain/typescript/standard-properties.ts",
    find: "if (generic !== undefined)",
    replace: "if (generic === null)",
    test: "test/boards/typescript/reflection.test.ts",
  },
  {
    name: "a function in a block stays there outside strict mode",
    file: "boards/toolchain/typescript/hoisting.ts",
    find: "if (!isMentioned ||",
    replace: "if (isMentioned ||",
    test: "test/boards/typescript/reflection.test.ts",
  },
  {
    name: "the build is silent about an operation that throws for some values",
    file: "boards/toolchain/typescript/translate.ts",
    find: ", ...lowered.risks]",
    replace: "]",
    test: "test/boards/typescript/reflection.test.ts",
  },
];
