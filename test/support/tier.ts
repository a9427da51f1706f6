/** Tells a test whether it runs in the deep tier. test/README.md describes the tiers. */

/** True in `npm run test:deep`. A test that only runs there begins with `test.runIf(IS_DEEP)`. */
export const IS_DEEP: boolean = process.env.TARDIGRADE_TIER === "deep";

/** Chooses the size of a test, such as its number of seeds. `npm test` and the quick tier get `short`. */
export function byTier<T>(sizes: { readonly short: T; readonly deep: T }): T {
  return IS_DEEP ? sizes.deep : sizes.short;
}
