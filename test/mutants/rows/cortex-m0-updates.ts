/** Faults in the updates of a Pico W, and of other programs for a Cortex-M0. */
import type { Mutant } from "../table.ts";

const COMPILER = "test/boards/compiler/relocatable.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "Cortex-M0 updates: a misaligned access faults",
    file: "boards/toolchain/compiler/thumb1/stubs.ts",
    find: '{ is: "branch", condition: "ne", to: misaligned },',
    replace: "",
    test: COMPILER,
  },
  {
    name: "Cortex-M0 updates: a misaligned halfword keeps old upper bits",
    file: "boards/toolchain/compiler/thumb1/stubs.ts",
    find: "bytes < 4 ? clearWord",
    replace: "bytes < 2 ? clearWord",
    test: COMPILER,
  },
  {
    name: "Cortex-M0 updates: the stack has no limit",
    file: "boards/toolchain/compiler/thumb1/stubs.ts",
    find: '...loadContext(0, "stackLimit")',
    replace: 'thumb.immediate("mov", 0, 0)',
    test: COMPILER,
  },
  {
    name: "Cortex-M0 updates: a far jump loses its target",
    file: "boards/toolchain/compiler/thumb/stubs.ts",
    find: '[thumb.anyRegisters("add", 0, codeRegister)]',
    replace: '[thumb.anyRegisters("mov", 0, codeRegister)]',
    test: COMPILER,
  },
  {
    name: "Cortex-M0 updates: a Pico W gets the image of another processor",
    file: "boards/definitions/targets.ts",
    find: 'processor: "cortex-m0"',
    replace: 'processor: "cortex-m4f"',
    test: "test/boards/component/projects.test.ts",
  },
];
