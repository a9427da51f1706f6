// @module-tag hunt
// @needs arm-gcc cmake qemu-arm qemu-riscv riscv-gcc
/** The board suites on what `tardi build --sdk cmake` exports, inside a program for Arm or RISC-V. */
import { componentTarget } from "../support/boards/component-target.ts";
import { drawVariants, IS_HUNT } from "../support/tier.ts";
import { type BoardSuite, boardSuite } from "./board-suite.ts";
import { laterSuite } from "./later-suite.ts";
import { lackingSuite, serviceSuite } from "./service-suite.ts";
import { stampSuite } from "./stamp-suite.ts";

for (const name of drawVariants(["cortex-m3", "rv32imc"] as const)) {
  const board: BoardSuite = { name, open: (options) => componentTarget(name, options), canCutPower: true };
  boardSuite(board);
  if (IS_HUNT) for (const suite of [stampSuite, laterSuite, serviceSuite, lackingSuite]) suite(board);
}
