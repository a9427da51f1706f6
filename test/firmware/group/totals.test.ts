// @module-tag hunt
// @module-tag long
// @module-tag release
/** Every board adds to eight totals. The hunt and a release add a group of five, and a release watches for a week. */
import { ok } from "node:assert/strict";
import { expect, test } from "vitest";
import { openStation, type Station, stationApp, TOTALS } from "../../support/group/station.ts";
import { byTier, IS_RELEASE } from "../../support/tier.ts";

/** The reference gives this time for a board with more than four totals. */
const SAVED_MINUTES = 40;
const SIZES = byTier({ short: [3], hunt: [3, 5] });
const PARTS = Array.from({ length: TOTALS }, (_, at) => at);

async function addedBy({ group, command }: Station): Promise<number> {
  let sum = 0;
  for (const at of group.boards.keys()) sum += await command(at + 1, "added");
  return sum;
}

test.each(SIZES)(
  "in a group of %i, each total is saved in its stated time",
  async (size) => {
    const station = await openStation(stationApp({ size, isCounting: true }));
    // The first hours use up what a board may write ahead of its share.
    const minutes = IS_RELEASE ? 7 * 1440 : 180;
    let worst = 0;
    // Each look comes just before the boards save.
    await station.simulation.pass("9m");
    for (let minute = 9; minute < minutes; minute += 10) {
      const added = await addedBy(station);
      for (const part of PARTS) {
        const saved = await station.command(size, "saved", part);
        ok(added - saved <= size * SAVED_MINUTES, `A total lacks ${added - saved} after ${minute} minutes.`);
        for (let number = 1; number <= size; number += 1)
          worst = Math.max(worst, (await station.command(number, "value", part)) - saved);
      }
      ok(worst <= SAVED_MINUTES, `A board has held an amount for ${worst} minutes.`);
      await station.simulation.pass(600_000 - ((station.simulation.nowMs + 60_000) % 600_000));
    }
    const errors = station.group.boards.map(({ id }) => station.site.gateway.device(id)?.counts.errors);
    expect([errors, station.alerts(), station.starts()]).toEqual([Array(size).fill(0), [], 1]);
  },
  IS_RELEASE ? 3_600_000 : undefined,
);

test.each(SIZES)("in a group of %i, an update and its revert lose nothing of any total", async (size) => {
  const station = await openStation(stationApp({ size, isCounting: true }));
  const { simulation, site, group, command } = station;
  const isAt = (wanted: string) => () =>
    site.gateway.devices().every(({ version, firmware }) => version === wanted && !firmware?.isOnTrial);
  const expectWhole = async (): Promise<void> => {
    for (;;) {
      const added = await addedBy(station);
      const sums = [];
      for (const part of PARTS) {
        let sum = await command(1, "saved", part);
        for (let number = 1; number <= size; number += 1)
          sum += (await command(number, "value", part)) - (await command(number, "saved", part));
        sums.push(sum);
      }
      // A board may have counted or saved meanwhile.
      if (added === (await addedBy(station)) && sums.every((sum) => sum === added)) return;
      ok(tries-- > 0, `The boards have added ${added}, but the totals are ${sums}.`);
      await simulation.pass("7s");
    }
  };
  let tries = 2;
  await simulation.pass("8m");
  await group.update("1.1.0");
  await simulation.until(isAt("1.1.0"), "1h");
  await simulation.pass("8m");
  await expectWhole();

  await site.request("rollout/steer", { id: 1, action: "revert" });
  await simulation.until(isAt("1.0.0"), "1h");
  await simulation.pass("20s");
  await expectWhole();
});

test("a board without a majority keeps its amounts through a restart, and counts them once", async () => {
  const station = await openStation(stationApp({ isCounting: true }));
  const { simulation, site, command, cutPower } = station;
  const restores = [2, 3].map(cutPower);
  await simulation.pass("14m");
  await site.request("command", { device: "well-1", name: "restart-app" });
  await simulation.pass("10.5m");
  cutPower(1)();
  await simulation.pass("10s");
  for (const restore of restores) restore();
  await simulation.pass("40s");
  for (const part of PARTS) expect(await command(3, "saved", part)).toBe(24);
});
