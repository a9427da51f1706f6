// @module-tag long
/**
 * The board suites on the virtual board and the emulated Picos. TARDIGRADE_BOARD_PORT=/dev/ttyACM0 adds the
 * board on that port, with the app flashed.
 */
import { picoTarget } from "../support/boards/pico-target.ts";
import { serialTarget } from "../support/boards/serial-target.ts";
import { virtualTarget } from "../support/boards/virtual-target.ts";
import { IS_HUNT } from "../support/tier.ts";
import { type BoardSuite, boardSuite } from "./board-suite.ts";
import { busSuite } from "./bus-suite.ts";
import { driverSuite } from "./driver-suite.ts";
import { laterSuite } from "./later-suite.ts";
import { serviceSuite } from "./service-suite.ts";
import { stampSuite } from "./stamp-suite.ts";

const HARDWARE = process.env.TARDIGRADE_BOARD_PORT;

const boards: BoardSuite[] = [
  { name: "virtual", open: virtualTarget, canCutPower: true },
  { name: "pico", open: picoTarget, canCutPower: true },
  { name: "pico2", open: (options) => picoTarget({ ...options, board: "pico2" }), canCutPower: true },
];
if (HARDWARE !== undefined)
  boards.push({ name: "serial", open: () => serialTarget(HARDWARE), canCutPower: false });
for (const board of boards) {
  // virtual-board.test.ts runs this suite in `npm test`.
  if (board.name !== "virtual") boardSuite(board);
  // The Pico 2 shares most of its port with the Pico. native/pico2.test.ts has what differs.
  if (board.name === "pico2" && !IS_HUNT) continue;
  stampSuite(board);
  laterSuite(board);
  // Hardware has the other app in its flash, and no parts.
  if (board.name === "serial") continue;
  serviceSuite(board);
  busSuite(board);
  driverSuite(board);
}

// Timing on the wires must hold where each miss of the cache takes 4 µs, and an erase 0.4 s.
const harsh: BoardSuite = {
  name: "harsh pico",
  open: (options) => picoTarget({ ...options, harsh: true }),
  canCutPower: true,
};
if (IS_HUNT) {
  busSuite(harsh);
  driverSuite(harsh);
}
