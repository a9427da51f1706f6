/**
 * The corrections of the clocks that records name (ingest/record-context.ts), for those who read the log. The
 * history has corrections of its own, which run-clocks.ts keeps equal to these.
 *
 *   gateway/moved-clocks/OFFSET   JSON: what the clock record at that offset has corrected
 */

import { type ClockCorrection, type ClockMove, isLargeStep } from "../../../model/wall-clock.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import { decodeJson, encodeJson } from "./checkpoint.ts";

const PREFIX = "gateway/moved-clocks/";
/** So many moves outlive their records, for a fleet server that has missed them. */
const KEPT_MAX = 8;

export class ClockMoves {
  /** Counts the records that have moved stored readings in this process. */
  count = 0;
  /** The last move of this gateway's readings that deserves an alert. */
  lastLarge: ClockMove | undefined;
  /** The last move of any node's readings. */
  last: ClockMove | undefined;
  readonly #state: StateReader;
  readonly #logStart: () => number;
  readonly #corrections = new Map<number, ClockCorrection>();

  constructor(state: StateReader, logStart: () => number) {
    this.#state = state;
    this.#logStart = logStart;
  }

  load(): void {
    for (const [, value] of this.#state.range({ from: PREFIX, to: `${PREFIX}~` }))
      this.#note(decodeJson(value) as ClockMove);
  }

  get corrections(): readonly ClockCorrection[] {
    return [...this.#corrections.values()];
  }

  correctionOf(id: number): ClockCorrection {
    return this.#corrections.get(id) ?? { id, correctionMs: 0, revision: 0 };
  }

  at(offset: number): ClockMove | undefined {
    return decodeJson(this.#state.get(keyOf(offset))) as ClockMove | undefined;
  }

  /** Adds a move, and forgets the oldest of those whose records retention has deleted. */
  add(transaction: StateTransaction, offset: number, move: ClockMove): void {
    this.count += 1;
    if (move.clocks.length === 0) return;
    const old = [...transaction.range({ from: PREFIX, to: keyOf(this.#logStart()) })];
    for (const [key, value] of old.slice(0, -KEPT_MAX)) {
      transaction.delete(key);
      for (const { id, revision } of (decodeJson(value) as ClockMove).clocks)
        if (this.correctionOf(id).revision === revision) this.#corrections.delete(id);
    }
    transaction.put(keyOf(offset), encodeJson(move));
    this.#note(move);
  }

  #note(move: ClockMove): void {
    for (const clock of move.clocks) this.#corrections.set(clock.id, clock);
    this.last = move;
    if (move.isOwn && isLargeStep(move.stepMs)) this.lastLarge = move;
  }
}

function keyOf(offset: number): string {
  return PREFIX + String(offset).padStart(16, "0");
}
