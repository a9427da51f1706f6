/** Places an app's code in the slot of a native board, and says whether it fits. */
import type { NativeDefinition } from "../../definitions/definition.ts";
import { compileThumb, type ThumbOptions } from "../compiler/thumb/compile.ts";
import { compilePlacedThumb2 } from "../compiler/thumb2/placed.ts";
import { INSTANTIATE } from "../compiler/units.ts";
import { type BaseKind, baseKindOf } from "./module.ts";
import { baseAddresses, freeRamBytes, placeOf, spareStackOf } from "./slot.ts";

/** As struct app_image has them. */
export const ENTRIES = [INSTANTIATE, "start", "setup", "on_timer", "on_command", "on_shadow"];
export const HEADER_BYTES = 116;
/** Without its tuning, machine code takes less than so many times its WebAssembly. */
const GROWTH_MAX = 3;

type Placed = Pick<ThumbOptions, "wasm" | "runtime" | "arenaBytes">;

export function slotOptions(
  board: NativeDefinition,
  app: Placed,
  kind: BaseKind,
): Omit<ThumbOptions, "names" | "locate"> {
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
  };
}

/** Lines count, because only the checks of one line can share their code. */
export function overflowsSlot(board: NativeDefinition, app: Placed, locate: ThumbOptions["locate"]): boolean {
  const bytesMax = placeOf(board).slot.bytes - HEADER_BYTES;
  if (GROWTH_MAX * app.wasm.length < bytesMax) return false;
  const options = slotOptions(board, app, baseKindOf(app.wasm, { takesUpdates: false }));
  const compile = board.runsThumb2 ? compilePlacedThumb2 : compileThumb;
  return compile({ ...options, names: [], locate }).bytes.length > bytesMax;
}
