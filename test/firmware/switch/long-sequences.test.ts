// @module-tag hunt
// @module-tag release
/**
 * The switches follow the reference through sequences of four events, and in their other builds. The long form
 * plays every sequence, and the short one a sample.
 */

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
import { byTier } from "../../support/tier.ts";

const LONG = { timeout: 240_000 };
/** The short stride shares no factor with the count of events, so each event comes at each place. */
const STRIDE = byTier({ short: 17, hunt: 1 });
const differencesIn = await virtualJudge(await builtApp(APP));
const sampleOf = (length: number) => sequencesOf(length).filter((_, at) => at % STRIDE === 0);

test.each(EVENTS)(
  "sequences of four events that begin with %s do what a person expects",
  LONG,
  async (first) => {
    expect(await differencesIn(sampleOf(4).filter(([event]) => event === first))).toEqual([]);
  },
);

test("the smallest form does the same", LONG, async () => {
  const judge = await virtualJudge(
    await buildApp({ path: APP, board: "virtual", isDraft: true, isSmallest: true }),
  );
  expect(await judge(sampleOf(3))).toEqual([]);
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
