/** What `tardi release` takes of a C program: its firmware, and its symbols. */
import { mkdtempDisposableSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { wifiBoard } from "../../../boards/definitions/targets.ts";
import { parseManifest } from "../../../boards/toolchain/manifest.ts";
import { type ProgramImage, readProgramImage } from "../../../boards/toolchain/release/program-image.ts";
import type { ProgramSymbols } from "../../../boards/toolchain/release/program-symbols.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { readSymbols } from "./read-symbols.ts";

interface ProgramOptions {
  readonly firmware?: string | true;
  readonly symbols?: string;
  readonly board?: readonly string[];
  readonly factory?: boolean;
}

/** Returns undefined if the options name no firmware, or that of a board with a radio. */
export function programImageOf(
  { firmware, factory }: ProgramOptions,
  boards: readonly string[] | undefined,
): ProgramImage | undefined {
  if (typeof firmware !== "string" || factory || boards?.some(wifiBoard)) return undefined;
  if (!firmware.endsWith(".bin") || !statSync(firmware, { throwIfNoEntry: false })?.isFile())
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `${firmware} is not a .bin file. Name the firmware that your boot loader takes, such as zephyr.signed.bin.`,
    );
  const image = readProgramImage(readFileSync(firmware), firmware);
  if (boards === undefined || boards.join() === image.board) return image;
  throw new TardigradeError("UPDATE_BOARD", `${firmware} is only for ${image.board}. Leave out --board.`);
}

/** `firmware` is the one that the release brings, if any. */
export function symbolsOf(path: string, firmware: Uint8Array | undefined): ProgramSymbols {
  const symbols = readSymbols(path);
  if (firmware === undefined || Buffer.from(firmware).includes(symbols.buildId, "hex")) return symbols;
  throw new TardigradeError(
    "ARGUMENT",
    `${path} is from another build than the firmware, so its lines would be wrong. Name the two files of one build.`,
  );
}

/** A release always has an app. For a program without one, this writes an empty app with the program's name and version. */
export function emptyAppOf({ name, version }: ProgramImage): Disposable & { readonly path: string } {
  const manifest = { name, version, language: "typescript", capabilities: [] };
  parseManifest(manifest, "TARDI_FIRMWARE_VERSION()");
  const folder = mkdtempDisposableSync(join(tmpdir(), "tardigrade-program-"));
  const path = join(folder.path, "app.ts");
  writeFileSync(join(folder.path, "app.json"), JSON.stringify(manifest));
  writeFileSync(path, "export function setup() {}\n");
  return { path, [Symbol.dispose]: () => folder.remove() };
}
