/**
 * Tracks which starting actors the running code works for. A supervisor needs that to tell a message that a
 * start waits for from one that can wait in the mailbox. Nothing is tracked while no actor is starting.
 */
import { asyncVariable } from "../../io/threads.ts";

/** Actors that were starting, and that may be waiting for the result of some work. */
export type Starters = readonly object[];

const NONE: Starters = [];
const current = asyncVariable<Starters>();
const starting = new Set<object>();

export function beginStart(actor: object): void {
  starting.add(actor);
}

export function endStart(actor: object): void {
  starting.delete(actor);
}

export function isAnyStarting(): boolean {
  return starting.size > 0;
}

export function currentStarters(): Starters {
  return starting.size === 0 ? NONE : (current.getStore()?.filter((actor) => starting.has(actor)) ?? NONE);
}

export function runFor<Result>(starters: Starters, work: () => Result): Result {
  return starting.size === 0 ? work() : current.run(starters, work);
}
