/**
 * Chooses a node's election timeout. A short one replaces a dead leader quickly, but it would also replace a
 * leader that is only busy. So it applies only while the leader has stayed the same for a while, and this
 * node has not been held up itself. Raft is safe with any timeouts.
 */
const CALM_MS = 20_000;

export class ElectionTimeout {
  readonly #usualMs: number;
  readonly #quickMs: number;
  #tickedMs = Number.NEGATIVE_INFINITY;
  #calmSinceMs = 0;
  /** The last term in which a leader was known, and when that was. */
  #term = 0;
  #ledMs = Number.NEGATIVE_INFINITY;

  constructor(usualMs: number, quickMs: number) {
    this.#usualMs = usualMs;
    this.#quickMs = quickMs;
  }

  /** Returns the timeout from this tick on. */
  tick(nowMs: number, { leader, term }: { readonly leader: number; readonly term: number }): number {
    const hasNewLeader = leader !== 0 && term !== this.#term;
    if (leader !== 0) [this.#term, this.#ledMs] = [term, nowMs];
    // On slow disks, the short timeout may not be enough to finish an election.
    const isLeaderless = nowMs - this.#ledMs > 2 * this.#usualMs;
    if (hasNewLeader || isLeaderless || nowMs - this.#tickedMs > this.#quickMs) this.#calmSinceMs = nowMs;
    this.#tickedMs = nowMs;
    return nowMs - this.#calmSinceMs >= CALM_MS ? this.#quickMs : this.#usualMs;
  }
}
