/**
 * Base and app of a board that runs native code, with Node alone: the base is prebuilt, the app is compiled
 * by ../back-end. They are two images in flash, so that an app can be replaced without the base.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { versionWithRevision } from "../../../protocols/revision.ts";
import { LARGE_TABLES_ADVICE, usesLargeTables } from "../../definitions/app-limits.ts";
import type { NativeDefinition } from "../../definitions/definition.ts";
import { inLayout, LARGE_ADVICE, reportedName } from "../../definitions/layouts.ts";
import type { PlacedCode } from "../back-end/placed-thumb2.ts";
import type { ThumbOptions } from "../back-end/thumb/compile.ts";
import { isLargeSlot } from "../back-end/thumb/trap-word.ts";
import type { PlacedFunction } from "../back-end/units.ts";
import { type BuiltApp, buildOwn, buildSystem } from "../build.ts";
import { placesIn, type SlotTable, type TrapPlaces } from "../debug/frame-table.ts";
import { HEAP_BYTES } from "../manifest.ts";
import { prebuiltBase } from "../prebuilt.ts";
import { abiEntries, type BaseKind, baseKindOf, baseKindsOf, isUpdatable } from "../slot/module.ts";
import { type FlashPart, type NativeImage, placeOf, sealApp } from "../slot/slot.ts";
import { HEADER_BYTES, slotCode, slotOptions } from "../slot/slot-code.ts";
import type { SymbolSize } from "../slot/stats.ts";
import { baseRecipe, buildBase } from "./gcc.ts";
import { loaderParts } from "./loader.ts";

export interface AppImage extends NativeImage, TrapPlaces {
  readonly warnings: readonly string[];
  readonly functions: readonly PlacedFunction[];
  readonly frames: SlotTable;
}
export interface NativeBuild {
  readonly base: NativeImage;
  readonly app: AppImage;
  /** Of a board that takes updates: loader, boot records and the stored image. */
  readonly more?: readonly FlashPart[];
}

/** As struct app_image has them. */
const MAGIC = 0x4744_5254;
const ABI = 1;
const TEXT_BYTES = 24;

const SHORTENED =
  "The app fits its slot only in a smaller form. That form runs more slowly, and reports an access outside the app's memory without its line. Use --stats to see what takes the space.";

export type Compilable = Pick<
  BuiltApp,
  "wasm" | "manifest" | "capabilities" | "arenaBytes" | "heapBytes" | "names" | "lines"
>;

/** With a public `key`, the board takes the updates that it signs. */
export async function buildNative(
  definition: NativeDefinition,
  app: BuiltApp,
  { key }: { readonly key?: string | undefined } = {},
): Promise<NativeBuild> {
  const board = inLayout(definition, app.manifest.layout);
  // The header names the base that is flashed, as that of a release does. A crash finds its release by the image's checksum.
  const kind = servingKind(board, baseKindOf(app.wasm, { takesUpdates: key !== undefined }));
  const build = { app: await compileApp(board, app, kind), base: await baseImage(board, kind) };
  return key === undefined ? build : { ...build, more: await loaderParts(board, build, key) };
}

/** The image runs only on a base whose jump table has at least `entryCount` entries. */
export async function compileApp(
  board: NativeDefinition,
  app: Compilable,
  kind: BaseKind,
  entryCount = abiEntries(kind).length,
): Promise<AppImage> {
  if (!board.hasLargeTables && usesLargeTables(app.wasm))
    throw new TardigradeError(
      "BUILD_BOARD",
      `${app.manifest.name} has large tables, for which the board ${board.name} has no room in this layout. ${LARGE_TABLES_ADVICE}`,
    );
  const code = slotCode(board, { ...app, runtime: (await buildOwn("runtime")).wasm }, kind);
  checkSize(board, app, code);
  return appImage(board, app, code, entryCount);
}

export async function compilerOptions(
  board: NativeDefinition,
  app: Omit<Compilable, "manifest" | "capabilities">,
  kind: BaseKind,
): Promise<ThumbOptions> {
  return slotOptions(board, { ...app, runtime: (await buildOwn("runtime")).wasm }, kind);
}

