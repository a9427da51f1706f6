// @module-tag hunt
// @module-tag release
// @needs arm-gcc qemu-arm
/** The suites on QEMU's micro:bit. They run in the wall's time, so only the hunt has them. */
import { describe } from "vitest";
import { MICROBIT, microbitTarget } from "../support/boards/microbit-target.ts";
import { type BoardSuite, boardSuite } from "./board-suite.ts";
import { laterSuite } from "./later-suite.ts";
import { serviceSuite } from "./service-suite.ts";
import { stampSuite } from "./stamp-suite.ts";

const board: BoardSuite = { name: "microbit", open: microbitTarget, canCutPower: true, lacksPwm: true };
/** The service suite's app takes 15 KB. The base keeps its own sizes, and QEMU adds RAM for the app. */
const { ram } = MICROBIT;
const enlarged = { ...MICROBIT, ram: { ...ram, bytes: 32_768, app: { ...ram.app, bytes: 16_384 } } };

describe("on QEMU", () => {
  for (const suite of [boardSuite, stampSuite, laterSuite]) suite(board);
  serviceSuite({ ...board, open: (options) => microbitTarget(options, enlarged) });
});
