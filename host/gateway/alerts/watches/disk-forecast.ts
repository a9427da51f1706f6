/** Raises an alert days before the disk is full, from the forecast that `tardi forecast` shows. */
import { codeOf, reportError } from "../../../model/ports.ts";
import type { Outlook } from "../../../model/service/insight.ts";
import { duration } from "../../../model/wording/amounts.ts";
import { MINUTE_MS, type Watch, type WatchParts } from "./watch.ts";

const ID = "disk-forecast";
const HOUR_MS = 60 * MINUTE_MS;
const RAISED_WITHIN_MS = 7 * 24 * HOUR_MS;
const CLEARED_BEYOND_MS = 2 * RAISED_WITHIN_MS;
/** The free space must fall in both halves of this many hours. One large download is not a trend. */
const TREND_HOURS = 24;

export function diskForecastWatch({ host, findings, machine }: WatchParts): Watch {
  let hourlyFreeBytes: readonly number[] = [];
  let dueMs = 0;
  let isClosed = false;
  const judge = (outlooks: readonly Outlook[]): void => {
    const inMs = outlooks.find(({ metric }) => metric === "free disk")?.inMs;
    if (isClosed || inMs === undefined || inMs > RAISED_WITHIN_MS) return;
    // An alert keeps its first summary, which the date keeps true on later days.
    const day = new Date(host.clock.wallMs() + inMs).toISOString().slice(0, 10);
    findings.ofNode(ID, {
      code: "DISK_FILLING",
      summary: `The disk will be full in about ${duration(inMs)}, around ${day}`,
      follows: [findings.own("disk"), findings.own("disk-full")],
    });
  };
  return {
    dueMs: () => dueMs,
    look: () => {
      const nowMs = host.clock.monotonicMs();
      if (nowMs < dueMs) return;
      dueMs = nowMs + HOUR_MS;
      hourlyFreeBytes = [...hourlyFreeBytes.slice(-TREND_HOURS), machine().diskFreeBytes ?? Number.NaN];
      // Fitting the models takes a thread and 80 MB, so a straight line decides whether that is worth it.
      if ((lastsMs(hourlyFreeBytes) ?? 0) > CLEARED_BEYOND_MS) return findings.clear(findings.own(ID));
      if (hourlyFreeBytes.length <= TREND_HOURS || findings.has(findings.own(ID))) return;
      host.queries.outlook().then(judge, (error: unknown) => {
        // NOT_FOUND comes from a gateway that a program has opened without forecasts.
        if (!isClosed && codeOf(error) !== "NOT_FOUND") reportError(host.monitor, "alerts", error);
      });
    },
    close: () => {
      isClosed = true;
    },
  };
}

/**
 * Returns how long the space lasts on a straight line, at the slower rate of the two half days. Returns
 * undefined until there are samples of half a day.
 */
function lastsMs(hourly: readonly number[]): number | undefined {
  const half = TREND_HOURS / 2;
  const [first = Number.POSITIVE_INFINITY, middle, last = 0] = [TREND_HOURS, half, 0].map((ago) =>
    hourly.at(-1 - ago),
  );
  if (middle === undefined) return undefined;
  const lostBytes = Math.min(first - middle, middle - last);
  return lostBytes > 0 ? (last / lostBytes) * half * HOUR_MS : Number.POSITIVE_INFINITY;
}
