/**
 * Creates the objects that the SDK has in every app. The smallest form of an app in TypeScript keeps them in
 * static memory, so that it needs no code to allocate them.
 */
/// <reference path="../typescript-runtime/settings.d.ts" />

/** Returns the only object of a class without fields. */
export function onlyObject<Class>(): Class {
  if (isDefined(IS_SMALLEST) && IS_SMALLEST)
    // The id and the size lie before an object (firmware/typescript-runtime/values.ts).
    return changetype<Class>(memory.data<u32>([idof<Class>(), 0], 8) + 8);
  return instantiate<Class>();
}
