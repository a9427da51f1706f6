/** What a component needs besides its usual sources to enrol, and to take signed updates. */
import { randomInt } from "node:crypto";
import { basename } from "node:path";
import { crc32 } from "../../../protocols/crc.ts";
import { keyBytes } from "../../../protocols/manifest.ts";
import { RECORD, RECORD_BYTES } from "../../definitions/boot-record.ts";
import type { BuiltApp } from "../build.ts";
import { enrollingRecord } from "../image/enrolling.ts";
import { firmwareFile } from "./files.ts";
import { componentImports } from "./import-table.ts";
import type { AppComponentOptions, Parts } from "./parts.ts";

const RAM_BYTES_MIN = 16 * 1024;
/** A classic app has at most 64 KB of memory, and its globals lie beside that. */
const GLOBALS_BYTES = 2 * 1024;
const RAM_BYTES_MAX = 64 * 1024 + GLOBALS_BYTES;

export function updateSources(parts: Parts, systemHeader: string): (readonly [string, string])[] {
  const names = [
    "records.c",
    "records.h",
    ...(parts.takesUpdates ? ["slots.c"] : []),
    ...(parts.updatesFirmware || parts.mayUpdateProgram ? ["firmware.c"] : []),
    ...(parts.isBase ? ["first-app.c"] : []),
    ...(parts.hasAppSlots ? ["arithmetic.h", "loaded-app.c"] : []),
    ...(parts.hasAppSlots || parts.mayUpdateProgram ? ["relocatable.h"] : []),
  ];
  const paths = [
    ...names.map((name) => `component/image/${name}`),
    "ports/bare/update/next-boot.h",
    "ports/bare/update/record.h",
  ];
  return [
    ...paths.map((path) => [basename(path), firmwareFile(path)] as const),
    ...(parts.hasAppSlots ? [["imports.h", componentImports(systemHeader)] as const] : []),
  ];
}

/** Later apps may need twice the RAM of this one. A heap has the size that app.json gives it, so it does not grow. */
export function slotRamBytes({ arenaBytes, heapBytes = 0 }: BuiltApp): number {
  return Math.min(
    heapBytes + Math.max(2 * (arenaBytes - heapBytes), RAM_BYTES_MIN),
    Math.max(RAM_BYTES_MAX, arenaBytes + GLOBALS_BYTES),
  );
}

export function updateSettings(
  app: BuiltApp,
  { key, enrol, board, isForCable, hasApp = true }: AppComponentOptions,
): Record<string, string | number> {
  const seed = enrol && enrolmentSeed(enrol);
  return {
    UPDATE_KEY: key === undefined ? 0 : keyBytes(key).join(", "),
    UPDATE_ORIGIN_CRC: `${isForCable ? newFlashNumber() : originCrc(app)}u`,
    ...(seed && { ENROLMENT_SEED: seed.join(", ") }),
    FIRMWARE_LABEL: `"${firmwareLabel(board?.name ?? "", hasApp ? app : undefined).replace("\0", "\\0")}"`,
  };
}

export function enrolmentSeed(code: string | true): Uint8Array {
  return enrollingRecord(new Uint8Array(RECORD_BYTES), code).subarray(RECORD.standing);
}

/** Returns the text by which a firmware shows that it is for this board, has this app, and takes updates. */
export function firmwareLabel(board: string, app: Pick<BuiltApp, "wasm" | "manifest"> | undefined): string {
  return `${board}\0tardigrade app ${app ? originCrc(app) : "none"}.`;
}

/** A board starts over when its firmware has another origin than its boot record (firmware/component/image/records.c). */
export function newFlashNumber(): number {
  return randomInt(2 ** 32);
}

export function originCrc({ wasm, manifest }: Pick<BuiltApp, "wasm" | "manifest">): number {
  return crc32(Buffer.concat([wasm, Buffer.from(JSON.stringify(manifest))]));
}
