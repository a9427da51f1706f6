/** Turns the recurring maintenance windows into silences: for each, the present occurrence or the next. */
import { timeOfLocal, WEEKDAYS, zoneOffsetMs } from "../../core/time-zone.ts";
import { RECURRING } from "../../model/alerts/quiet.ts";
import type { RecurringWindow } from "../../model/alerts/settings.ts";
import type { Silence } from "../../model/service/alerts.ts";

const DAY_MS = 86_400_000;
/** Converting between time zones is slow, and alerts are judged often. */
const KNOWN = new WeakMap<
  RecurringWindow,
  { readonly atMs: number; readonly silence: Silence | undefined }
>();

export function occurrences(
  windows: readonly RecurringWindow[] | undefined,
  siteZone: string | undefined,
  nowMs: number,
): readonly Silence[] {
  return (windows ?? []).flatMap((window) => {
    const known = KNOWN.get(window);
    if (known?.silence && known.atMs <= nowMs && nowMs < known.silence.untilMs) return known.silence;
    const silence = occurrenceOf(window, siteZone, nowMs);
    KNOWN.set(window, { atMs: nowMs, silence });
    return silence ?? [];
  });
}

function occurrenceOf(
  window: RecurringWindow,
  siteZone: string | undefined,
  nowMs: number,
): Silence | undefined {
  const { name, days = WEEKDAYS, from, to, timeZone = siteZone, ...match } = window;
  const lengthMs = (msOf(to) - msOf(from) + DAY_MS) % DAY_MS || DAY_MS;
  const today = Math.floor((nowMs + zoneOffsetMs(timeZone, nowMs)) / DAY_MS);
  for (let day = today - 1; day <= today + WEEKDAYS.length; day += 1) {
    if (!days.some((one) => one === WEEKDAYS[new Date(day * DAY_MS).getUTCDay()])) continue;
    const localMs = day * DAY_MS + msOf(from);
    const [fromMs, endMs] = [timeOfLocal(timeZone, localMs), timeOfLocal(timeZone, localMs + lengthMs)];
    // A window in the hour that daylight saving time skips takes place an hour later.
    const untilMs = endMs > fromMs ? endMs : fromMs + lengthMs;
    if (untilMs > nowMs)
      return {
        id: RECURRING + name,
        kind: "maintenance",
        match,
        by: "alerts.maintenance",
        comment: name,
        createdMs: 0,
        fromMs,
        untilMs,
      };
  }
  return undefined;
}

function msOf(time: string): number {
  const [hours = 0, minutes = 0] = time.split(":").map(Number);
  return (hours * 60 + minutes) * 60_000;
}
