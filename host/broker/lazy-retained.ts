/**
 * Retained messages of the gateway that nobody has subscribed to yet. Their payloads are built when somebody
 * does, because building a device's state for every reading costs more than storing the reading.
 */
import { topicMatches } from "../../protocols/topic-filter.ts";
import { hasWildcards } from "./filter-index.ts";

export type PayloadOf = (topic: string) => string | undefined;

export class LazyRetained {
  readonly #topics = new Map<string, PayloadOf>();
  /** The first levels of all topics so far. A filter that begins with another needs no search. */
  readonly #roots = new Set<string>();

  set(topic: string, payloadOf: PayloadOf): void {
    if (!this.#topics.has(topic)) this.#roots.add(rootOf(topic));
    this.#topics.set(topic, payloadOf);
  }

  delete(topic: string): void {
    this.#topics.delete(topic);
  }

  /** Builds and forgets the messages that match a filter. */
  *take(filter: string): Generator<readonly [topic: string, payload: string]> {
    const root = rootOf(filter);
    if (!hasWildcards(root) && !this.#roots.has(root)) return;
    for (const topic of hasWildcards(filter) ? this.#topics.keys() : [filter]) {
      if (!topicMatches(filter, topic)) continue;
      const payload = this.#topics.get(topic)?.(topic);
      this.#topics.delete(topic);
      if (payload !== undefined) yield [topic, payload];
    }
  }
}

function rootOf(topic: string): string {
  return topic.split("/", 1)[0] as string;
}
