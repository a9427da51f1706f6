/**
 * The quick code for unknown numbers takes flash and stack. An app that fitted its board without that code
 * must still fit, so the build asks here whether there is room for it.
 */
import { isTardigradeError } from "../../protocols/error.ts";
import { boardNamed, isPico, type NativeDefinition, PICO_BOARDS } from "../definitions/definition.ts";
import { inLayout } from "../definitions/layouts.ts";
import { WIFI_BOARDS, wifiBoard } from "../definitions/targets.ts";
import type { Label } from "./compiler/ir.ts";
import { PROCESSORS } from "./compiler/processors.ts";
import { compileRelocatable } from "./compiler/relocatable/compile.ts";
import { compileThumb, type MachineCode } from "./compiler/thumb/compile.ts";
import { compilePlacedThumb2 } from "./compiler/thumb2/placed.ts";
import type { Manifest } from "./manifest.ts";
import { abiEntries } from "./native/module.ts";
import { baseAddresses, freeRamBytes, placeOf } from "./native/slot.ts";
import { appStackBytes } from "./watched/stack.ts";

/** The smallest app slot that our projects for Wi-Fi boards define (ports/pico-sdk-flash.c). */
const WIFI_SLOT_BYTES = 96 * 1024;
/** This covers an image's header and entries, which are not compiled here. */
const MARGIN_BYTES = 512;
/** Machine code takes less than so many times its WebAssembly, plus what the tuning adds. */
const GROWTH_MAX = 3;
const TUNING_BYTES_MAX = 12 * 1024;

interface Measured {
  readonly wasm: Uint8Array<ArrayBuffer>;
  readonly runtime: Uint8Array<ArrayBuffer>;
  readonly arenaBytes: number;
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
  if (isFarBelow(WIFI_SLOT_BYTES, app)) return true;
  const options = { ...app, imports: abiEntries().map(({ name }) => name), names: [], locate: () => [] };
  return WIFI_BOARDS.flatMap(({ processor }) => processor ?? []).every(
    (one) =>
      compileRelocatable(PROCESSORS[one].backEnd, options).bytes.length + MARGIN_BYTES <= WIFI_SLOT_BYTES,
  );
}

function fitsNative(board: NativeDefinition, app: Measured): boolean {
  const { symbols } = placeOf(board);
  const bytesMax = symbols.SLOT_BYTES - MARGIN_BYTES;
  if (isFarBelow(bytesMax, app)) return true;
  const options = {
    ...app,
    flashAddress: symbols.SLOT_ADDRESS,
    ramAddress: symbols.RAM_ADDRESS,
    freeRamBytes: freeRamBytes(board),
    stackLimit: symbols.app_stack_limit,
    base: baseAddresses(board),
    entries: [],
    names: [],
    locate: () => [],
  };
  if (board.runsThumb2) return compilePlacedThumb2({ ...options, bytesMax }).bytes.length <= bytesMax;
  // Without a limit, the code keeps all its tuning, which an app should not lose to the quick code.
  const code = compileThumb(options);
  return code.bytes.length <= bytesMax && deepestCallBytes(code) <= appStackBytes(board);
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
