/** Notifications as each kind of receiver wants them. */

import { crc32 } from "../../protocols/crc.ts";
import { bridgeTopic } from "../../protocols/topic.ts";
import { withoutEnding } from "../../protocols/trim.ts";
import type { postWebhook, WebhookOptions } from "../io/http/webhook.ts";
import type { sendMail } from "../io/mail.ts";
import type { Clock, Templates } from "../io/seams.ts";
import { defaultsOf } from "../model/alerts/receiver-config.ts";
import { isNotice } from "../model/alerts/records.ts";
import type { Notification, Receiver } from "../model/alerts/settings.ts";
import type { RECEIVER_TYPES } from "../model/service/alerts.ts";
import { type Message, messageOf, withPage } from "./alert-text.ts";
import { chatText, discordMessage, discordText, teamsMessage, telegramMessage } from "./chat-messages.ts";
import { countFitting, mergedMessageOf } from "./merged-text.ts";
import { asHeaders, filledIn, structured } from "./webhook-template.ts";

const DISCORD_UNKNOWN_WEBHOOK = 10_015;

/** Alertmanager ends what is not said again; this outlasts a restart and a takeover. */
const FIRING_MS = 15 * 60_000;
const NTFY_PRIORITIES = { info: 2, warning: 3, error: 4, critical: 5, fatal: 5 } as const;
/** ntfy takes 4,096 bytes. */
const NTFY_CHARS_MAX = 1300;
/** The length of a merged text. It leaves space for what each service adds, such as the page. */
const MERGED_CHARS_MAX = { discord: 1750, telegram: 3500, teams: 5000, email: 50_000, ntfy: NTFY_CHARS_MAX };

type Sender = Pick<Receiver, "send" | "refresh" | "merged" | "addresses" | "sendReport">;

export interface ReceiverConfig extends Omit<Receiver, keyof Sender>, WebhookOptions {
  readonly type: (typeof RECEIVER_TYPES)[number];
  readonly url?: string;
  readonly from?: string;
  readonly to?: readonly string[];
  readonly topic?: string;
  readonly username?: string;
  readonly password?: string;
  readonly token?: string;
  readonly chat?: number | string;
  readonly template?: object | string;
}

export interface Ways {
  readonly clock: Clock;
  readonly post: typeof postWebhook;
  readonly mail: typeof sendMail;
  readonly templates: () => Promise<Templates>;
  /** Throws while the broker is away. */
  readonly publish: (topic: string, payload: string) => void;
  /** Where people reach the page. */
  readonly pageUrl?: string | undefined;
}

type Open = (config: ReceiverConfig & { readonly url: string }, ways: Ways) => Sender;

const TYPES: Readonly<Record<ReceiverConfig["type"], Open>> = {
  webhook: (config, { post, pageUrl, templates }) => ({
    send: async (notification) => {
      const { url, template, headers, token, tls } = config;
      const message = messageOf(notification);
      const variables = {
        ...notification,
        title: message.title,
        text: message.text,
        chatText: chatText(message, pageUrl),
        pageUrl,
        token,
      };
      const given = { template: structured(template, headers), headers };
      const own =
        (template ?? headers) === undefined ? given : filledIn(given, (await templates()).with(variables));
      const isTokenPlaced = token !== undefined && JSON.stringify(own).includes(token);
      return post(new URL(url), own.template ?? jsonOf(notification, pageUrl), {
        tls,
        headers: {
          ...(!isTokenPlaced && loginOf(config)),
          ...(typeof template === "string" && { "content-type": "text/plain; charset=utf-8" }),
          "idempotency-key": notification.id,
          ...asHeaders(own.headers ?? {}),
        },
      });
    },
  }),

  discord: ({ url, tls }, { post, pageUrl }) => {
    const waiting = new URL(url);
    // Otherwise Discord reports success also for a message that it does not save.
    waiting.searchParams.set("wait", "true");
    // A deleted webhook never comes back, and Discord restricts an address that goes on using one.
    let deleted: unknown;
    return forPeople("discord", async (message) => {
      if (deleted !== undefined) throw deleted;
      await post(waiting, discordMessage(message, pageUrl), { tls }).catch((error: unknown) => {
        if (Object(error).serviceCode === DISCORD_UNKNOWN_WEBHOOK) deleted = error;
        throw error;
      });
    });
  },

  teams: ({ url, tls }, { post, pageUrl }) =>
    forPeople("teams", (message) => post(new URL(url), teamsMessage(message, pageUrl), { tls })),

  telegram: ({ url, token, chat, tls }, { post, pageUrl }) => {
    const method = new URL(url || "https://api.telegram.org");
    if (token !== undefined)
      method.pathname = `${method.pathname.replace(/\/$/, "")}/bot${token.replace(/^bot/, "")}/sendMessage`;
    let id = chat;
    const send = (message: Message): Promise<void> =>
      post(method, { chat_id: id, ...telegramMessage(message, pageUrl) }, { tls });
    // A group that becomes a supergroup gets a new id. Telegram names it whenever the old one is used.
    return forPeople("telegram", (message) =>
      send(message).catch((error: unknown) => {
        const { movedTo } = Object(error);
        if (!Number.isSafeInteger(movedTo)) throw error;
        id = movedTo;
        return send(message);
      }),
    );
  },

  mqtt: ({ topic }, { publish, pageUrl }) => ({
    send: async (notification) =>
      publish(
        topic ?? bridgeTopic(notification.site, "notifications"),
        JSON.stringify(jsonOf(notification, pageUrl)),
      ),
  }),

  email: ({ url, username, password, tls, from = "", to = [] }, { mail, pageUrl }) => ({
    addresses: [...new Set(to)],
    sendReport: async (report, recipients) => {
      const content = await (await import("./report-mail.ts")).reportMail(report);
      const messageId = `<${report.id}${from.slice(from.lastIndexOf("@"))}>`;
      return mail(
        { url: new URL(url), username, password, tls },
        { from, to: [...to], recipients, messageId, ...content },
      );
    },
    ...forPeople("email", ({ id, thread, title, text }, only = to) => {
      const domain = from.slice(from.lastIndexOf("@"));
      return mail(
        { url: new URL(url), username, password, tls },
        {
          from,
          to: [...to],
          recipients: only,
          subject: title,
          messageId: `<${id}${domain}>`,
          text: `${title}\n\n${withPage(text, pageUrl)}\n`,
          ...(thread && { references: `<${thread}${domain}>` }),
        },
      );
    }),
  }),

  ntfy: openNtfy,

  alertmanager: (config, { post, clock, pageUrl }) => {
    const url = new URL(withoutEnding(config.url, "/").replace(/(\/api\/v[12]\/alerts)?$/, "/api/v2/alerts"));
    const refresh = (all: readonly Notification[]): Promise<void> =>
      post(
        url,
        all.map((one) => ({ ...postableAlert(one, clock.wallMs()), generatorURL: pageUrl })),
        { headers: loginOf(config), tls: config.tls },
      );
    const send = (one: Notification): Promise<void> => {
      const { replaces, alert } = one;
      // The severity is a label, so the alert with the former one has to be ended.
      return refresh(
        replaces ? [one, { ...one, status: "resolved", alert: { ...alert, ...replaces } }] : [one],
      );
    };
    return { refresh, send };
  },
};

