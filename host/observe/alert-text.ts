/** An alert as plain text: for e-mail, phones, chats and the terminal. */

import type { Notification } from "../gateway/features/alerts/settings.ts";
import type { AlertView } from "../gateway/features/alerts/types.ts";
import { duration, quantity } from "../gateway/features/alerts/wording.ts";

const TITLE_CHARS_MAX = 200;

export function titleOf({ site, status, update, alert }: Notification): string {
  const level = `${alert.severity.toUpperCase()}${update === undefined ? "" : " (update)"}`;
  const title = `[${site}] ${status === "resolved" ? (alert.isPast ? "Past breach" : "Resolved") : level}: ${alert.summary ?? alert.message}`;
  return oneLine(title).slice(0, TITLE_CHARS_MAX).toWellFormed();
}

export function textOf({ alert }: Notification, pageUrl?: string): string {
  return [...factsOf(alert), ...(pageUrl ? [["Page", pageUrl]] : [])]
    .map((line) => line.join(": "))
    .join("\n");
}

/** Heading and text of each line. */
export function factsOf(alert: AlertView): readonly (readonly [string, string])[] {
  const {
    raisedMs,
    sinceMs = raisedMs,
    clearedMs,
    endedMs = clearedMs,
    devices = [],
    deviceCount = 0,
    gateways = [],
    values = [],
  } = alert;
  const answer = alert.history?.findLast(({ by }) => by !== undefined);
  const more = deviceCount > devices.length ? ` and ${deviceCount - devices.length} more` : "";
  const facts = {
    Where: [alert.place, ...gateways.map((name) => `node ${name}`)].filter(Boolean).join(", "),
    Since: localTime(sinceMs),
    Ended:
      endedMs === undefined ? "" : `${localTime(endedMs)}, after ${duration(Math.max(endedMs - sinceMs, 0))}`,
    Suspect: alert.suspect,
    "Likely cause": alert.cause,
    "Next step": clearedMs === undefined || alert.isPast ? alert.advice : "",
    "Last values": values
      .map(
        ({ device, metric, value, unit, worst = value }) =>
          `${deviceCount > 1 ? `${device} ` : ""}${metric} ${quantity(value, unit)}${worst === value ? "" : ` (worst ${quantity(worst, unit)})`}`,
      )
      .join(", "),
    Also: alert.effects?.join("; "),
    Answered: answer && `${answer.step} by ${answer.by}${answer.comment ? `: ${answer.comment}` : ""}`,
    Devices: deviceCount > 1 ? devices.join(", ") + more : "",
  };
  return Object.entries(facts).flatMap(([heading, text]) =>
    text ? [[heading, oneLine(text)] as const] : [],
  );
}

/** In the box's own zone, and says which. */
export function localTime(timeMs: number, { withSeconds = false } = {}): string {
  const offset = -new Date(timeMs).getTimezoneOffset();
  const clock = (ms: number): string => new Date(ms).toISOString().slice(0, 16).replace("T", " ");
  const zone =
    offset === 0 ? "UTC" : `${offset > 0 ? "+" : "-"}${clock(Math.abs(offset) * 60_000).slice(11)}`;
  const seconds = withSeconds ? new Date(timeMs).toISOString().slice(16, 19) : "";
  return `${clock(timeMs + offset * 60_000)}${seconds} ${zone}`;
}

/** Labels and comments are people's text: no line of their own, no escape for a terminal. */
export function oneLine(text: string): string {
  return text.replaceAll(/\p{Cc}+/gu, " ");
}
