// @needs qemu-arm
/** The suites on the Cortex-M3 under QEMU. It runs in the wall's time, so the hunt has the long ones. */
import { mps2Target } from "../support/boards/mps2-target.ts";
import { IS_HUNT } from "../support/tier.ts";
import { type BoardSuite, boardSuite } from "./board-suite.ts";
import { laterSuite } from "./later-suite.ts";
import { lackingSuite, serviceSuite } from "./service-suite.ts";
import { stampSuite } from "./stamp-suite.ts";

const board: BoardSuite = { name: "mps2", open: mps2Target, canCutPower: true };
serviceSuite(board);
lackingSuite(board);
if (IS_HUNT) for (const suite of [boardSuite, stampSuite, laterSuite]) suite(board);
