/**
 * Raises an alert days before a battery that drains fast is empty. A site can have thousands of batteries, so
 * the forecast is a straight line through the stored history, and not a fitted model.
 */

import type { Timed } from "../../../insight/even-steps.ts";
import { mean } from "../../../insight/numbers.ts";
import { dueWhile } from "../../../io/every.ts";
import { quantity } from "../../../model/wording/amounts.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { titleOf, valuesOf } from "../findings.ts";
import { MINUTE_MS, type Watch, type WatchParts } from "./watch.ts";

const GROUP = "battery-forecast";
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const RAISED_WITHIN_DAYS = 7;
const CLEARED_BEYOND_DAYS = 14;
/** A single step in the level lowers two daily means in a row, so a trend needs three drops. */
const TREND_DAYS = 4;
/** A rise by this many percentage points means that the battery was charged or replaced. */
const RECHARGED = 20;
const DEVICES_PER_LOOK = 50;

export function batteryForecastWatch({ host, findings, settings }: WatchParts): Watch {
  let waiting: string[] = [];
  let dueMs = 0;

  const judge = (row: DeviceRow, metric: string, latest: Timed): void => {
    const id = `${GROUP} ${row.id} ${metric}`;
    const toMs = host.clock.wallMs();
    const span = { fromMs: Math.max(0, toMs - TREND_DAYS * DAY_MS), toMs, limit: 24 * TREND_DAYS + 2 };
    const hourly = host.queries.history({ ...span, device: row.id, metric, resolution: "hour" });
    const loss = dailyLoss([...hourly, latest], toMs);
    if (loss === undefined) return;
    const days = latest.value / loss;
    if (days > CLEARED_BEYOND_DAYS) findings.clear(id);
    if (days > RAISED_WITHIN_DAYS) return;
    const day = new Date(latest.timeMs + days * DAY_MS).toISOString().slice(0, 10);
    findings.ofDevice(id, row, {
      code: "BATTERY_DRAINING",
      group: GROUP,
      summary: `${titleOf(host.meanings, { row, subject: "metric", name: metric })} loses ${quantity(Math.round(loss), "%")} a day, and will be empty around ${day}`,
      ofMany: "have batteries that will be empty within a week",
      values: valuesOf(host.meanings, row, metric),
    });
  };

  const lookAt = (row: DeviceRow): void => {
    for (const [metric, latest] of Object.entries(row.values)) {
      const isBattery = latest.unit === "%" && host.meanings.ofMetric(row, metric).class === "battery";
      // A battery that is already low has the alert BATTERY_LOW.
      if (isBattery && latest.value > settings().batteryLowPercent) judge(row, metric, latest);
    }
  };

  return {
    dueMs: () => Math.min(dueMs, dueWhile(waiting.length > 0)),
    look: (served) => {
      if (waiting.length === 0 && host.clock.monotonicMs() >= dueMs) {
        dueMs = host.clock.monotonicMs() + HOUR_MS;
        waiting = served.map(({ id }) => id);
      }
      for (const id of waiting.splice(-DEVICES_PER_LOOK)) {
        const row = host.row(id);
        if (row !== undefined && !row.isRemoved && host.ownership.serves(id)) lookAt(row);
      }
    },
  };
}

/**
 * Returns the smallest drop from one daily mean to the next, in percentage points. It is 0 for a battery that
 * does not fall steadily, and undefined if a day has no readings. Means cancel the effect of cold nights.
 */
export function dailyLoss(levels: readonly Timed[], nowMs: number): number | undefined {
  const byDaysAgo = Array.from({ length: TREND_DAYS }, (): number[] => []);
  let lowest = Number.POSITIVE_INFINITY;
  for (const { timeMs, value } of levels) {
    if (!Number.isFinite(value)) continue;
    if (value >= lowest + RECHARGED) return 0;
    lowest = Math.min(lowest, value);
    byDaysAgo[Math.floor((nowMs - timeMs) / DAY_MS)]?.push(value);
  }
  if (byDaysAgo.some((day) => day.length === 0)) return undefined;
  const means = byDaysAgo.map((day) => mean(day));
  return Math.max(0, Math.min(...means.slice(1).map((earlier, at) => earlier - (means[at] as number))));
}
