/**
 * Judges how often people are woken: once for each cause, and then only by the reminders of a critical alert.
 *
 * A message does not say which of several overlapping facts has caused it. So each message must get a cause of its
 * own among the facts that make it true, and earlier messages may move to other causes to make room for it.
 */
import type { Notification } from "../../../host/exports/gateway.ts";
import { MINUTE } from "./time.ts";

/** All the examples' receivers get a reminder this often. */
export const REMINDER_MS = 30 * MINUTE;

interface Message {
  readonly causes: readonly object[];
  readonly text: string;
}

export class Wakings {
  /** The message that each cause has been used for. */
  readonly #used = new Map<object, Message>();

  /** Returns the earlier message that has used a cause up, or undefined if this one has a cause of its own. */
  add(message: Message): string | undefined {
    if (this.#place(message, new Set())) return undefined;
    return this.#used.get(message.causes[0] ?? {})?.text ?? "nothing";
  }

  #place(message: Message, tried: Set<object>): boolean {
    for (const cause of message.causes) {
      if (tried.has(cause)) continue;
      tried.add(cause);
      const rival = this.#used.get(cause);
      if (rival !== undefined && !this.#place(rival, tried)) continue;
      this.#used.set(cause, message);
      return true;
    }
    return false;
  }
}

export function textOf({ status, update, alert }: Notification): string {
  return `${alert.code} "${alert.summary}"${update || status === "resolved" ? ` (${update ?? "past"})` : ""}`;
}
