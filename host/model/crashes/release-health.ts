/** Adds up what boards or sites know of their releases, and compares each release with the one before it. */
import type { ReleaseHealth } from "../service/crashes.ts";
import { unitTimeText } from "../wording/crashes.ts";

/** The part of one board or of one site. */
export type ReleaseShare = Omit<ReleaseHealth, "crashesPerUnitDay" | "restartsPerUnitDay" | "comparison">;

const DAY_MS = 86_400_000;
/** A difference counts when it is so many standard deviations. Chance gives that in about 1 of 40 comparisons. */
const SIGMAS = 2;

export function releaseHealthOf(shares: Iterable<ReleaseShare>): readonly ReleaseHealth[] {
  const sums = new Map<string, ReleaseShare>();
  for (const share of shares) {
    const key = `${share.app}\n${share.version}`;
    const sum = sums.get(key);
    sums.set(key, sum === undefined ? share : added(sum, share));
  }
  const all = [...sums.values()].sort((a, b) => b.sinceMs - a.sinceMs);
  return all.map((release, at) => {
    const { crashes, restarts, runningMs } = release;
    const days = runningMs / DAY_MS;
    const before = all.slice(at + 1).find(({ app }) => app === release.app);
    return {
      ...release,
      ...(days >= 1 && { crashesPerUnitDay: crashes / days, restartsPerUnitDay: restarts / days }),
      ...(before && { comparison: comparisonOf(release, before) }),
    };
  });
}

/**
 * Returns by how many standard deviations the second count is higher than the first, if both come at the same rate. Of
 * their sum, the second then gets a binomial share, which is that of its time.
 */
export function excessOf(was: number, is: number, shareOfTime = 0.5): number {
  const variance = (was + is) * shareOfTime * (1 - shareOfTime);
  return variance === 0 ? 0 : (is - (was + is) * shareOfTime) / Math.sqrt(variance);
}

function comparisonOf(release: ReleaseShare, before: ReleaseShare): NonNullable<ReleaseHealth["comparison"]> {
  const { version } = before;
  const shareOfTime = Math.max(release.runningMs, 1) / Math.max(release.runningMs + before.runningMs, 2);
  const excess = excessOf(before.crashes, release.crashes, shareOfTime);
  // A single crash in a short time is many deviations, and still no rate.
  if (excess >= SIGMAS && release.crashes > 1)
    return { version, verdict: "worse", text: `It crashes more often than ${version}.` };
  if (excess <= -SIGMAS && before.crashes > 1)
    return { version, verdict: "better", text: `It crashes less often than ${version}.` };
  const shorter = release.runningMs <= before.runningMs ? release : before;
  // Even a release that never crashes could not yet show that it is better.
  const isTooSoon = before.crashes > 1 && excessOf(before.crashes, 0, shareOfTime) > -SIGMAS;
  if (shorter.runningMs >= DAY_MS && !isTooSoon)
    return { version, verdict: "no-clear-difference", text: `It crashes about as often as ${version}.` };
  const text = `There is too little running time to compare it with ${version}${shorter === before ? ", which" : ". It"} has run for ${unitTimeText(shorter.runningMs)}.`;
  return { version, verdict: "too-little-time", text };
}

function added(a: ReleaseShare, b: ReleaseShare): ReleaseShare {
  const heap = least(a.leastFreeHeapBytes, b.leastFreeHeapBytes);
  const stack = least(a.leastFreeStackBytes, b.leastFreeStackBytes);
  return {
    app: a.app,
    version: a.version,
    sinceMs: Math.min(a.sinceMs, b.sinceMs),
    units: a.units + b.units,
    unitsEver: a.unitsEver + b.unitsEver,
    runningMs: a.runningMs + b.runningMs,
    crashes: a.crashes + b.crashes,
    restarts: a.restarts + b.restarts,
    ...(heap !== undefined && { leastFreeHeapBytes: heap }),
    ...(stack !== undefined && { leastFreeStackBytes: stack }),
  };
}

export function least(a: number | undefined, b: number | undefined): number | undefined {
  return a === undefined || (b !== undefined && b < a) ? b : a;
}
