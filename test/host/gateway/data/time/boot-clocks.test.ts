/** The time of a board's message on a node that has copied it from another node's log. */
import { expect, test } from "vitest";
import { type BootClock, bootClock, timeOf } from "../../../../../host/gateway/data/state/boot-clocks.ts";

const ORIGIN_MS = 1_000_000;
const METRICS = [{ name: "n", unit: "1" }];

function timeAt(...[row, message, source]: Parameters<typeof bootClock>): number {
  return timeOf(bootClock(row, message, source), message);
}

function rowWith(...boots: BootClock[]) {
  return { boots, lastSeenMs: ORIGIN_MS + 90_000 };
}

test("a message whose hello retention has deleted gets the time at which the site knows its boot began", () => {
  const row = rowWith({ boot: 1, originMs: ORIGIN_MS, origins: { later: ORIGIN_MS }, metrics: METRICS });
  expect(timeAt(row, { boot: 1, uptimeUs: 11_000_000 }, "removed")).toBe(ORIGIN_MS + 11_000);
  // The node's other messages keep their distance to the first, even if the origin is corrected meanwhile.
  (row.boots[0] as BootClock).originMs += 3000;
  expect(timeAt(row, { boot: 1, uptimeUs: 11_500_000 }, "removed")).toBe(ORIGIN_MS + 11_500);
});

test("a boot that never said hello to a node ends where the next began, whatever other nodes have guessed", () => {
  const guessed = { boot: 1, originMs: 5, origins: { other: 5 }, metrics: METRICS };
  const row = rowWith(guessed, {
    boot: 2,
    originMs: ORIGIN_MS,
    origins: { own: ORIGIN_MS },
    metrics: METRICS,
  });
  expect(timeAt(row, { boot: 1, uptimeUs: 11_000_000 }, "own")).toBe(ORIGIN_MS);
});
