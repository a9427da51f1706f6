/** Compiles an app for the slot of a native board. */
import type { NativeDefinition } from "../../definitions/definition.ts";
import { decode } from "../back-end/decode.ts";
import { compilePlacedThumb2, type PlacedCode } from "../back-end/placed-thumb2.ts";
import { compileThumb, type ThumbOptions } from "../back-end/thumb/compile.ts";
import { INSTANTIATE } from "../back-end/units.ts";
import { locator, type SourceLines } from "../wasm/source-map.ts";
import type { BaseKind } from "./module.ts";
import { baseAddresses, freeRamBytes, placeOf, spareStackOf } from "./slot.ts";
import { type Frames, framesOf } from "./stack.ts";

/** As struct app_image has them. */
export const ENTRIES = [INSTANTIATE, "start", "setup", "on_timer", "on_command", "on_shadow"];
export const HEADER_BYTES = 116;

export interface Placed extends Pick<ThumbOptions, "wasm" | "runtime" | "arenaBytes" | "names"> {
  readonly lines?: SourceLines | undefined;
  /** It chooses the base against which the app's fit and stack are measured. */
  readonly takesUpdates?: boolean;
}

export type SlotCode = PlacedCode & {
  /** Only the code for a Cortex-M0+ has these. */
  readonly frames?: Frames;
};

/** A build asks for the same code to see whether it fits, to measure its stack, and to make the image. */
const compiled = new WeakMap<Placed["wasm"], Map<string, SlotCode>>();

export function slotCode(board: NativeDefinition, app: Placed, kind: BaseKind): SlotCode {
  const options = slotOptions(board, app, kind);
  const { wasm, runtime: _, base, ...plain } = options;
  const key = JSON.stringify([board.runsThumb2, plain, [...base], app.lines?.files]);
  const known = compiled.get(wasm) ?? new Map<string, SlotCode>();
  const code = known.get(key) ?? (board.runsThumb2 ? compilePlacedThumb2 : withFrames)(options);
  compiled.set(wasm, known.set(key, code));
  return code;
}

/** The routines themselves take much memory, so they are not kept. */
export function withFrames(options: ThumbOptions): PlacedCode & { readonly frames: Frames } {
  const module = decode(options.wasm);
  const { routines, ...code } = compileThumb({ ...options, module });
  return { ...code, frames: framesOf(module, routines) };
}

export function slotOptions(board: NativeDefinition, app: Placed, kind: BaseKind): ThumbOptions {
  const { symbols } = placeOf(board);
  return {
    wasm: app.wasm,
    runtime: app.runtime,
    flashAddress: symbols.SLOT_ADDRESS + HEADER_BYTES,
    bytesMax: symbols.SLOT_BYTES - HEADER_BYTES,
    ramAddress: symbols.RAM_ADDRESS,
    freeRamBytes: freeRamBytes(board),
    hasDivider: board.chip === "rp2040",
    arenaBytes: app.arenaBytes,
    stackLimit: symbols.app_stack_limit,
    spareStack: spareStackOf(board),
    base: baseAddresses(board, kind),
    entries: ENTRIES,
    names: app.names.map((name) => name.replace("~lib/tardigrade/", "")),
    locate: locator(app),
  };
}
