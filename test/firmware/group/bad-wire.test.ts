// @module-tag release
/** A group on a bad wire, judged by its relays. The hunt and a release try all periods and shares of noise. */
import { expect, test } from "vitest";
import { type LooseWire, PumpJudge, shake } from "../../support/group/pump-judge.ts";
import { buildGroup, running, type Strap, settled } from "../../support/group/rig.ts";
import { TAKEOVER_MS_MAX } from "../../support/group/storm.ts";
import { byTier, drawVariants, IS_HUNT } from "../../support/tier.ts";

const start = await buildGroup();
type Case = LooseWire & { readonly straps: readonly Strap[] };

const SHORT: readonly Case[] = [
  { number: 1, openMs: 6000, closedMs: 1200, straps: [] },
  { number: 1, openMs: 2600, closedMs: 60, direction: "send", straps: [] },
];
const ALL = [300, 1000, 1500, 1900, 2600, 4000, 6000, 7700, 9000].flatMap((openMs) =>
  [60, 300, 1200, 4000].flatMap((closedMs): Case[] => [
    { number: 1, openMs, closedMs, straps: [] },
    { number: 1, openMs, closedMs, direction: closedMs % 600 === 0 ? "send" : "receive", straps: [] },
    { number: closedMs < 1000 ? 1 : 2, openMs, closedMs, straps: ["five"] },
  ]),
);

test.each(IS_HUNT ? drawVariants(ALL, 20) : SHORT)(
  "a wire at board $number of $straps that is open for $openMs ms and closed for $closedMs ms ($direction) costs one takeover at most",
  async ({ straps, ...wire }) => {
    const group = await settled(await start(straps));
    const judge = new PumpJudge(group);
    await shake(group, wire, byTier({ short: 20_000, hunt: 45_000 }));
    expect([judge.overlaps, judge.starts, running(group).length]).toEqual([0, judge.takeovers, 1]);
    expect(judge.takeovers).toBeLessThanOrEqual(wire.number === 1 ? 1 : 0);
    expect(judge.idleMs).toBeLessThan(TAKEOVER_MS_MAX);
  },
);

const NOISES = [0.003, 0.01, 0.02, 0.03, 0.05].flatMap((share) =>
  ([[], ["five"], ["enablePin"]] as const).map((straps) => ({ share, straps })),
);

test.each(IS_HUNT ? drawVariants(NOISES, 4) : [{ share: 0.05, straps: [] }])(
  "noise in $share of the characters costs $straps no lease",
  async ({ share, straps }) => {
    const group = await settled(await start(straps));
    const judge = new PumpJudge(group);
    group.line.setNoise(share);
    await group.clock.advance(byTier({ short: "15s", hunt: "5m" }));
    expect([judge.availability, judge.starts]).toEqual([1, 0]);
  },
);
