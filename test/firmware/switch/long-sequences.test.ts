// @module-tag long
/** The switches follow the reference through every sequence of four events, and in their other builds. */

import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import {
  APP,
  type Bench,
  differenceIn,
  EVENTS,
  type SwitchEvent,
  sequencesOf,
  virtualJudge,
} from "../../support/switch/sequences.ts";

const LONG = { timeout: 240_000 };
const differencesIn = await virtualJudge(await builtApp(APP));

test.each(EVENTS)(
  "every sequence of four events that begins with %s does what a person expects",
  LONG,
  async (first) => {
    expect(await differencesIn(sequencesOf(3).map((rest) => [first, ...rest]))).toEqual([]);
  },
);

test("the smallest form does the same", LONG, async () => {
  const judge = await virtualJudge(
    await buildApp({ path: APP, board: "virtual", isDraft: true, isSmallest: true }),
  );
  expect(await judge(sequencesOf(3))).toEqual([]);
});

test.each<SwitchEvent[]>([
  ["run", "run", "run", "urgent-off"],
  ["on", "interlock", "power cut", "its end"],
  ["run", "interlock", "trap", "run"],
  ["trip", "trap", "off", "run"],
  ["on for a while", "power cut", "time", "on"],
  ["on", "run", "power cut", "time"],
])("an emulated Pico agrees on %s, %s, %s, %s", LONG, async (...events) => {
  const board = await picoTarget({ app: APP });
  const rig = new StreamRig(board);
  rig.minor = PROTOCOL_MINOR;
  await board.powerOn();
  const bench: Bench = {
    received: rig.accepted,
    send: (message) => rig.send(message),
    cutPower: () => board.powerCut().then(board.powerOn),
    pass: async (ms) => void (await rig.run(ms)),
    pin: board.pinLevel,
  };
  expect(await differenceIn(bench, events)).toBeUndefined();
});
