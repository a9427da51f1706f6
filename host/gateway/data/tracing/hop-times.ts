/** Latency by hop, how busy each is, and what that says. */
import { durationText, HOP_NAMES, HOPS, type Hop, type HopTimes } from "../../../model/service/traces.ts";

/** The newest of each hop count, as far as they ended within WINDOW_MS. */
const SAMPLES_MAX = 2048;
const WINDOW_MS = 300_000;
const SATURATED_SHARE = 0.9;
/** Fewer say nothing about saturation: one message alone keeps its hop busy. */
const SATURATED_COUNT_MIN = 20;
/** All devices share these. */
const SHARED: ReadonlySet<Hop> = new Set(["store", "replicate", "copy", "apply", "forward"]);

interface Ring {
  readonly starts: Float64Array;
  readonly ends: Float64Array;
  count: number;
}

export class HopSamples {
  readonly #rings = new Map<Hop, Ring>();

  add(hop: Hop, startMs: number, endMs: number): void {
    let ring = this.#rings.get(hop);
    if (ring === undefined) {
      ring = { starts: new Float64Array(SAMPLES_MAX), ends: new Float64Array(SAMPLES_MAX), count: 0 };
      this.#rings.set(hop, ring);
    }
    ring.starts[ring.count % SAMPLES_MAX] = startMs;
    ring.ends[ring.count % SAMPLES_MAX] = endMs;
    ring.count += 1;
  }

  times(nowMs: number): HopTimes[] {
    return HOP_NAMES.flatMap((hop) => {
      const { starts = [], ends = [], count = 0 } = this.#rings.get(hop) ?? {};
      const recent = Array.from(
        { length: Math.min(count, SAMPLES_MAX) },
        (_, at) => [starts[at] ?? 0, ends[at] ?? 0] as const,
      ).filter(([, endMs]) => nowMs - endMs <= WINDOW_MS);
      if (recent.length === 0) return [];
      const sorted = Float64Array.from(recent, ([startMs, endMs]) => endMs - startMs).sort();
      const quantile = (share: number): number => sorted[Math.ceil(share * sorted.length) - 1] ?? 0;
      return {
        hop,
        count: sorted.length,
        medianMs: quantile(0.5),
        p99Ms: quantile(0.99),
        meanMs: sorted.reduce((sum, ms) => sum + ms, 0) / sorted.length,
        ...(SHARED.has(hop) && { busyShare: busyShare(recent, nowMs) }),
      };
    });
  }
}

/** Of the time since the first began, the share in which at least one was under way. */
function busyShare(spans: readonly (readonly [number, number])[], nowMs: number): number {
  const inOrder = spans.toSorted(([a], [b]) => a - b);
  const fromMs = inOrder[0]?.[0] ?? nowMs;
  let [busyMs, coveredMs] = [0, fromMs];
  for (const [startMs, endMs] of inOrder) {
    busyMs += Math.max(0, endMs - Math.max(startMs, coveredMs));
    coveredMs = Math.max(coveredMs, endMs);
  }
  return busyMs === 0 ? 0 : busyMs / (Math.max(nowMs, coveredMs) - fromMs);
}

export function verdictOf(hops: readonly HopTimes[]): string {
  const byMean = hops.toSorted((a, b) => b.meanMs - a.meanMs);
  // An app means its batch to wait, so it is told apart.
  const slowest = byMean.find(({ hop }) => hop !== "batch");
  if (slowest === undefined) return "No message has arrived in the last five minutes.";
  const batch = hops.find(({ hop }) => hop === "batch");
  const saturated = byMean.find(
    ({ busyShare = 0, count }) => busyShare >= SATURATED_SHARE && count >= SATURATED_COUNT_MIN,
  );
  return [
    `The slowest hop is ${slowest.hop}, at ${durationText(slowest.meanMs)} on average. It depends on ` +
      `${HOPS[slowest.hop].resource}.`,
    saturated === undefined ? "Nothing is saturated." : `Saturated: ${HOPS[saturated.hop].resource}.`,
    ...(batch !== undefined && batch.meanMs > slowest.meanMs
      ? [`Before that, readings wait ${durationText(batch.meanMs)} for ${HOPS.batch.resource}.`]
      : []),
  ].join(" ");
}
