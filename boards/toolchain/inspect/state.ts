/** What the interpreter knows at one place in a function, and how ways part and meet. */
import type { WasmFunction } from "../back-end/decode.ts";
import { joinCases } from "./cases.ts";
import { dependingOn, exactly, type join, only, type Value } from "./values.ts";

/** Among the inputs that decide whether code runs: something that is not known does. */
export const UNSURE = 1n;
export const ZERO: Value = exactly(0);

/** What one call of an export may run. */
export interface Trace {
  readonly calls: Map<WasmFunction, Set<WasmFunction>>;
  /** The most turns that a function's loops take in one call of it, all together. */
  readonly turns: Map<WasmFunction, number>;
}
/** `control` is the bit set of the inputs that decide whether the call is made. */
export type Imports = (name: string, values: readonly Value[], control: bigint) => Value;

export interface State {
  locals: Value[];
  stack: Value[];
  control: bigint;
}
export interface Label {
  readonly height: number;
  readonly hasResult: boolean;
  arrived?: State | undefined;
}
export interface Frame {
  readonly function: WasmFunction;
  /** The places among the locals that the function's slots of the root stack have. */
  readonly roots: Map<string, number>;
  /** The call from which a function of the runtime or the library was reached, or else an empty string. */
  readonly site: string;
  /** Whether this function or one of its callers may catch an exception. */
  readonly isInTry: boolean;
  readonly labels: Label[];
  /** The outermost label that was jumped to. */
  escape: number;
  turns: number;
  /** Whether each test since the loop's turn began was known. */
  tests: boolean[];
}

export const copy = ({ locals, stack, control }: State): State => ({
  locals: locals.slice(),
  stack: [...stack],
  control,
});

export function waysOf({ among }: Value): boolean[] {
  if (among === undefined) return [true, false];
  // The values are ascending, so only the first can be 0.
  if (among[0] !== 0n) return among.length > 0 ? [true] : [];
  return among.length > 1 ? [true, false] : [false];
}

/** The ways that a test may go. What runs after it depends on what the test does. */
export function decide(frame: Frame, state: State, test: Value): boolean[] {
  const ways = waysOf(test);
  frame.tests.push(ways.length === 1 && only(test) !== undefined);
  if (ways.length > 1) state.control |= UNSURE | test.inputs;
  return ways;
}

export function jump(frame: Frame, depth: number, state: State): false {
  const index = frame.labels.length - 1 - depth;
  frame.escape = Math.min(frame.escape, index);
  arrive(frame.labels[index] as Label, state);
  return false;
}

export function arrive(label: Label, { locals, stack, control }: State): void {
  const kept = stack.slice(0, label.height);
  if (label.hasResult) kept.push(dependingOn(stack.at(-1) as Value, control));
  if (label.arrived === undefined) label.arrived = { locals: locals.slice(), stack: kept, control };
  else absorb(label.arrived, { locals, stack: kept, control }, joinCases);
}

/** Whether `into` has changed. */
export function absorb(into: State, other: State, merge: typeof join): boolean {
  let hasChanged = (into.control | other.control) !== into.control;
  into.control |= other.control;
  // A slot of the root stack exists from its first write on.
  other.locals.forEach((value, index) => {
    into.locals[index] ??= value;
  });
  for (const part of ["locals", "stack"] as const)
    into[part] = into[part].map((value, index) => {
      const merged = merge(value, other[part][index] ?? value);
      hasChanged ||= merged !== value;
      return merged;
    });
  return hasChanged;
}
