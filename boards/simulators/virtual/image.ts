/** The app of a virtual board. As an update it is a .wasm that says the rest in a custom section. */

import { crc32 } from "../../../protocols/crc.ts";
import type { LayoutName } from "../../definitions/layouts.ts";
import { type WifiBoard, wifiBoard } from "../../definitions/targets.ts";
import { meterFactsOf } from "./meter.ts";

/** What an app's image says of itself; written by the toolchain. */
export interface BoardImage {
  readonly app: WebAssembly.Module;
  readonly name: string;
  readonly version: string;
  /** The hardware revision, unless `version` has it already. */
  readonly revision?: string;
  /** Bit set of CAPABILITIES. */
  readonly capabilities: number;
  /** Names of the app's functions by index, to say which one does not return. */
  readonly functions?: readonly string[];
  /** Memory that the build measured, and a chip gives: a set-up that takes more traps here too. */
  readonly arenaBytes?: number;
}

/** JSON of all but `app`. */
export const IMAGE_SECTION = "tardigrade.image";
export const IMAGE_BYTES_MAX = 1024 * 1024;

/** An app with a flight recorder has this section (boards/toolchain/recorder/facts.ts). */
export const RECORDER_SECTION = "tardigrade.recorder";

/** The system keeps a recording in the flash of the backlog, so such an app needs a base that has that. */
export function hasRecorder(app: WebAssembly.Module): boolean {
  return WebAssembly.Module.customSections(app, RECORDER_SECTION).length > 0;
}

/** A section with the name of the Wi-Fi board that the app was built for. */
export const BOARD_SECTION = "tardigrade.board";

/** Each boot asks several times. */
const wifiBoards = new WeakMap<WebAssembly.Module, WifiBoard | undefined>();

export function wifiBoardOf({ app }: BoardImage): WifiBoard | undefined {
  return wifiBoards.getOrInsertComputed(app, () => {
    const [name] = WebAssembly.Module.customSections(app, BOARD_SECTION);
    return name && wifiBoard(new TextDecoder().decode(name));
  });
}

/** Boards of a fleet share what is compiled; beyond so many images, all are compiled anew. */
const COMPILED_MAX = 8;
const compiled = new Map<number, { readonly bytes: Uint8Array; readonly image: BoardImage }>();

/** Returns undefined for bytes that are no image, or whose app is not in the watched form. */
export function imageOf(bytes: Uint8Array<ArrayBuffer>): BoardImage | undefined {
  const crc = crc32(bytes);
  const known = compiled.get(crc);
  if (known?.bytes.length === bytes.length && known.bytes.every((byte, at) => byte === bytes[at]))
    return known.image;
  try {
    const app = new WebAssembly.Module(bytes);
    if (meterFactsOf(app) === undefined) return undefined;
    const [facts] = WebAssembly.Module.customSections(app, IMAGE_SECTION);
    const image: BoardImage = { ...JSON.parse(new TextDecoder().decode(facts)), app };
    if (compiled.size === COMPILED_MAX) compiled.clear();
    compiled.set(crc, { bytes, image });
    return image;
  } catch {
    return undefined;
  }
}

/** An app with this section was built for the large layout, which leaves less flash to the backlog. */
export const LARGE_SECTION = "tardigrade.large";

export function layoutOf(app: WebAssembly.Module): LayoutName {
  return WebAssembly.Module.customSections(app, LARGE_SECTION).length > 0 ? "large" : "classic";
}
