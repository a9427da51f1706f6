/**
 * Says whether an app fits its board. The quick code for unknown numbers takes flash and stack, and an app
 * that fitted without that code must still fit. An app that overflows even then gets its smallest form.
 */
import { isTardigradeError } from "../../protocols/error.ts";
import { boardNamed, isPico, type NativeDefinition, PICO_BOARDS } from "../definitions/definition.ts";
import { inLayout } from "../definitions/layouts.ts";
import { WIFI_BOARDS, wifiBoard } from "../definitions/targets.ts";
import type { Label } from "./compiler/ir.ts";
import { PROCESSORS } from "./compiler/processors.ts";
import { compileRelocatable } from "./compiler/relocatable/compile.ts";
import { compileThumb, type MachineCode, type ThumbOptions } from "./compiler/thumb/compile.ts";
import { compilePlacedThumb2 } from "./compiler/thumb2/placed.ts";
import type { Manifest } from "./manifest.ts";
import { abiEntries, baseKindOf } from "./native/module.ts";
import { placeOf } from "./native/slot.ts";
import { HEADER_BYTES, type Placed, slotOptions } from "./native/slot-code.ts";
import { appStackBytes } from "./watched/stack.ts";

/** The smallest app slot that our ports of the C component define (ports/pico-sdk-flash.c). */
export const DEFAULT_SLOT_BYTES = 96 * 1024;
/** This covers an image's header, which is not compiled here. */
const MARGIN_BYTES = 512;
/** Machine code takes less than so many times its WebAssembly, plus what the tuning adds. */
const GROWTH_MAX = 3;
const TUNING_BYTES_MAX = 12 * 1024;

interface Measured extends Placed {
  readonly layout: Manifest["layout"];
}

/** Boards of one family get the same answer, because one release serves them all. */
export function hasRoomOn(board: string, app: Measured): boolean {
  try {
    const wifi = wifiBoard(board);
    if (wifi !== undefined) return wifi.processor === undefined || fitsWifiBoards(app);
    return (isPico(board) ? PICO_BOARDS : [board])
      .map((name) => boardNamed(name))
      .every((one) => one.kind !== "native" || fitsNative(inLayout(one, app.layout), app));
  } catch (error) {
    if (!isTardigradeError(error)) throw error;
    // Whoever compiles the image reports any other error.
    return error.code !== "BUILD_SIZE";
  }
}

function fitsWifiBoards(app: Measured): boolean {
  if (isFarBelow(DEFAULT_SLOT_BYTES, app)) return true;
  const options = { ...app, imports: abiEntries().map(({ name }) => name), names: [], locate: () => [] };
  return WIFI_BOARDS.flatMap(({ processor }) => processor ?? []).every(
    (one) =>
      compileRelocatable(PROCESSORS[one].backEnd, options).bytes.length + MARGIN_BYTES <= DEFAULT_SLOT_BYTES,
  );
}

function fitsNative(board: NativeDefinition, app: Measured): boolean {
  const bytesMax = placeOf(board).slot.bytes - MARGIN_BYTES;
  if (isFarBelow(bytesMax, app)) return true;
  const { bytesMax: _wholeSlot, ...options } = nativeOptions(board, app, () => []);
  if (board.runsThumb2) return compilePlacedThumb2({ ...options, bytesMax }).bytes.length <= bytesMax;
  // Without a limit, the code keeps all its tuning, which an app should not lose to the quick code.
  const code = compileThumb(options);
  return code.bytes.length <= bytesMax && deepestCallBytes(code) <= appStackBytes(board);
}

/** Lines count, because only the checks of one line can share their code. */
export function overflowsSlot(board: NativeDefinition, app: Placed, locate: ThumbOptions["locate"]): boolean {
  const bytesMax = placeOf(board).slot.bytes - HEADER_BYTES;
  if (GROWTH_MAX * app.wasm.length < bytesMax) return false;
  const compile = board.runsThumb2 ? compilePlacedThumb2 : compileThumb;
  return compile(nativeOptions(board, app, locate)).bytes.length > bytesMax;
}

function nativeOptions(board: NativeDefinition, app: Placed, locate: ThumbOptions["locate"]): ThumbOptions {
  return { ...slotOptions(board, app, baseKindOf(app.wasm, { takesUpdates: false })), names: [], locate };
}

function isFarBelow(bytesMax: number, { wasm }: Measured): boolean {
  return GROWTH_MAX * wasm.length + TUNING_BYTES_MAX < bytesMax;
}

/** Returns the stack that the longest chain of calls takes. A recursion counts once. */
function deepestCallBytes({ routines }: MachineCode): number {
  const depths = new Map<Label, number>();
  const depthOf = (label: Label): number => {
    const routine = routines.get(label);
    if (routine !== undefined && !depths.has(label)) {
      depths.set(label, 0);
      depths.set(label, routine.frameBytes + Math.max(0, ...routine.callees.map(depthOf)));
    }
    return depths.get(label) ?? 0;
  };
  return Math.max(...[...routines.keys()].map(depthOf));
}
