/** Reads the stack that each function of an app uses on a Pico from its machine code. */

import { isTardigradeError } from "../../../protocols/error.ts";
import type { NativeDefinition } from "../../definitions/definition.ts";
import { appMemoryBytes, type LayoutName, picoIn } from "../../definitions/layouts.ts";
import { decode } from "../compiler/decode.ts";
import { compileThumb } from "../compiler/thumb/compile.ts";
import { SPARE_STACK_SECTION } from "../compiler/tuning/hints.ts";
import { WINDOW_ARENA_BYTES_MAX } from "../compiler/tuning/window.ts";
import { baseAddresses, freeRamBytes, placeOf, spareStackOf } from "../native/slot.ts";
import type { StackUse } from "./form.ts";

/** What the Pico's base holds while it calls into the app: about 240 bytes were measured, plus a margin. */
const BASE_STACK_BYTES = 336;
/** The entry into a spare stack keeps the base's stack pointer there. */
const SWITCH_BYTES = 8;

/** Returns the bytes of stack that every callback of an app can count on. */
export function appStackBytes({ stackBytes, stackReserveBytes }: NativeDefinition): number {
  return stackBytes - stackReserveBytes - BASE_STACK_BYTES;
}

/** Returns undefined for an app that cannot be compiled for a Pico. Its build for a Pico says why. */
export function picoStackUse(
  wasm: Uint8Array<ArrayBuffer>,
  runtime: Uint8Array<ArrayBuffer>,
  layout?: LayoutName,
): StackUse | undefined {
  const pico = picoIn(layout);
  const { symbols } = placeOf(pico);
  const module = decode(wasm);
  try {
    const { routines } = compileThumb({
      wasm,
      module,
      runtime,
      flashAddress: symbols.SLOT_ADDRESS,
      ramAddress: symbols.RAM_ADDRESS,
      // The real size is measured later, and hardly changes the frames.
      arenaBytes: layout === "large" ? appMemoryBytes(layout) : WINDOW_ARENA_BYTES_MAX,
      stackLimit: symbols.app_stack_limit,
      base: baseAddresses(pico),
      freeRamBytes: freeRamBytes(pico),
      entries: [],
      names: [],
      locate: () => [],
    });
    const functions = module.functions.flatMap((one) => {
      const routine = routines.get(one);
      return routine === undefined ? [] : [[one.index, routine] as const];
    });
    const spare = module.customSections.has(SPARE_STACK_SECTION) ? spareStackOf(pico) : undefined;
    const freeBytes = spare ? spare.top - spare.limit - SWITCH_BYTES : appStackBytes(pico);
    return { freeBytes, functions: new Map(functions) };
  } catch (error) {
    if (isTardigradeError(error)) return undefined;
    throw error;
  }
}
