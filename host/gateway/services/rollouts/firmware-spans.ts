/**
 * Finds the times at which a device ran the firmware that it runs now. Only those count as the baseline of a
 * rollout: the crashes of another release must not excuse those of the new one.
 */
import type { Span } from "../../../store/history/streams.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";

/** A board reports why it restarted at the beginning of its next boot. */
const CRASH_REPORT_MS = 2000;

export interface SpanOptions {
  readonly nowMs: number;
  readonly totalMs: number;
  /**
   * The times of reverted rollouts. The boots alone do not show a release that kept the version number, or
   * that crashed before it could connect.
   */
  readonly reverted: readonly Span[];
}

/** Returns the latest such times, the newest first. Together they last `totalMs` at most. */
export function spansOfFirmware(
  { app, version, boots }: Pick<DeviceRow, "app" | "version" | "boots">,
  { nowMs, totalMs, reverted }: SpanOptions,
): readonly Span[] {
  const ofOtherFirmware = boots.flatMap((boot, at): Span[] => {
    if ((boot.app ?? app) === app && (boot.version ?? version) === version) return [];
    // What ran before the oldest known boot is taken to be the same as in that boot.
    const fromMs = at === 0 ? 0 : boot.originMs;
    return [{ fromMs, toMs: (boots[at + 1]?.originMs ?? nowMs) + CRASH_REPORT_MS }];
  });
  const excluded = [...ofOtherFirmware, ...reverted].sort((a, b) => b.toMs - a.toMs);
  const spans: Span[] = [];
  let [toMs, leftMs] = [nowMs, totalMs];
  for (const gap of [...excluded, { fromMs: 0, toMs: 0 }]) {
    const fromMs = Math.max(gap.toMs, toMs - leftMs);
    if (fromMs < toMs) {
      spans.push({ fromMs, toMs });
      leftMs -= toMs - fromMs;
    }
    toMs = Math.min(toMs, gap.fromMs);
  }
  return spans;
}

/** Returns the part of `span` that follows the device's first boot into its current firmware within it. */
export function spansSinceUpdate(
  { app, version, boots }: Pick<DeviceRow, "app" | "version" | "boots">,
  { fromMs, toMs }: Span,
): readonly Span[] {
  const first = boots.find((boot) => boot.originMs >= fromMs && boot.app === app && boot.version === version);
  const sinceMs = (first?.originMs ?? toMs) + CRASH_REPORT_MS;
  return sinceMs < toMs ? [{ fromMs: sinceMs, toMs }] : [];
}
