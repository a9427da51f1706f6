/**
 * The switch for the checking build, which tests the compiler (assertions.ts). The value of the environment
 * variable TARDIGRADE_CHECK_INFERENCE says where the app's data lies: `low` in the memory as usual, or `high`
 * above 128 KB, as it does at the end of a large heap.
 */
import type { Manifest } from "../manifest.ts";

const GAP_BYTES: ReadonlyMap<string | undefined, number> = new Map([
  ["low", 0],
  ["high", 2 ** 17],
]);

export function isCheckingBuild(): boolean {
  return GAP_BYTES.has(process.env.TARDIGRADE_CHECK_INFERENCE);
}

/** Returns how many bytes stay unused at the start of the app's memory. */
export function gapBytes(): number {
  return GAP_BYTES.get(process.env.TARDIGRADE_CHECK_INFERENCE) ?? 0;
}

/** The assertions and the gap need the large layout. */
export function withRoomForChecks(manifest: Manifest): Manifest {
  return isCheckingBuild() && manifest.language === "typescript"
    ? { ...manifest, layout: "large" }
    : manifest;
}
