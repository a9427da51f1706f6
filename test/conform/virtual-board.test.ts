/** What every board's system promises, on the cheapest board. board.test.ts has the other boards and suites. */
import { virtualTarget } from "../support/boards/virtual-target.ts";
import { boardSuite } from "./board-suite.ts";

boardSuite({ name: "virtual", open: virtualTarget, canCutPower: true });
