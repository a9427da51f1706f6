/**
 * Lets a node that has nothing new stay silent in every second tick. The other nodes take it as away only
 * after four ticks of silence (peer.ts).
 */
import type { CopyPeer } from "./peer.ts";

export class QuietTicks {
  /** A summary of what the last tick has sent. It is undefined if that tick was silent. */
  #sent: string | undefined;

  /** Returns whether this tick must speak. `places` and `flags` are what it would send. */
  isDue(
    places: ReadonlyMap<number, number>,
    flags: readonly boolean[],
    heard: readonly Pick<CopyPeer, "run">[],
  ): boolean {
    // Places only grow, so their sum shows a change.
    let sum = 0;
    for (const place of places.values()) sum += place;
    const summary = [sum, ...flags, ...heard.map(({ run }) => run)].join();
    this.#sent = summary === this.#sent ? undefined : summary;
    return this.#sent !== undefined;
  }
}
