/** Checks the keys of an entry in `alerts.receivers` against its type, and finds what follows from them. */
import type { NoticeEnds, RECEIVER_TYPES } from "../service/alerts.ts";
import { REPEAT_MINUTES, type Receiver } from "./settings.ts";

type Type = (typeof RECEIVER_TYPES)[number];
type Keys = { readonly type: Type; readonly url?: string; readonly [key: string]: unknown };

const HTTP = ["url", "tls", "username", "token"];
const OWN_KEYS: Readonly<Record<Type, readonly string[]>> = {
  webhook: [...HTTP, "template", "headers"],
  alertmanager: HTTP,
  ntfy: HTTP,
  discord: ["url", "tls"],
  teams: ["url", "tls"],
  telegram: ["url", "tls", "token", "chat"],
  email: ["url", "tls", "username", "from", "to"],
  mqtt: ["topic"],
};

/** Returns the end of a sentence about the receiver, or undefined if nothing is wrong. */
export function receiverProblem(receiver: Keys): string | undefined {
  const { type, url = "", from, to, username, password, passwordEnv, chat } = receiver;
  const stray = Object.values(OWN_KEYS)
    .flat()
    .find((key) => key in receiver && !OWN_KEYS[type].includes(key));
  if (stray !== undefined) return `is of type ${type}, which does not take ${stray}`;
  if ((username === undefined) !== ((password ?? passwordEnv) === undefined))
    return "needs username and password, or neither";
  if ("urlEnv" in receiver && !["webhook", "discord", "teams", "ntfy"].includes(type))
    return `is of type ${type}, which does not take urlEnv`;
  if (type === "mqtt") return undefined;
  const [parsed, scheme] = [URL.parse(url), type === "email" ? "smtp" : "http"];
  if (type === "telegram" && chat === undefined && !parsed?.searchParams.has("chat_id"))
    return "needs chat, the id of the chat";
  if (type === "telegram" && url === "")
    return (receiver.token ?? receiver.tokenEnv) ? undefined : "needs the bot's token in tokenEnv";
  if (!parsed?.hostname || ![`${scheme}:`, `${scheme}s:`].includes(parsed.protocol))
    return `needs a url that begins with ${scheme}:// or ${scheme}s://`;
  if (parsed.username !== "") return "has a user in its url; give username and passwordEnv instead";
  if (type === "email" && (from === undefined || to === undefined)) return "needs from and to";
  return type === "ntfy" && parsed.pathname === "/"
    ? "needs the topic in its url: https://ntfy.sh/TOPIC"
    : undefined;
}

/** The incoming webhooks of Slack and of Mattermost, whose ids have 26 characters. */
const CHAT_URL = /^https:\/\/hooks\.slack(-gov)?\.com\/|\/hooks\/[a-z0-9]{26}\/?$/i;

/** Returns the keys whose defaults depend on whether people read the receiver, or a program does. */
export function defaultsOf(
  receiver: Parameters<typeof noticeEndsOf>[0] & { readonly repeatMinutes?: number },
): Required<Pick<Receiver, "noticeEnds" | "repeatMinutes" | "isForPeople">> {
  const isProgram = ["webhook", "mqtt", "alertmanager"].includes(receiver.type) && !isChat(receiver);
  const { repeatMinutes = isProgram ? 0 : REPEAT_MINUTES } = receiver;
  // Whoever asks a webhook for reminders has people read it.
  return { noticeEnds: noticeEndsOf(receiver), repeatMinutes, isForPeople: !isProgram || repeatMinutes > 0 };
}

/** A pager needs the end of what it has opened, whereas people would only get a needless "Resolved". */
export function noticeEndsOf(receiver: {
  readonly type: Type;
  readonly url?: string | undefined;
  readonly template?: unknown;
  readonly headers?: unknown;
  readonly noticeEnds?: NoticeEnds;
}): NoticeEnds {
  const { type, template, headers, noticeEnds } = receiver;
  if (noticeEnds !== undefined) return noticeEnds;
  if (type === "alertmanager") return "all";
  // Only what stands between Jinja's braces counts. JSON's escapes, such as that of a newline, become spaces.
  const code = JSON.stringify([template, headers])
    .replaceAll(/\\./g, " ")
    .split(/\{[{%]/)
    .slice(1)
    .map((part) => part.split(/[}%]\}/)[0])
    .join();
  if (/\bchatText\b/.test(code)) return "none";
  if (/\b(status|state|clearedMs)\b/.test(code)) return "all";
  if (template !== undefined || isChat(receiver)) return "none";
  // These send the whole notification to a program, which may be a pager.
  if (type === "webhook" || type === "mqtt") return "all";
  return type === "ntfy" ? "keyed" : "none";
}

function isChat({ type, url = "" }: Parameters<typeof noticeEndsOf>[0]): boolean {
  return type === "webhook" && CHAT_URL.test(url);
}
