/** The topics whose messages the gateway could not use, for `tardi device inspect`. */
import type { UnmatchedTopic } from "../../../model/service/raw-messages.ts";
import { shownPayload } from "./inspection.ts";

/** Beyond this, the topic that was silent for longest is forgotten. */
const TOPICS_MAX = 200;
const PAYLOAD_BYTES_SHOWN = 256;

interface Entry {
  readonly payload: Uint8Array;
  readonly reason: string;
  readonly count: number;
  readonly timeMs: number;
}

export class UnmatchedTopics {
  readonly #entries = new Map<string, Entry>();

  get newestFirst(): readonly UnmatchedTopic[] {
    return [...this.#entries]
      .map(([topic, { payload, ...entry }]) => ({ topic, payload: shownPayload(payload), ...entry }))
      .reverse();
  }

  add(
    { topic, payload }: { readonly topic: string; readonly payload: Uint8Array },
    { reason, timeMs }: Pick<Entry, "reason" | "timeMs">,
  ): void {
    const count = (this.#entries.get(topic)?.count ?? 0) + 1;
    this.#entries.delete(topic);
    this.#entries.set(topic, {
      payload: new Uint8Array(payload.subarray(0, PAYLOAD_BYTES_SHOWN)),
      reason,
      count,
      timeMs,
    });
    if (this.#entries.size > TOPICS_MAX) this.#entries.delete(this.#entries.keys().next().value ?? "");
  }

  delete(topic: string): void {
    this.#entries.delete(topic);
  }

  /** Forgets a topic that is listed for one of these reasons. An error stays listed. */
  deleteUnread(topic: string, reasons: readonly string[]): void {
    if (reasons.includes(this.#entries.get(topic)?.reason ?? "")) this.#entries.delete(topic);
  }
}
