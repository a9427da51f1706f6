/** Raises an alert for an app's event of the severity error or critical, unless a rule says what to do about it. */
import { ON_EVENTS } from "../../../io/every.ts";
import { matches } from "../../../model/alerts/match.ts";
import { EVENT_HOLD_SECONDS } from "../../../model/alerts/settings.ts";
import { keyOfName } from "../../control/expressions/translation.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { nameOf } from "../../data/state/summary.ts";
import { eventHoldSecondsOf } from "../rules/checks.ts";
import type { Watch, WatchParts } from "./watch.ts";

const GROUP = "app event ";
/** An app that invents names must not fill the site's records, so its further events share one alert per severity. */
const NAMES_MAX = 8;
/** The watch of the groups reports these in better words. */
const OF_GROUPS = ["group-no-majority", "group-number-twice"];

export function severeEventsWatch({ host, findings, settings }: WatchParts): Watch {
  /** When each standing event last arrived, by the monotonic clock. After a restart, its time begins again. */
  const arrivedMs = new Map<string, number>();

  const hasRule = ({ id: device, tags = [], place = "" }: DeviceRow, name: string): boolean =>
    settings().rules.some(
      (rule) => keyOfName(rule.event ?? "") === keyOfName(name) && matches(rule, { device, tags, place }),
    );

  const raise = (row: DeviceRow, name: string, severity: "error" | "critical", sinceMs: number): void => {
    const isOwn = (other: string): boolean => other.endsWith(` ${row.id}`);
    const isFurther =
      !findings.has(`${GROUP}${name} ${row.id}`) &&
      arrivedMs.keys().filter(isOwn).toArray().length >= NAMES_MAX;
    const group = GROUP + (isFurther ? `* ${severity}` : name);
    const key = `${group} ${row.id}`;
    const known = findings.conditions.get(key);
    const nowMs = host.clock.monotonicMs();
    const hasPaused = nowMs - (arrivedMs.get(key) ?? nowMs) >= EVENT_HOLD_SECONDS * 1000;
    // Whoever has acknowledged one of the further events has not heard of another.
    const isOther = isFurther && known !== undefined && known.version !== name;
    const resumedMs = hasPaused || isOther ? host.clock.wallMs() : known?.resumedMs;
    const occurrences = (known?.occurrences ?? 0) + 1;
    const sent = isFurther
      ? `sent many different events, most recently ${name}`
      : `sent the event ${name}${occurrences > 1 ? ` ${occurrences} times` : ""}`;
    arrivedMs.set(key, nowMs);
    findings.ofDevice(key, row, {
      ...{ code: "EVENT", severity, group, sinceMs, occurrences, isUrgent: true },
      ...(resumedMs !== undefined && { resumedMs }),
      ...(isFurther && { version: name }),
      summary: `${nameOf(row)} ${sent}`,
      ofMany: isFurther ? "sent many different events" : `sent the event ${name}`,
      cause: `Its app has given that event the severity ${severity}.`,
    });
  };

  return {
    applied: (applied) => {
      for (const one of applied) {
        if (one.type !== "event" || (one.severity !== "error" && one.severity !== "critical")) continue;
        if (OF_GROUPS.includes(one.name) || hasRule(one.row, one.name)) continue;
        raise(one.row, one.name, one.severity, Math.min(one.timeMs, host.clock.wallMs()));
      }
    },
    dueMs: ON_EVENTS,
    look: () => {
      const nowMs = host.clock.monotonicMs();
      for (const key of arrivedMs.keys()) if (!findings.has(key)) arrivedMs.delete(key);
      for (const [key, { group, device = "", severity }] of findings.conditions.all()) {
        if (!group.startsWith(GROUP) || !host.ownership.serves(device)) continue;
        const holdMs = eventHoldSecondsOf(severity, settings().receivers) * 1000;
        if (nowMs - arrivedMs.getOrInsert(key, nowMs) >= holdMs) findings.clear(key);
      }
    },
  };
}
