// @module-tag long
// @needs gcc
/**
 * The board suites on every board there is. TARDIGRADE_BOARD_PORT=/dev/ttyACM0 adds the one on that port,
 * with the app flashed.
 */
import { picoTarget } from "../support/boards/pico-target.ts";
import { posixTarget } from "../support/boards/posix-target.ts";
import { serialTarget } from "../support/boards/serial-target.ts";
import { virtualTarget } from "../support/boards/virtual-target.ts";
import { IS_DEEP } from "../support/tier.ts";
import { type BoardSuite, boardSuite } from "./board-suite.ts";
import { busSuite } from "./bus-suite.ts";
import { driverSuite } from "./driver-suite.ts";
import { laterSuite } from "./later-suite.ts";
import { lackingSuite, serviceSuite } from "./service-suite.ts";
import { stampSuite } from "./stamp-suite.ts";

const HARDWARE = process.env.TARDIGRADE_BOARD_PORT;
/** The process's clock runs faster than the wall's, so that its timeouts do not take the suite's time. */
const POSIX_SCALE = 10;

const boards: BoardSuite[] = [
  { name: "virtual", open: virtualTarget, canCutPower: true },
  { name: "pico", open: picoTarget, canCutPower: true },
  { name: "pico2", open: (options) => picoTarget({ ...options, board: "pico2" }), canCutPower: true },
  {
    name: "posix",
    open: (options) => posixTarget({ ...options, timeScale: POSIX_SCALE }),
    canCutPower: true,
  },
];
if (HARDWARE !== undefined)
  boards.push({ name: "serial", open: () => serialTarget(HARDWARE), canCutPower: false });
for (const board of boards) {
  boardSuite(board);
  stampSuite(board);
  laterSuite(board);
  // Hardware has the other app in its flash, and no parts.
  if (board.name === "serial") continue;
  serviceSuite(board);
  if (board.name === "posix") lackingSuite(board);
  else {
    busSuite(board);
    driverSuite(board);
  }
}

// Timing on the wires must hold where each miss of the cache takes 4 µs, and an erase 0.4 s.
const harsh: BoardSuite = {
  name: "harsh pico",
  open: (options) => picoTarget({ ...options, harsh: true }),
  canCutPower: true,
};
if (IS_DEEP) {
  busSuite(harsh);
  driverSuite(harsh);
}