/** Only one who has changed the base's sources needs gcc. */
export async function baseImage(board: NativeDefinition, wanted: BaseKind): Promise<NativeImage> {
  const kind = servingKind(board, wanted);
  const system = await buildSystem(board);
  return (
    prebuiltBase(`${reportedName(board)}-${kind}`, baseRecipe(board, system, kind).digest) ??
    buildBase(board, system, kind)
  );
}

/** Returns the kind that is wanted if the board has it, and otherwise its largest base. */
export function servingKind(board: NativeDefinition, wanted: BaseKind): BaseKind {
  if (baseKindsOf(board).includes(wanted)) return wanted;
  return isUpdatable(wanted) ? "updatable-extended" : "extended";
}

function checkSize(
  board: NativeDefinition,
  { manifest, arenaBytes, heapBytes = 0 }: Compilable,
  code: PlacedCode,
): void {
  const { slot } = placeOf(board);
  const flashOver = HEADER_BYTES + code.bytes.length - slot.bytes;
  const ramOver = code.ram.bytes - board.ram.app.bytes;
  if (flashOver <= 0 && ramOver <= 0) return;
  const fittingHeap = heapBytes - ramOver;
  const remedy =
    fittingHeap >= HEAP_BYTES.min
      ? `Its heap is ${heapBytes} of them, so set "heapBytes" in app.json to ${fittingHeap - (fittingHeap % 8)} or less.`
      : "Use smaller arrays or fewer strings.";
  const what =
    flashOver > 0
      ? `is ${flashOver} bytes larger than its slot of ${slot.bytes}. Use --stats to see what takes the space, and remove what you do not need.`
      : `needs ${ramOver} bytes more RAM than the board gives to apps. Its memory takes ${arenaBytes} bytes. ${remedy}`;
  throw new TardigradeError(
    "BUILD_SIZE",
    `${manifest.name} ${what}${board.large ? ` ${LARGE_ADVICE}` : ""}`,
    {
      context: { component: "toolchain" },
    },
  );
}

function appImage(board: NativeDefinition, app: Compilable, code: PlacedCode, entryCount: number): AppImage {
  const { slot, symbols } = placeOf(board);
  const { arena, ram } = code;
  const bytes = new Uint8Array(HEADER_BYTES + code.bytes.length);
  const words = [
    ...[MAGIC, ABI, 0, 0, entryCount, symbols.SLOT_ADDRESS],
    ...[arena.address, arena.bytes, ram.address, ram.address + ram.bytes],
    ...code.entries,
  ];
  bytes.set(imageHeader(words, app));
  bytes.set(code.bytes, HEADER_BYTES);
  sealApp(bytes);
  const sizes: SymbolSize[] = [
    ...code.sizes.map((size) => ({ ...size, place: "flash" as const })),
    { name: "app_arena", place: "ram", bytes: arena.bytes },
  ];
  const frames: SlotTable = {
    kind: "slot",
    slotAddress: symbols.SLOT_ADDRESS,
    isLarge: isLargeSlot(slot.bytes),
    sites: code.sites,
    functions: code.functions,
  };
  return {
    offset: slot.offset,
    bytes,
    flashBytes: bytes.length,
    ramBytes: ram.bytes,
    sizes: sizes.sort((a, b) => b.bytes - a.bytes),
    warnings: code.isShortened ? [SHORTENED] : [],
    functions: code.functions,
    frames,
    ...placesIn(frames, app),
  };
}

/** Returns the words, followed by the app's capabilities, name and version. */
export function imageHeader(first: readonly number[], { manifest, capabilities }: Compilable): Uint8Array {
  const words = [...first, capabilities];
  const header = Buffer.alloc(4 * words.length + 2 * TEXT_BYTES);
  for (const [index, word] of words.entries()) header.writeUInt32LE(word, 4 * index);
  for (const [index, text] of [manifest.name, versionWithRevision(manifest)].entries())
    header.write(text, 4 * words.length + index * TEXT_BYTES, TEXT_BYTES);
  return header;
}
