/** Traps of an app, in the terms that native boards have for them. */
import type { TrapKind } from "../../../protocols/table.ts";
import type { AppExports } from "./exports.ts";

/** What V8 says of a trap; a stack that overflows is a RangeError instead. */
const TRAPS: readonly (readonly [RegExp, TrapKind])[] = [
  [/unreachable/, "unreachable"],
  [/memory access|data segment/, "memory"],
  [/(?:divide|remainder) by zero/, "divide-by-zero"],
  [/divide result/, "integer-overflow"],
  [/float unrepresentable/, "invalid-conversion"],
  [/table|signature/, "call-indirect"],
];

/** Kind of what a call into an app threw; undefined for what is no trap. */
export function trapKindOf(error: unknown): TrapKind | undefined {
  if (error instanceof RangeError) return "stack";
  // An update may call what this system lacks.
  if (error instanceof WebAssembly.LinkError) return "none";
  if (!(error instanceof WebAssembly.RuntimeError)) return undefined;
  return TRAPS.find(([pattern]) => pattern.test(error.message))?.[1] ?? "none";
}

/** Traps as a chip does, which has the measured memory and not wasm's whole page. */
export function checkArena(usedBytes: number, { arenaBytes }: { readonly arenaBytes?: number }): void {
  if (arenaBytes === undefined || usedBytes <= arenaBytes) return;
  throw new WebAssembly.RuntimeError(
    `memory access out of bounds: setup() took ${usedBytes} bytes, but only ${arenaBytes} during the build. It must create the same objects regardless of what a bus, a pin or a stored number returns`,
  );
}

export interface OutOfRange {
  readonly index: number;
  readonly length: number;
}
const outOfRange = new WeakMap<Error, OutOfRange>();

export function noteOutOfRange(trap: Error, operands: OutOfRange): void {
  outOfRange.set(trap, operands);
}

/** Returns the operands of the bounds check that caused a trap, or undefined for any other trap. */
export function outOfRangeOf(trap: Error): OutOfRange | undefined {
  return outOfRange.get(trap);
}

/** Why an app in TypeScript stopped itself. `place` is its file and line. */
export interface Failure {
  readonly place: string;
  readonly message: string;
}
const failures = new WeakMap<Error, Failure>();

/** Reads what the app has written into its memory before the trap, if anything. */
export function noteFailure(trap: Error, { memory, failure_at, failure_bytes }: AppExports): void {
  if (!failure_at?.value || !failure_bytes?.value) return;
  const text = new TextDecoder().decode(new Uint8Array(memory.buffer, failure_at.value, failure_bytes.value));
  const end = text.indexOf(": ");
  failures.set(trap, { place: text.slice(0, end), message: text.slice(end + 2) });
}

export function failureOf(trap: Error): Failure | undefined {
  return failures.get(trap);
}
