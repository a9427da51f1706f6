/**
 * Keeps the messages of `notify` steps in a runner's record until the site's alerts have stored them. One
 * that has a key stays there for as long as it stands.
 */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { NoticeDetails } from "../../../../model/service/alerts.ts";
import type { Step } from "../../../../model/service/automations.ts";
import { filled, templatesIn } from "../templates.ts";
import type { RunAlert, StateRecord } from "./records.ts";

/** A record's size is limited, so a notice is refused if the queue would have more bytes than this. */
const QUEUE_BYTES_MAX = 24_000;
/** Beyond this the oldest standing notices are withdrawn, so that they leave space for new ones. */
const STANDING_BYTES_MAX = 16_000;
/** To keep their order, notices get times up to this far after the present. */
const AHEAD_MS = 1000;
/** A longer text is cut, and a longer URL is left out. */
const CHARS_MAX = { summary: 400, title: 100, key: 100, url: 500 };

export type Notice = Pick<RunAlert, "summary" | "severity" | "receiver" | "notice" | "reads">;
/** Returns undefined for a value that is unknown. */
type Evaluate = (expression: string) => Value | undefined;

/** An unknown value must not hold up a message, so it is written as such, or its URL is left out. */
export function noticeOf(step: Step, evaluate: Evaluate): Notice {
  const { notify = "", severity = "warning", receiver, key, title, link, picture } = step;
  const details = Object.entries({
    key: key && noticeKeyOf(key, evaluate),
    title: title && textOf(title, evaluate, CHARS_MAX.title),
    link: link && urlOf(link, evaluate),
    picture: picture && urlOf(picture, evaluate),
  }).filter(([, text]) => text);
  const notice: NoticeDetails | undefined = details.length > 0 ? Object.fromEntries(details) : undefined;
  return { summary: textOf(notify, evaluate, CHARS_MAX.summary), severity, receiver, notice };
}

export function noticeKeyOf(template: string, evaluate: Evaluate): string {
  return textOf(template, evaluate, CHARS_MAX.key).replaceAll(/\p{Cc}/gu, " ");
}

/** Returns false if the queue is full. Each notice gets a time of its own, which keeps their order. */
export function addNotice(
  alerts: StateRecord["alerts"],
  step: number,
  notice: Notice,
  nowMs: number,
): boolean {
  if (bytesOf([alerts, notice]) > QUEUE_BYTES_MAX) return false;
  const earliestMs = Object.values(alerts)
    .map(({ timeMs }) => timeMs + 1)
    .filter((ms) => ms - nowMs < AHEAD_MS);
  const timeMs = Math.floor(Math.max(nowMs, ...earliestMs));
  alerts[`step ${step} at ${timeMs}`] = { ...notice, timeMs, count: 1, isOver: !notice.notice?.key };
  let bytes = 0;
  for (const [id, one] of standingIn(alerts).toReversed()) {
    bytes += bytesOf([id, one]);
    if (bytes > STANDING_BYTES_MAX) alerts[id] = { ...one, isOver: true };
  }
  return true;
}

/** Marks the notices that have this key, or any key, as over. Returns whether there were some. */
export function withdrawNotices(alerts: StateRecord["alerts"], key?: string): boolean {
  const found = standingIn(alerts).filter(([, { notice }]) => key === undefined || notice?.key === key);
  for (const [id, one] of found) alerts[id] = { ...one, isOver: true };
  return found.length > 0;
}

export function isWithdrawn({ notice, isOver }: RunAlert): boolean {
  return notice?.key !== undefined && isOver;
}

/** Returns the part of a notice's place in the record that all notices of its step share. */
export function stepOf(key: string): string {
  return key.replace(/ at \S+$/, "");
}

function standingIn(alerts: StateRecord["alerts"]): readonly (readonly [string, RunAlert])[] {
  return Object.entries(alerts).filter(([, { notice, isOver }]) => notice?.key !== undefined && !isOver);
}

export function textOf(template: string, evaluate: Evaluate, charsMax: number): string {
  return String(filled(template, (text) => evaluate(text) ?? "unknown"))
    .slice(0, charsMax)
    .toWellFormed();
}

/** A value inside a URL is escaped, so that a device's text cannot lead to another server. */
function urlOf(template: string, evaluate: Evaluate): string | undefined {
  if (templatesIn(template).some((text) => evaluate(text) === undefined)) return undefined;
  const escaped = template.startsWith("{{") ? String : encodeURIComponent;
  const url = URL.parse(String(filled(template, (text) => escaped(String(evaluate(text)).toWellFormed()))));
  return url && /^https?:$/.test(url.protocol) && url.href.length <= CHARS_MAX.url ? url.href : undefined;
}

export function bytesOf(value: unknown): number {
  return new TextEncoder().encode(JSON.stringify(value)).length;
}
