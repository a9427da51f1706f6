/** Follows a gateway's log search over MQTT, and returns each entry once. */

import type { LogEntry, LogQuery } from "../model/service/log-search.ts";
import type { BridgeClient } from "./bridge-client.ts";

export type Search = Omit<LogQuery, "limit" | "before">;

const PAGE_ENTRIES = 50;

/** Pages back from the newest entry to a page with one that the look before had. */
export class LogTail {
  readonly #bridge: BridgeClient;
  readonly #search: Search;
  #seen = new Set<string>();

  constructor(bridge: BridgeClient, search: Search) {
    this.#bridge = bridge;
    this.#search = search;
  }

  /** The newest `count` at most, oldest first. */
  async unseen(count: number): Promise<LogEntry[]> {
    const found: LogEntry[] = [];
    const isSeen = ({ id }: LogEntry) => this.#seen.has(id);
    let before: string | undefined;
    do {
      const page = await this.#bridge.request("logs", {
        ...this.#search,
        limit: PAGE_ENTRIES,
        before,
      });
      found.push(...page.entries);
      before = page.entries.some(isSeen) ? undefined : page.next;
    } while (before !== undefined && found.length < count);
    const unseen = found.filter((entry) => !isSeen(entry));
    this.#seen = new Set(found.map(({ id }) => id));
    return unseen.slice(0, count).reverse();
  }
}
