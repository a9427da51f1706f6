/** An alert in the JSON of each chat service. No text in it can become markup or mention somebody. */
import { type Message, withPage } from "./alert-text.ts";

/** Teams takes 28 KB for the whole card. */
const CHARS_MAX = { discord: 2000, telegram: 4096, teams: 6000 };
const URL_LINE = /^(Link|Picture): (https?:\/\/[^\s<>]+)$/;

/**
 * Returns the text for Slack and Mattermost. Slack reads <…> as a mention or a link, and Mattermost does so
 * with @name and [text](url). Slack would show a backslash, so a space without width breaks up the latter.
 */
export function chatText({ title, text }: Message, pageUrl: string | undefined): string {
  const inert = `${title}\n${text}`.replace(/(?<![a-z\d])@(?=\S)|\](?=\()/gi, "$&\u200b");
  return withPage(inert, pageUrl).replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}

export function discordText({ title, text }: Message): string {
  const escaped = (part: string): string => part.replace(/[\\*_~`|[\]<]/g, "\\$&");
  // A backslash would become part of a notice's URL. Discord reads no markup between angle brackets.
  const lines = text
    .split("\n")
    .map((line) => (URL_LINE.test(line) ? line.replace(URL_LINE, "$1: <$2>") : escaped(line)));
  return `**${escaped(title)}**\n${lines.join("\n")}`;
}

export function discordMessage(message: Message, pageUrl: string | undefined): object {
  const page = pageUrl === undefined ? "" : `\n<${pageUrl}>`;
  return {
    content: cut(discordText(message), CHARS_MAX.discord - page.length) + page,
    allowed_mentions: { parse: [] },
  };
}

/** Without `parse_mode`, Telegram shows the text as it is. */
export function telegramMessage(message: Message, pageUrl: string | undefined): object {
  const text = cut(`${message.title}\n${withPage(message.text, pageUrl)}`, CHARS_MAX.telegram);
  return { text, link_preview_options: { is_disabled: true } };
}

/** A workflow of Teams posts only Adaptive Cards. A TextRun, unlike a TextBlock, has no Markdown. */
export function teamsMessage(message: Message, pageUrl: string | undefined): object {
  const block = (text: string, style: object = {}): object => ({
    type: "RichTextBlock",
    inlines: [{ type: "TextRun", text, ...style }],
  });
  const color = message.isOver ? "Good" : "Attention";
  const lines = cut(message.text, CHARS_MAX.teams).split("\n");
  const content = {
    type: "AdaptiveCard",
    version: "1.4",
    body: [block(message.title, { weight: "Bolder", color }), ...lines.map((line) => block(line))],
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
