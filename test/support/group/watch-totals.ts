/** Watches a group whose boards add to eight totals, and fails if one is saved later than the reference says. */
import { ok } from "node:assert/strict";
import { expect } from "vitest";
import { openStation, type Station, stationApp, TOTALS } from "./station.ts";

/** The reference gives this time for a board with more than four totals. */
const SAVED_MINUTES = 40;
export const PARTS: readonly number[] = Array.from({ length: TOTALS }, (_, at) => at);

export async function addedBy({ group, command }: Station): Promise<number> {
  let sum = 0;
  for (const at of group.boards.keys()) sum += await command(at + 1, "added");
  return sum;
}

export async function expectSavedInTime(size: number, minutes: number): Promise<void> {
  const station = await openStation(stationApp({ size, isCounting: true }));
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
}
