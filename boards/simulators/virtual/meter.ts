/**
 * What the watched form of an app tells a virtual board. The toolchain (boards/toolchain/watched) adds code
 * that counts the cycles and the stack that a Pico would use, and that traps when either is used up. The
 * counters are exported globals, and a custom section leads from the watched code back to the plain code.
 */

/** Names of the exported globals, in the order in which the toolchain appends them. */
export const METER_GLOBALS = [
  "meter_cycles",
  "meter_stack",
  "meter_index",
  "meter_length",
  "meter_is_out_of_range",
] as const;
export const METER_SECTION = "tardigrade.meter";

export interface MeterExports {
  /** Cycles that are left. */
  readonly meter_cycles: WebAssembly.Global<"i64">;
  /** Bytes of stack that are left. It is negative after an overflow. */
  readonly meter_stack: WebAssembly.Global<"i32">;
  /** The operands of the last bounds check of an array, and whether that check failed. */
  readonly meter_index: WebAssembly.Global<"i32">;
  readonly meter_length: WebAssembly.Global<"i32">;
  readonly meter_is_out_of_range: WebAssembly.Global<"i32">;
}

/** The JSON of METER_SECTION. */
export interface MeterFacts {
  /** Indices of the functions that the app's author wrote. */
  readonly own: readonly number[];
  /** Two numbers for each insertion: the plain bytes since the previous one, and the bytes inserted. */
  readonly insertions: readonly number[];
}

/** A call on the stack. `at` is an offset in the plain module, which the source map describes. */
export interface WasmFrame {
  readonly functionIndex: number;
  readonly at: number;
}

/** Returns undefined for a plain module. */
export function meterFactsOf(module: WebAssembly.Module): MeterFacts | undefined {
  const [section] = WebAssembly.Module.customSections(module, METER_SECTION);
  return section && JSON.parse(new TextDecoder().decode(section));
}

/** Returns the innermost calls that were running in one module when `error` was made, innermost first. */
export function wasmFrames(error: unknown, facts: MeterFacts | undefined): readonly WasmFrame[] {
  const stack = error instanceof Error ? (error.stack ?? "") : "";
  const calls = [...stack.matchAll(/wasm:\/\/wasm\/([^:]+):wasm-function\[(\d+)\]:(0x\w+)/g)];
  // Further down the stack is the system, which is another module.
  return calls
    .filter(([, module]) => module === calls[0]?.[1])
    .map(([, , index, at]) => ({ functionIndex: Number(index), at: plainOffset(facts, Number(at)) }));
}

/** Inserted code belongs to the instruction that follows it. */
function plainOffset(facts: MeterFacts | undefined, watchedAt: number): number {
  const { insertions = [] } = facts ?? {};
  let [plainAt, growth] = [0, 0];
  for (let index = 0; index < insertions.length; index += 2) {
    plainAt += insertions[index] as number;
    if (watchedAt < plainAt + growth) break;
    growth += insertions[index + 1] as number;
    if (watchedAt < plainAt + growth) return plainAt;
  }
  return watchedAt - growth;
}

/** Returns a function from ascending offsets in the plain module to those in the watched form. */
export function watchedOffsets({ insertions }: MeterFacts): (plainAt: number) => number {
  let [index, passedAt, growth] = [0, 0, 0];
  return (plainAt) => {
    for (; index < insertions.length && passedAt + (insertions[index] as number) < plainAt; index += 2) {
      passedAt += insertions[index] as number;
      growth += insertions[index + 1] as number;
    }
    return plainAt + growth;
  };
}
