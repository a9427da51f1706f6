/** An alert in the JSON of each chat service. No text in it can become markup or mention somebody. */
import type { Notification } from "../gateway/features/alerts/settings.ts";
import { textOf, titleOf } from "./alert-text.ts";

/** Teams takes 28 KB for the whole card. */
const CHARS_MAX = { discord: 2000, telegram: 4096, teams: 6000 };

export function discordMessage(notification: Notification, pageUrl: string | undefined): object {
  const escaped = (text: string): string => text.replace(/[\\*_~`|[\]<]/g, "\\$&");
  const page = pageUrl === undefined ? "" : `\n<${pageUrl}>`;
  const text = `**${escaped(titleOf(notification))}**\n${escaped(textOf(notification))}`;
  return { content: cut(text, CHARS_MAX.discord - page.length) + page, allowed_mentions: { parse: [] } };
}

/** Without `parse_mode`, Telegram shows the text as it is. */
export function telegramMessage(notification: Notification, pageUrl: string | undefined): object {
  const text = cut(`${titleOf(notification)}\n${textOf(notification, pageUrl)}`, CHARS_MAX.telegram);
  return { text, link_preview_options: { is_disabled: true } };
}

/** A workflow of Teams posts only Adaptive Cards. A TextRun, unlike a TextBlock, has no Markdown. */
export function teamsMessage(notification: Notification, pageUrl: string | undefined): object {
  const block = (text: string, style: object = {}): object => ({
    type: "RichTextBlock",
    inlines: [{ type: "TextRun", text, ...style }],
  });
  const color = notification.status === "resolved" ? "Good" : "Attention";
  const lines = cut(textOf(notification), CHARS_MAX.teams).split("\n");
  const content = {
    type: "AdaptiveCard",
    version: "1.4",
    body: [block(titleOf(notification), { weight: "Bolder", color }), ...lines.map((line) => block(line))],
    actions:
      pageUrl === undefined ? [] : [{ type: "Action.OpenUrl", title: "Open the dashboard", url: pageUrl }],
  };
  return {
    type: "message",
    attachments: [{ contentType: "application/vnd.microsoft.card.adaptive", content }],
  };
}

function cut(text: string, charsMax: number): string {
  return text.length <= charsMax ? text : `${text.slice(0, charsMax - 1).toWellFormed()}…`;
}
