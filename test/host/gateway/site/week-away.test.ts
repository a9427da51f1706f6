// @module-tag hunt
// @module-tag long
// @module-tag release
/**
 * Thirty days of a site with a hundred devices, of which a node misses seven. A device says three readings
 * every five minutes, and the log is as much smaller than by default as that is rarer than once a second: it
 * reaches back less than the week. The budget is a thirtieth. `npm test` has the same in catch-up.test.ts.
 */
import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../../../host/gateway/assembly/options.ts";
import { CATCH_UP_BYTES_PER_SECOND } from "../../../../host/gateway/data/copies/budget.ts";
import { NODES, TalkingSite } from "../../../support/gateway/talking-site.ts";
import { timeoutFor } from "../../../support/timeout.ts";

const DAY_MS = 86_400_000;
const EVERY_S = 300;

test("a week away", { timeout: timeoutFor(30, 600_000) }, async () => {
  const logBytesMax = Math.round(DEFAULT_LIMITS.logBytesMax / EVERY_S);
  const budget = CATCH_UP_BYTES_PER_SECOND / 30;
  const site = new TalkingSite({ logBytesMax, everyMs: EVERY_S * 1000 });
  const { clock } = site.world;
  site.copies = { catchUpBytesPerSecond: budget };
  site.segmentBytes = 1024 * 1024;
  // In order, as on a connection.
  site.network.conditions = { loss: 0, duplication: 0, delayMsMin: 0.3, delayMsMax: 0.3 };
  for (const name of NODES) await site.open(name);
  const ids = Array.from({ length: 100 }, (_, at) => `board-${at}`);
  for (const [at, id] of ids.entries()) await site.add(id, NODES[at % 3] as string);
  const own = ids.filter((_, at) => at % 3 === 2);
  const stateBytes = (name: string): number =>
    [...site.node(name).state.range({ from: "readings/", to: "readings0" })].reduce(
      (sum, [key, value]) => sum + key.length + value.length,
      0,
    );

  await site.pass(20 * DAY_MS);
  await site.stop("cellar");
  await site.give(own, "attic");
  await site.pass(7 * DAY_MS);
  const sent = site.watch("cellar");
  const backMs = clock.monotonicMs();
  await site.open("cellar");
  await site.give(own, "cellar");
  let diskBytesMax = 0;
  const secondsUntil = async (isDone: () => boolean): Promise<number> => {
    do {
      await site.pass(1_000);
      diskBytesMax = Math.max(diskBytesMax, site.node("cellar").disk.usedBytes);
    } while (!isDone() && clock.monotonicMs() < backMs + DAY_MS);
    return Math.round((clock.monotonicMs() - backMs) / 1000);
  };
  const servesS = await secondsUntil(() => own.every((id) => site.devices.get(id)?.open));
  const logS = await secondsUntil(() => !site.lacks("cellar", "log"));
  const historyS = await secondsUntil(() => !site.lacks("cellar", "history"));
  const historyBytes = stateBytes("attic");
  site.network.observer = undefined;
  await site.pass(3 * DAY_MS);
  await site.quiet();
  const kept = { attic: stateBytes("attic"), cellar: stateBytes("cellar") };
  console.log({ servesS, logS, historyS, ...sent, budget, logBytesMax, diskBytesMax, historyBytes, kept });

  expect(site.differences("cellar", "attic")).toEqual([]);
  expect(site.misforwarded()).toEqual([]);
  expect(sent.statePages).toBeGreaterThan(0);
  // docs/guides/sites.md states these limits, except the one for the history's time.
  expect(servesS).toBeLessThanOrEqual(10);
  expect(logS).toBeLessThanOrEqual((1.5 * logBytesMax) / budget);
  expect(historyS - logS).toBeLessThanOrEqual((1.5 * historyBytes) / budget);
  expect(diskBytesMax).toBeLessThanOrEqual(logBytesMax + 3 * site.segmentBytes + 2 * 18 * budget);
  expect(kept.cellar).toBeLessThanOrEqual(1.25 * kept.attic);
  await site.close();
});
