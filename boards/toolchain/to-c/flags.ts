/**
 * Compiler flags that keep WebAssembly's meaning in translated C, and the base's sources that every port has.
 */
export const MEANING_FLAGS: readonly string[] = [
  "-std=gnu11",
  "-fno-strict-aliasing",
  "-fwrapv",
  // A constant or a product must not be computed otherwise than WebAssembly says.
  "-ffp-contract=off",
  "-fno-math-errno",
  // A recursion without end must end at the stack's limit, not become a loop.
  "-fno-optimize-sibling-calls",
  "-Wall",
  "-Wno-unused",
  // The translation holds accesses against the arena itself.
  "-Wno-array-bounds",
];

/** Sources in firmware/ports/bare/common. */
export const COMMON_SOURCES: readonly string[] = ["base.c", "crc32.c", "journal.c", "no-peripherals.c"];
