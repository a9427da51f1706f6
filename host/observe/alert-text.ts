/** An alert as plain text: for e-mail, phones, chats and the terminal. */

import { crc32 } from "../../protocols/crc.ts";
import type { Severity } from "../../protocols/table.ts";
import { zoneOffsetMs } from "../core/time-zone.ts";
import { headlineOf, isSummaryDetail } from "../model/alerts/headline.ts";
import { shownCause } from "../model/alerts/obvious-causes.ts";
import { isNotice } from "../model/alerts/records.ts";
import type { Notification } from "../model/alerts/settings.ts";
import type { AlertView } from "../model/service/alerts.ts";
import { duration, quantity } from "../model/wording/amounts.ts";

const TITLE_CHARS_MAX = 200;

/** One or several notifications, as people read them. */
export interface Message {
  readonly id: string;
  /** An alert's end has the same thread as its beginning. */
  readonly thread?: string;
  readonly title: string;
  readonly text: string;
  readonly severity: Severity;
  readonly isOver: boolean;
}

export function messageOf(notification: Notification): Message {
  const { id, site, status, alert, timeZone } = notification;
  const { message, summary = message, severity } = alert;
  const whole = `[${site}] ${levelOf(notification)}: ${headlineOf(alert)}`;
  const isShortened = isSummaryDetail(alert) || whole.length > TITLE_CHARS_MAX;
  const facts = [...(isShortened ? [["What", oneLine(summary)]] : []), ...factsOf(alert, timeZone)];
  return {
    id,
    thread: `${site}-${alert.raisedMs}-${crc32(new TextEncoder().encode(alert.id))}`,
    title: asTitle(whole),
    text: facts.map((line) => line.join(": ")).join("\n"),
    severity,
    isOver: status === "resolved",
  };
}

export function levelOf({ status, update, alert }: Notification): string {
  if (status === "resolved") return alert.isPast ? "Past breach" : "Resolved";
  return `${alert.severity.toUpperCase()}${update === undefined ? "" : update === "reminder" ? " (reminder)" : " (update)"}`;
}

export function asTitle(text: string): string {
  return oneLine(text).slice(0, TITLE_CHARS_MAX).toWellFormed();
}

export function withPage(text: string, pageUrl: string | undefined): string {
  return pageUrl ? `${text}\nPage: ${pageUrl}` : text;
}

/** Heading and text of each line. */
export function factsOf(alert: AlertView, timeZone?: string): readonly (readonly [string, string])[] {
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
  // An answer that has run out must not make a raised alert look as if somebody were dealing with it.
  const answer = alert.state === "raised" ? undefined : alert.history?.findLast(({ by }) => by !== undefined);
  const { acknowledgedUntilMs: untilMs } = alert;
  const until =
    untilMs && answer?.step === "acknowledged" ? ` until ${localTime(untilMs, { timeZone })}` : "";
  const more = deviceCount > devices.length ? ` and ${deviceCount - devices.length} more` : "";
  const facts = {
    "Blind rules": alert.blindRules?.join(", "),
    Where: [alert.place, ...gateways.map((name) => `node ${name}`)].filter(Boolean).join(", "),
    Since: localTime(sinceMs, { timeZone }),
    Ended:
      endedMs === undefined
        ? ""
        : `${localTime(endedMs, { timeZone })}, after ${duration(Math.max(endedMs - sinceMs, 0))}`,
    Suspect: alert.suspect,
    "Likely cause": shownCause(alert),
    "Next step": clearedMs === undefined || alert.isPast ? alert.advice : "",
    "Last values": values
      .map(
        ({ device, metric, label = metric, value, unit, worst = value }) =>
          `${deviceCount > 1 ? `${device} ` : ""}${label} ${quantity(value, unit)}${worst === value ? "" : ` (worst ${quantity(worst, unit)})`}`,
      )
      .join(", "),
    Also: alert.effects?.join("; "),
    Answered:
      answer && `${answer.step} by ${answer.by}${until}${answer.comment ? `: ${answer.comment}` : ""}`,
    Devices: deviceCount > 1 ? devices.join(", ") + more : "",
  };
  const ofNotice = {
    Link: alert.notice?.link,
    Picture: alert.notice?.picture,
    Where: facts.Where,
    Time: facts.Since,
    Source: alert.cause,
    Answered: facts.Answered,
  };
  return Object.entries(isNotice(alert) ? ofNotice : facts).flatMap(([heading, text]) =>
    text ? [[heading, oneLine(text)] as const] : [],
  );
}

/** Returns the time with its zone's offset. The default zone is the machine's. */
export function localTime(
  timeMs: number,
  { withSeconds, timeZone }: { readonly withSeconds?: boolean; readonly timeZone?: string | undefined } = {},
): string {
  const offset = zoneOffsetMs(timeZone, timeMs) / 60_000;
  const clock = (ms: number): string => new Date(ms).toISOString().slice(0, 16).replace("T", " ");
  const zone =
    offset === 0 ? "UTC" : `${offset > 0 ? "+" : "-"}${clock(Math.abs(offset) * 60_000).slice(11)}`;
  const seconds = withSeconds ? new Date(timeMs).toISOString().slice(16, 19) : "";
  return `${clock(timeMs + offset * 60_000)}${seconds} ${zone}`;
}

/** Labels and comments are people's text: no line of their own, no escape for a terminal. */
export function oneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, " ");
}
