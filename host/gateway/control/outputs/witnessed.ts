/** Remembers the decisions of one device that this node has seen made or stated again, and when each was made. */
import { deliveryName, winnerOf } from "../../../model/arbiter/arbiter.ts";
import type { Decision, Output, Outputs } from "../../../model/arbiter/decisions.ts";
import type { IsWitnessed } from "./caution.ts";

/** The age of a change at a board is known to within this. */
const SLACK_MS = 1000;

export class Witnessed {
  /** The times are site time. */
  readonly #madeMs = new Map<string, number>();

  /** Returns whether the decision is new here. */
  add(state: string, decision: Decision, madeMs: number): boolean {
    if (this.#madeMs.has(nameOf(state, decision))) return false;
    this.#madeMs.set(nameOf(state, decision), madeMs);
    return true;
  }

  of(state: string): IsWitnessed {
    return (decision) => this.#madeMs.has(nameOf(state, decision));
  }

  /** Returns the outputs whose winner this node has seen made. */
  among(outputs: Outputs): Outputs {
    return Object.fromEntries(
      Object.entries(outputs).filter(([state, output]) => {
        const winner = winnerOf(output);
        return winner !== undefined && this.of(state)(winner);
      }),
    );
  }

  /** Returns whether a later decision may be among the records that this node lacks from before that time. */
  mayBeOutdated(state: string, decision: Decision, incompleteBeforeMs = 0): boolean {
    // The value with which a device was first found has no time of its own.
    return (decision.atMs || decision.revision) < incompleteBeforeMs && !this.of(state)(decision);
  }

  /** Returns the last ordinary decision or override that was surely made after a change at the board. */
  lastAfter(state: string, { decisions }: Output, changedMs: number): Decision | undefined {
    return decisions.findLast(
      (one) =>
        (one.rank === "ordinary" || one.rank === "override") &&
        (this.#madeMs.get(nameOf(state, one)) ?? changedMs) > changedMs + SLACK_MS,
    );
  }

  keepOnly(outputs: Outputs): void {
    const present = Object.entries(outputs).flatMap(([state, { decisions }]) =>
      decisions.map((one) => nameOf(state, one)),
    );
    for (const name of this.#madeMs.keys()) if (!present.includes(name)) this.#madeMs.delete(name);
  }
}

/** Names a decision among all of its device. */
export function nameOf(state: string, decision: Decision): string {
  return `${state} ${deliveryName(decision)}`;
}
