/** Looks at a promise without waiting for it, as a test with a manual clock must. */
import { settle } from "./manual-clock.ts";

/** Returns a function that gives "pending", the promise's value, or the code or message of its error. */
export function track(promise: PromiseLike<unknown>): () => unknown {
  let outcome: unknown = "pending";
  promise.then(
    (value) => {
      outcome = value;
    },
    (error) => {
      outcome = error?.code ?? error?.message ?? error;
    },
  );
  return () => outcome;
}

/** Returns the outcome of a promise once everything has run that needs no clock. */
export async function outcomeOf(promise: PromiseLike<unknown>): Promise<unknown> {
  const outcome = track(promise);
  await settle();
  return outcome();
}
