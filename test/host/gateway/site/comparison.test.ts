// @module-tag slow
/** Nodes compare their histories by content, repair what one lacks, and report what they cannot repair. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { ROUND_PAUSE_MS } from "../../../../host/gateway/data/copies/comparison.ts";
import { lackedOf } from "../../../../host/store/history/difference.ts";
import { History } from "../../../../host/store/history/history.ts";
import { NODES, TalkingSite } from "../../../support/gateway/talking-site.ts";

let site: TalkingSite;
let beganMs: number;
beforeEach(async () => {
  site = new TalkingSite({ logBytesMax: 1e9, everyMs: 2_000 });
  for (const name of NODES) await site.open(name);
  await site.add("one", "attic");
  beganMs = site.world.clock.wallMs();
  await site.pass(30_000);
});
afterEach(() => site.close());

/** Gives one node readings that are in no log, as if the others had dropped them. */
async function addOnlyAt(name: string, points: readonly (readonly [timeMs: number, value: number])[]) {
  const readings = points.map(([timeMs, value]) => ({ device: "one", metric: "temperature", timeMs, value }));
  await site
    .node(name)
    .state.transaction((transaction) => void new History().appendAll(transaction, readings));
}
const alertsOf = (name: string) => site.gateway(name).errorMonitor.raised();
const viewsOf = (name: string) => site.gateway(name).info().shared?.copies ?? [];

test("equal histories are compared and left as they are while a device keeps talking", async () => {
  await site.pass(2 * ROUND_PAUSE_MS);
  await site.quiet();
  expect(site.differences("attic", "barn")).toEqual([]);
  expect(NODES.flatMap(alertsOf)).toEqual([]);
  expect(viewsOf("attic")).toMatchObject([
    { comparedMs: expect.any(Number) },
    { comparedMs: expect.any(Number) },
  ]);
});

test("each node gets the readings that only another has, once, also in its roll-ups", async () => {
  const many = Array.from(
    { length: 9_000 },
    (_, at) => [beganMs - 3_600_000 + at * 100, 1_000.5 + (at % 3)] as const,
  );
  await addOnlyAt("attic", many);
  await addOnlyAt("cellar", [[beganMs - 500, -1.5]]);
  await site.pass(3 * ROUND_PAUSE_MS);
  await site.quiet();
  const expected = (site.said.get("one") ?? 0) + many.length + 1;
  const raw = NODES.map((name) => site.values(name, "one"));
  expect(raw.map(({ length }) => length)).toEqual([expected, expected, expected]);
  expect(raw[1]).toEqual(raw[0]);
  expect(raw[2]).toEqual(raw[0]);
  const hours = site.chart("barn", { device: "one", metric: "temperature", resolution: "hour" });
  expect(hours.reduce((sum, { count = 1 }) => sum + count, 0)).toBe(expected);
  expect(NODES.flatMap(alertsOf)).toEqual([]);
});

test("a reading that two nodes have at different times is not doubled, and raises an alert until it agrees", async () => {
  await site.stop("cellar");
  await addOnlyAt("attic", [[beganMs - 3_600_000, 77.5]]);
  await addOnlyAt("barn", [[beganMs - 60_000, 77.5]]);
  await site.pass(2 * ROUND_PAUSE_MS);
  expect(site.values("attic", "one").filter(([, value]) => value === 77.5)).toHaveLength(1);
  expect(alertsOf("attic")).toMatchObject([
    {
      code: "HISTORY_DIFFERS",
      message: expect.stringMatching(/node barn disagree on the time of 1 reading of one/),
    },
  ]);
  expect(viewsOf("barn")).toContainEqual(expect.objectContaining({ gateway: "attic", differs: true }));
  await addOnlyAt("attic", [[beganMs - 60_000, 77.5]]);
  await site.pass(3 * ROUND_PAUSE_MS);
  expect([...alertsOf("attic"), ...alertsOf("barn")]).toEqual([]);
});

test("a reading that two nodes timed a second apart is the same reading", () => {
  const [own, theirs] = [
    [{ timeMs: 1_000, value: 5 }],
    [2_000, 3_000].map((timeMs) => ({ timeMs, value: 5 })),
  ];
  expect(lackedOf({ own, theirs }, () => false)).toEqual({ lacked: [theirs[1]], misplaced: 0 });
});
