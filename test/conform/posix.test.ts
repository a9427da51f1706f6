// @needs gcc
/** The board suites on the port for Linux. */

import { posixTarget } from "../support/boards/posix-target.ts";
import { type BoardSuite, boardSuite } from "./board-suite.ts";
import { laterSuite } from "./later-suite.ts";
import { lackingSuite, serviceSuite } from "./service-suite.ts";
import { stampSuite } from "./stamp-suite.ts";

/** The process's clock runs faster than the wall's, so that its timeouts do not take the suite's time. */
const POSIX_SCALE = 10;

const board: BoardSuite = {
  name: "posix",
  open: (options) => posixTarget({ ...options, timeScale: POSIX_SCALE }),
  canCutPower: true,
};
for (const suite of [boardSuite, stampSuite, laterSuite, serviceSuite, lackingSuite]) suite(board);
