// @module-tag hunt
// @module-tag release
/** Cuts a board's power at each of its writes to flash, during an election, a change and a replacement. */
import { deepEqual, ok } from "node:assert/strict";
import { expect, test } from "vitest";
import type { Board } from "../../../host/simulation/tools/site/devices/board.ts";
import { openStation, type Station, stationApp } from "../../support/group/station.ts";
import { TAKEOVER_MS_MAX } from "../../support/group/storm.ts";
import { byTier, IS_HUNT } from "../../support/tier.ts";

const app = stationApp();
const CUTS = byTier({ short: ["cut-during"], hunt: ["cut-before", "cut-during", "cut-after"] } as const);

/** What the group has confirmed, and what it may have taken beyond that. */
interface Ledger {
  levels: number[];
  least: number;
  most: number;
}

const attempt = (work: Promise<number>): Promise<boolean> =>
  work.then(
    (result) => result === 1,
    () => false,
  );

const STORIES: Record<string, (station: Station, ledger: Ledger) => Promise<void>> = {
  election: async ({ simulation, running, cutPower }) => {
    const restore = cutPower(running()[0] as number);
    await simulation.pass("11s");
    restore();
  },
  change: async ({ command }, ledger) => {
    const level = ((ledger.levels[0] as number) + 1) % 100;
    ledger.levels = (await attempt(command(3, "set", level))) ? [level] : [level, ...ledger.levels];
    ledger.most += 1;
    if (await attempt(command(3, "add", 1))) ledger.least += 1;
  },
  replacement: async ({ simulation, group, running }) => {
    group.boards[running()[0] === 1 ? 1 : 0]?.replace();
    await simulation.pass("10s");
  },
};

/** The short form cuts one board in each story: the leader, or the board that becomes it. */
const LEADERS: Record<string, number> = { election: 2, change: 1, replacement: 1 };
const CASES = Object.keys(STORIES)
  .flatMap((story) => CUTS.flatMap((cut) => [1, 2, 3].map((number) => ({ story, cut, number }))))
  .filter(({ story, number }) => IS_HUNT || number === LEADERS[story]);

test.each(CASES)(
  "$story: a $cut of each write of board $number breaks no promise",
  async ({ story, cut, number }) => {
    const station = await openStation(app);
    const { simulation, site, group, running, reported, command } = station;
    const board = group.boards[number - 1] as Board<unknown>;
    const ledger: Ledger = { levels: [10], least: 0, most: 0 };
    await STORIES.change?.(station, ledger);
    let cuts = 0;
    for (let wanted = 1; cuts === wanted - 1; wanted += 1) {
      // Each round begins with the duty at board 1.
      if (running()[0] !== 1) await STORIES.election?.(station, ledger);
      await simulation.pass(story === "change" && wanted > 20 ? "15m" : "15s");
      let writes = 0;
      board.onFlashWrite = () => {
        writes += 1;
        if (writes !== wanted) return undefined;
        cuts += 1;
        simulation.after(0, () => site.inject("power cut", { at: board.id, for: "1s" }));
        return cut;
      };
      await STORIES[story]?.(station, ledger);
      await simulation.pass("2s");
      board.onFlashWrite = () => undefined;
      await simulation.until(() => running().length === 1, TAKEOVER_MS_MAX);
      await simulation.until(() => reported("pumps").toSorted().join() === "duty,standby,voter", "30s");
      await simulation.pass("5s");
      const [level] = reported("level");
      ok(ledger.levels.includes(level as number), `The level is ${level} after write ${wanted}.`);
      deepEqual(reported("level"), [level, level, level]);
      ledger.levels = [level as number];
      const sums = [];
      for (const at of [1, 2, 3]) for (const part of [0, 1]) sums.push(await command(at, "saved", part));
      const [sum = -1] = sums;
      ok(
        sum >= ledger.least && sum <= ledger.most && sums.every((one) => one === sum),
        `The totals are ${sums} after write ${wanted}.`,
      );
      Object.assign(ledger, { least: sum, most: sum });
    }
    expect(cuts).toBeGreaterThan(1);
  },
);
