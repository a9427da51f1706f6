/** What the clients and the gateway of another node subscribe to. */
import { FilterIndex, parseFilter } from "../filter-index.ts";

export interface Match {
  /** By a subscription that is not shared. */
  readonly isWanted: boolean;
  /** Keys of shared subscriptions. */
  readonly groups: readonly string[];
}

const SHARE = "$share/";

export class Interest {
  readonly #index = new FilterIndex<string, Match>((_topic, filters) => ({
    isWanted: filters.some((filter) => !filter.startsWith(SHARE)),
    groups: filters.filter((filter) => filter.startsWith(SHARE)).map((filter) => filter.slice(SHARE.length)),
  }));

  constructor(filters: readonly string[]) {
    for (const filter of filters) this.add(filter);
  }

  add(text: string): void {
    this.#index.add(parseFilter(text).filter, text);
  }

  delete(text: string): void {
    this.#index.delete(parseFilter(text).filter, text);
  }

  match(topic: string): Match {
    return this.#index.match(topic);
  }
}
