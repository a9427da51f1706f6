/** Watches a column that may name series, and judges by the rows' times whether they are one log all the same. */
import type { Row } from "../../tables/rows.ts";
import { HEADINGS } from "./headings.ts";
import { type Column, copyOf } from "./survey.ts";

/** A column that changes in this share of the rows has names that take turns. */
export const TURNS_SHARE = 0.5;
/** A log keeps its interval at this share of a column's changes, give or take the jitter. */
const REGULAR_SHARE = 0.8;
const JITTER = 0.1;

export class Doubt {
  readonly column: Column;
  readonly #seen = new Set<string>();
  #text: string | undefined;
  #changes = 0;
  #regular = 0;
  /** The directions in which the time has moved at the changes. */
  readonly #signs = new Set<number>();

  constructor(column: Column) {
    this.column = column;
  }

  /** `at` is the row's place in `times`. */
  add({ cells }: Row, times: Float64Array, at: number): void {
    const text = cells[this.column.at] ?? "";
    if (text === this.#text) return;
    this.#text = copyOf(text);
    this.#seen.add(this.#text);
    if (at === 0) return;
    const stepMs = (to: number): number => (times[to] as number) - (times[to - 1] as number);
    this.#changes += 1;
    this.#signs.add(Math.sign(stepMs(at)));
    if (Math.abs(stepMs(at) / stepMs(at - 1) - 1) <= JITTER) this.#regular += 1;
  }

  /** The column seldom changes, and the rows keep their interval where it does. */
  isRemark(rows: number): boolean {
    return this.#changes < TURNS_SHARE * rows && this.#isRegular;
  }

  /** Returns whether the rows show several series. `times` are in the file's order. */
  hasEvidence(times: Float64Array): boolean {
    const direction = Math.sign(
      times.reduce((sum, timeMs, at) => sum + Math.sign(timeMs - (times[at - 1] ?? timeMs)), 0),
    );
    // Two names have the same time, or the times begin again with the next name.
    if ([...this.#signs].some((sign) => sign === 0 || sign !== direction)) return true;
    if (HEADINGS.rowNumber(this.column.heading)) return !this.#isRegular;
    const hasReturned = this.#changes >= this.#seen.size;
    return this.#changes >= TURNS_SHARE * times.length || (hasReturned && !this.#isRegular);
  }

  get #isRegular(): boolean {
    return this.#regular >= REGULAR_SHARE * this.#changes;
  }
}
