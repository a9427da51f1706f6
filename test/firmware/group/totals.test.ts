// @module-tag hunt
// @module-tag long
// @module-tag release
/** Every board adds to eight totals. The hunt and a release add a group of five. */
import { ok } from "node:assert/strict";
import { expect, test } from "vitest";
import { openStation, stationApp } from "../../support/group/station.ts";
import { addedBy, PARTS } from "../../support/group/watch-totals.ts";
import { byTier } from "../../support/tier.ts";

const SIZES = byTier({ short: [3], hunt: [3, 5] });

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
