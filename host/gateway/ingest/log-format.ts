/**
 * Decides when a gateway begins to write compact records, which version 0.3.0 cannot read. A single gateway
 * begins at once, and a node when every node of its site reads them. It never goes back, because a node that
 * has just started does not know its peers yet, and needs the contexts most then.
 *
 * The decision is saved in the version of the stamps' file. Earlier versions check that file at each start,
 * so they refuse the data folder instead of failing later on a record.
 */
import type { DurableStamps } from "./stamps.ts";

export class LogFormat {
  readonly #stamps: DurableStamps;
  readonly #isReadByAll: () => boolean;

  constructor(stamps: DurableStamps, isReadByAll: () => boolean) {
    this.#stamps = stamps;
    this.#isReadByAll = isReadByAll;
  }

  isCompact(): boolean {
    if (!this.#stamps.isLogCompact && this.#isReadByAll()) this.beginCompact();
    return this.#stamps.isLogCompact;
  }

  /** Call it also when a compact record of another node enters this log. */
  beginCompact(): void {
    this.#stamps.markLogCompact();
  }
}
