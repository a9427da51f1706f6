/**
 * Says whether an app fits its board. The quick code for unknown numbers takes flash and stack, and an app
 * that fitted without that code must still fit. An app that overflows even then gets its smallest form.
 */
import { isTardigradeError } from "../../../protocols/error.ts";
import { boardNamed, isPico, type NativeDefinition, PICO_BOARDS } from "../../definitions/definition.ts";
import { inLayout } from "../../definitions/layouts.ts";
import { WIFI_BOARDS, wifiBoard } from "../../definitions/targets.ts";
import { compilePlacedThumb2 } from "../back-end/placed-thumb2.ts";
import { PROCESSORS } from "../back-end/processors.ts";
import { compileRelocatable } from "../back-end/relocatable/compile.ts";
import type { Manifest } from "../manifest.ts";
import { abiEntries, type BaseKind, baseKindOf } from "./module.ts";
import { placeOf } from "./slot.ts";
import { HEADER_BYTES, type Placed, slotCode, slotOptions, withFrames } from "./slot-code.ts";
import { appStackBytes } from "./stack.ts";

/** The smallest app slot that our ports of the C component define (ports/vendor/pico-sdk-flash.c). */
export const DEFAULT_SLOT_BYTES = 96 * 1024;
/** This covers an image's header, which is not compiled here. */
const MARGIN_BYTES = 512;
/** Machine code takes less than so many times its WebAssembly, plus what the tuning adds. */
const GROWTH_MAX = 3;
const TUNING_BYTES_MAX = 12 * 1024;
/** The same processor's code differs by less than this between two boards, in its routines for division. */
const SIBLING_BYTES_MAX = 1024;

interface Measured extends Placed {
  readonly layout: Manifest["layout"];
}

/** Boards of one family get the same answer, because one release serves them all. */
export function hasRoomOn(board: string, app: Measured): boolean {
  try {
    const wifi = wifiBoard(board);
    if (wifi !== undefined) return wifi.processor === undefined || fitsWifiBoards(app);
    const family = (isPico(board) ? PICO_BOARDS : [board])
      .map((name) => boardNamed(name))
      .flatMap((one) => (one.kind === "native" ? inLayout(one, app.layout) : []));
    const [first] = family;
    return family.every((one) => (first && fitsEasily(first, one, app)) || fitsNative(one, app));
  } catch (error) {
    if (!isTardigradeError(error)) throw error;
    // Whoever compiles the image reports any other error.
    return error.code !== "BUILD_SIZE";
  }
}

function fitsWifiBoards(app: Measured): boolean {
  if (isFarBelow(DEFAULT_SLOT_BYTES, app)) return true;
  const imports = abiEntries().map(({ name }) => name);
  const options = { ...app, imports, checksTime: true, names: [], locate: () => [] };
  return WIFI_BOARDS.flatMap(({ processor }) => processor ?? []).every(
    (one) =>
      compileRelocatable(PROCESSORS[one].backEnd, options).bytes.length + MARGIN_BYTES <= DEFAULT_SLOT_BYTES,
  );
}

/** Judges by the code of the family's first board, which the build needs anyway. */
function fitsEasily(first: NativeDefinition, board: NativeDefinition, app: Measured): boolean {
  const bytesMax = placeOf(board).slot.bytes - MARGIN_BYTES;
  if (isFarBelow(bytesMax, app)) return true;
  if (first.runsThumb2 || board.runsThumb2) return false;
  const { bytes, isShortened, savesFlash, frames } = slotCode(first, app, kindOf(app));
  const hasStack = frames !== undefined && frames.deepestBytes <= appStackBytes(board);
  return hasStack && !isShortened && !savesFlash && bytes.length + SIBLING_BYTES_MAX <= bytesMax;
}

function fitsNative(board: NativeDefinition, app: Measured): boolean {
  const bytesMax = placeOf(board).slot.bytes - MARGIN_BYTES;
  const { bytesMax: _wholeSlot, ...options } = { ...slotOptions(board, app, kindOf(app)), locate: () => [] };
  if (board.runsThumb2) return compilePlacedThumb2({ ...options, bytesMax }).bytes.length <= bytesMax;
  // Without a limit, the code keeps all its tuning, which an app should not lose to the quick code.
  const { bytes, frames } = withFrames(options);
  return bytes.length <= bytesMax && frames.deepestBytes <= appStackBytes(board);
}

export function overflowsSlot(board: NativeDefinition, app: Placed): boolean {
  const bytesMax = placeOf(board).slot.bytes - HEADER_BYTES;
  return (
    GROWTH_MAX * app.wasm.length >= bytesMax && slotCode(board, app, kindOf(app)).bytes.length > bytesMax
  );
}

function kindOf(app: Placed): BaseKind {
  return baseKindOf(app.wasm, app);
}

function isFarBelow(bytesMax: number, { wasm }: Measured): boolean {
  return GROWTH_MAX * wasm.length + TUNING_BYTES_MAX < bytesMax;
}
