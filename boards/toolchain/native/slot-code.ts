/** Places an app's code in the slot of a native board. */
import type { NativeDefinition } from "../../definitions/definition.ts";
import type { ThumbOptions } from "../compiler/thumb/compile.ts";
import { INSTANTIATE } from "../compiler/units.ts";
import type { BaseKind } from "./module.ts";
import { baseAddresses, freeRamBytes, placeOf, spareStackOf } from "./slot.ts";

/** As struct app_image has them. */
export const ENTRIES = [INSTANTIATE, "start", "setup", "on_timer", "on_command", "on_shadow"];
export const HEADER_BYTES = 116;

export type Placed = Pick<ThumbOptions, "wasm" | "runtime" | "arenaBytes">;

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