export function receiverOf(config: ReceiverConfig, ways: Ways): Receiver {
  return { ...config, ...defaultsOf(config), ...TYPES[config.type]({ url: "", ...config }, ways) };
}

/** See https://docs.ntfy.sh/publish/. A message replaces the one that has the same `sequence_id`. */
function openNtfy(config: Parameters<Open>[0], { post, pageUrl }: Ways): Sender {
  const url = new URL(withoutEnding(config.url, "/"));
  const topic = url.pathname.split("/").at(-1);
  const options = { headers: loginOf(config), tls: config.tls };
  // As JSON, which goes to the server's root: a title in a header could be ASCII only.
  const publish = ({ title, text, severity, isOver }: Message, more: object = {}): Promise<void> => {
    const body = {
      topic,
      title,
      click: pageUrl,
      message: text.slice(0, NTFY_CHARS_MAX).toWellFormed(),
      priority: NTFY_PRIORITIES[isOver ? "info" : severity],
      tags: [isOver ? "white_check_mark" : "warning"],
      ...more,
    };
    return post(new URL(`./${url.search}`, url), body, options);
  };
  const send = async (notification: Notification): Promise<void> => {
    const { site, status, alert } = notification;
    const { key, link = pageUrl, picture } = alert.notice ?? {};
    const sequence = key && `tardi-${crc32(new TextEncoder().encode(`${site} ${alert.id}`))}`;
    if (!sequence || status === "firing")
      return publish(messageOf(notification), { click: link, attach: picture, sequence_id: sequence });
    const clearing = new URL(`./${topic}/${sequence}/clear${url.search}`, url);
    await post(clearing, "", { ...options, method: "PUT" }).catch((error: unknown) => {
      // A server before version 2.16 cannot clear a message, and retries would hold up the next alerts.
      if (Object(error).context?.status !== 404) throw error;
    });
  };
  return { ...forPeople("ntfy", (message) => publish(message)), send };
}

/** Only these receivers get merged messages, because programs expect one alert in each request. */
function forPeople(
  type: keyof typeof MERGED_CHARS_MAX,
  send: (message: Message, only?: readonly string[]) => Promise<void>,
): Sender {
  const fits = (message: Message): boolean =>
    (type === "discord" ? discordText(message) : message.text).length <= MERGED_CHARS_MAX[type];
  return {
    send: (notification, only) => send(messageOf(notification), only),
    merged: {
      countFitting: (all) => countFitting(all, fits),
      send: (all, only) => send(mergedMessageOf(all), only),
    },
  };
}

/** `text` is what the incoming webhooks of Slack and Mattermost show. */
function jsonOf(notification: Notification, pageUrl: string | undefined): object {
  return { ...notification, text: chatText(messageOf(notification), pageUrl) };
}

/** Its labels are its identity there, so they hold nothing that changes while it lasts. */
function postableAlert(notification: Notification, nowMs: number): object {
  const { site, status, alert, labels = {} } = notification;
  // With commas around each tag, as Prometheus writes lists, a route can match ".*,barn,.*".
  const tags = labels.tags && `,${labels.tags.join()},`;
  // Otherwise Alertmanager would take the notices of one step for repeats.
  const notice = isNotice(alert) ? `${alert.raisedMs}` : undefined;
  const startMs = Math.min(alert.raisedMs, nowMs);
  const endMs = status === "firing" ? nowMs + FIRING_MS : Math.max(alert.clearedMs ?? nowMs, startMs);
  return {
    labels: {
      alertname: alert.code,
      severity: alert.severity,
      site,
      alert: alert.id,
      ...labels,
      tags,
      notice,
    },
    annotations: { summary: alert.summary ?? alert.message, description: messageOf(notification).text },
    startsAt: new Date(startMs).toISOString(),
    endsAt: new Date(endMs).toISOString(),
  };
}

function loginOf({ token, username, password }: ReceiverConfig): Readonly<Record<string, string>> {
  if (token !== undefined) return { authorization: `Bearer ${token}` };
  if (username === undefined) return {};
  return {
    authorization: `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${username}:${password}`)))}`,
  };
}
