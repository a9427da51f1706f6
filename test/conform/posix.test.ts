// @needs gcc
/** The board suites on the port for Linux. */

import { expect, onTestFinished, test } from "vitest";
import { posixTarget } from "../support/boards/posix-target.ts";
import { StreamRig } from "../support/boards/stream-rig.ts";
import { type BoardSuite, boardSuite, CONFORM_APP } from "./board-suite.ts";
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

test("each state folder has a chip id of its own, which outlasts a power cut", async () => {
  const ids: unknown[] = [];
  for (let boards = 0; boards < 2; boards += 1) {
    const target = await board.open({ app: CONFORM_APP });
    onTestFinished(() => target.close());
    for (let boots = 0; boots < 2; boots += 1) {
      const rig = new StreamRig(target);
      await target.powerOn();
      await rig.open();
      ids.push(rig.hello?.chipId);
      await target.powerCut();
    }
  }
  expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 0, 2, 2]);
});
