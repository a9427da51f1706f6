/**
 * Tells a test whether the hunt runs it, and gives it its seeds. `npm test` always uses the same few seeds,
 * so that a change is to blame for a failure. The hunt runs the same file with more seeds, and new ones.
 */

/** True in `npm test -- --release`, which runs the files with the tag `release` as the hunt does, but draws nothing. */
export const IS_RELEASE: boolean = process.env.TARDIGRADE_TIER === "release";

/** True where a file runs in its long form. A test that only runs there begins with `test.runIf(IS_HUNT)`. */
export const IS_HUNT: boolean = process.env.TARDIGRADE_TIER === "hunt" || IS_RELEASE;

/** The hunt draws this number for each piece of work, and prints it in the command that repeats the piece. */
const { TARDIGRADE_HUNT_SEED } = process.env;

/** Chooses the size of a test, such as its number of steps. `npm test` gets `short`, with `--all` too. */
export function byTier<T>(sizes: { readonly short: T; readonly hunt: T }): T {
  return IS_HUNT ? sizes.hunt : sizes.short;
}

/** Returns `fixed` in `npm test` and in a release, and the drawn seed in the hunt. */
export function seedOr(fixed: number): number {
  return TARDIGRADE_HUNT_SEED === undefined ? fixed : Number(TARDIGRADE_HUNT_SEED);
}

/**
 * Lists the seeds of a test. With `{ short: 3, hunt: 50 }`, `npm test` gets 1, 2 and 3, and the hunt gets the
 * drawn seed and the 49 that follow it. `short` may also list seeds, such as those that once found a bug.
 */
export function seedsByTier(counts: {
  readonly short: number | readonly number[];
  readonly hunt: number;
}): readonly number[] {
  const count = IS_HUNT ? counts.hunt : counts.short;
  return typeof count === "number" ? Array.from({ length: count }, (_, at) => seedOr(1) + at) : count;
}

/**
 * Picks `count` neighbouring variants by the drawn seed. A file whose variants would together exceed the time
 * for one piece of the hunt runs some of them each time. A release runs all of them.
 */
export function drawVariants<T>(variants: readonly T[], count = 1): readonly T[] {
  if (IS_RELEASE) return variants;
  const first = seedOr(0) % variants.length;
  return [...variants.slice(first), ...variants.slice(0, first)].slice(0, count);
}
