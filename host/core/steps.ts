/**
 * A long calculation that is written as a generator. It yields wherever it can pause, and whoever runs it
 * decides whether it does. It yields a promise when it must wait for one.
 */
export type Steps<Result> = Generator<Promise<unknown> | undefined, Result, void>;

/** A loop over cheap items yields once for this many, because a yield costs more than such an item. */
export const STEP_ITEMS = 128;

/** Runs all steps without a pause. They must not wait for a promise. */
export function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
    if (step.value !== undefined) throw new Error("Steps that wait for a promise cannot finish at once.");
  }
}

/** Works like `await`, but a rejection ends the whole calculation. */
export function* waitFor<Value>(given: Value | Promise<Value>): Steps<Value> {
  let value = given;
  yield given instanceof Promise
    ? given.then((resolved) => {
        value = resolved;
      })
    : undefined;
  return value as Value;
}

export function* mapInSteps<Item, Mapped>(
  items: Iterable<Item>,
  map: (item: Item) => Mapped,
  stepItems = STEP_ITEMS,
): Steps<Mapped[]> {
  const all: Mapped[] = [];
  for (const item of items) if (all.push(map(item)) % stepItems === 0) yield;
  return all;
}

export function listInSteps<Item>(items: Iterable<Item>): Steps<Item[]> {
  return mapInSteps(items, (item) => item);
}
