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
  {
    name: "the keys of an object include its symbols",
    file: "boards/toolchain/typescript/extensions.ts",
    find: ' && !key.text.startsWith("\\0"))',
    replace: ")",
    test: "test/boards/typescript/language.test.ts",
  },
  {
    name: "the collector frees the value of a live key of a WeakMap",
    file: "firmware/runtime/collector.ts",
    find: "hasMarked = true;",
    replace: "",
    test: "test/boards/typescript/language.test.ts",
  },
  {
    name: "a WeakMap keeps its keys alive",
    file: "firmware/runtime/collector.ts",
    find: " || !isAlive(load<u32>(entry, WEAK_KEY))",
    replace: "",
    test: "test/boards/typescript/reflection.test.ts",
  },
  {
    name: "a package that built without a WeakMap is refused for finding one",
    file: "boards/toolchain/typescript/lower.ts",
    find: "if (older.problems.length === 0) return older;",
    replace: "",
    test: "test/boards/typescript/reflection.test.ts",
  },
  {
    name: "the editor offers methods that firmware lacks",
    file: "scripts/editor-library.ts",
    find: '.kind === "missing";',
    replace: '.kind === "nullish";',
    test: "test/boards/typescript/editor.test.ts",
  },
  {
    name: "a function in parentheses has no name",
    file: "boards/toolchain/typescript/syntax.ts",
    find: "while (ts.isParenthesizedExpression(parent)) parent = parent.parent;",
    replace: "",
    test: "test/boards/typescript/reflection.test.ts",
  },
  {
    name: "a package can assign to a constant",
    file: "boards/toolchain/typescript/variables.ts",
    find: "& ts.NodeFlags.Const && isJavaScript(declaration)",
    replace: "& 0",
    test: "test/boards/typescript/reflection.test.ts",
  },
  {
    name: "the prototype of a class is not that of its objects",
    file: "firmware/typescript/library/object.ts",
    find: " || (object !== this && isClassPrototypeOf(this, object))",
    replace: "",
    test: "test/boards/typescript/reflection.test.ts",
  },
];
