/** Several notifications as one message for people, which names every alert under its cause. */
import { crc32 } from "../../protocols/crc.ts";
import { causeOf } from "../gateway/alerts/send-order.ts";
import { rankOf } from "../model/alerts/match.ts";
import type { Notification } from "../model/alerts/settings.ts";
import { asTitle, levelOf, localTime, type Message, oneLine } from "./alert-text.ts";

/** Takes the notifications in the order in which they arose. */
export function mergedMessageOf(all: readonly Notification[]): Message {
  // An alert that has begun and ended meanwhile is listed once, as resolved.
  const latest = new Map(all.map((one) => [`${one.site} ${one.alert.id} ${one.alert.raisedMs}`, one]));
  const listed = [...latest.values()].sort((a, b) => weightOf(b) - weightOf(a));
  const worst = listed[0] as Notification;
  const sites = new Set(listed.map(({ site }) => site));
  const causes = [...new Set(listed.map(({ alert }) => causeOf(alert)))];
  const resolved = listed.filter(({ status }) => status === "resolved").length;
  const isOver = resolved === listed.length;
  const where = sites.size > 1 ? `${sites.size} sites` : worst.site;
  const count = `${listed.length} alert${listed.length > 1 ? "s" : ""}`;
  const ended = resolved > 0 && !isOver ? `, ${resolved} of them resolved` : "";
  const paragraphs = Map.groupBy(listed, (one) => `${levelOf(one)}: ${causeOf(one.alert)}`);
  const id = `${worst.id}-${crc32(new TextEncoder().encode(all.map((one) => one.id).join()))}`;
  return {
    id,
    title: asTitle(`[${where}] ${levelOf(worst)}: ${count}${ended} (${causes.join(", ")})`),
    text: [...paragraphs]
      .flatMap(([heading, alike]) => [heading, ...linesOf(alike)])
      .map(oneLine)
      .join("\n"),
    severity: worst.alert.severity,
    isOver,
  };
}

/** Returns how many of the notifications fit into one message. The first always does. */
export function countFitting(all: readonly Notification[], fits: (message: Message) => boolean): number {
  let count = all.length;
  while (count > 1 && !fits(mergedMessageOf(all.slice(0, count)))) count = Math.floor(count * 0.8);
  return count;
}

function weightOf({ status, alert }: Notification): number {
  return status === "resolved" ? -1 : rankOf(alert.severity);
}

/** Sites whose alerts say the same share a line. */
function linesOf(alike: readonly Notification[]): string[] {
  const bySummary = Map.groupBy(
    alike,
    ({ alert }) => `${alert.summary ?? alert.message}${alert.place ? `, at ${alert.place}` : ""}`,
  );
  const lines = [...bySummary].map(([summary, same]) => {
    const sites = [...new Set(same.map(({ site }) => site))];
    const { alert, timeZone } = same[0] as Notification;
    const { raisedMs, sinceMs = raisedMs, clearedMs, endedMs = clearedMs } = alert;
    const since = localTime(sinceMs, { timeZone });
    const span = endedMs === undefined ? `since ${since}` : `${since} to ${localTime(endedMs, { timeZone })}`;
    return `[${sites.join(", ")}] ${summary}; ${same.length > 1 ? `${same.length} times, first at ${since}` : span}`;
  });
  const advice = alike.flatMap(
    ({ status, alert }) => ((status === "firing" || alert.isPast) && alert.advice) || [],
  );
  return [...lines, ...[...new Set(advice)].map((one) => `Next step: ${one}`)];
}
