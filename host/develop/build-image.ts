/** Builds an app for a type of board, and saves the result in a folder. */
import { statSync } from "node:fs";
import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import type { BoardDefinition } from "../../boards/definitions/definition.ts";
import { type BuiltApp, buildApp } from "../../boards/toolchain/build.ts";
import type { NativeBuild } from "../../boards/toolchain/image/image.ts";
import { readPublicKey } from "../../boards/toolchain/release/keys.ts";
import { TardigradeError } from "../../protocols/error.ts";
import {
  nativeBuild,
  usablePower,
  usableWiring,
  writeImage,
} from "../simulation/tools/firmware/image-folder.ts";

/** Name of a hosted board's program in the output folder. */
const PROGRAM = "board";

export interface BuiltImage {
  /** The app's source file. */
  readonly path: string;
  readonly key: string | undefined;
  readonly app: BuiltApp;
  readonly native: NativeBuild | undefined;
  /** The executable of a hosted board. */
  readonly program: string | undefined;
}

export function checkOutputFolder(out: string | undefined): void {
  if (out !== undefined && statSync(out, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new TardigradeError("ARGUMENT", `${out} is a file, but --out needs a folder, such as --out image`);
}

/** Reads the public key that a board is to trust, if one is named. Throws if the board cannot be updated. */
export async function trustedKey({
  board,
  trust,
}: {
  readonly board: string;
  readonly trust?: string;
}): Promise<string | undefined> {
  if (trust === undefined) return undefined;
  (await import("../../boards/toolchain/release/targets.ts")).updatableBoard(board);
  return readPublicKey(trust);
}

export async function buildImage(
  path: string,
  definition: BoardDefinition,
  key: string | undefined,
): Promise<BuiltImage> {
  const app = await buildApp({ path, board: definition.name, takesUpdates: key !== undefined });
  const native = await nativeBuild(definition, app, key);
  const warnings = [...app.warnings, ...(native?.app.warnings ?? [])];
  return { path, key, app: { ...app, warnings }, native, program: await hostedBuild(definition, app) };
}

/** Returns the path of a hosted board's executable in the folder. */
export async function saveImage(
  out: string,
  { path, key, app, native, program }: BuiltImage,
): Promise<string | undefined> {
  await writeImage(out, app, native, usableWiring(path), key, usablePower(path));
  if (program === undefined) return undefined;
  await copyFile(program, join(out, PROGRAM));
  return join(out, PROGRAM);
}

async function hostedBuild(definition: BoardDefinition, app: BuiltApp): Promise<string | undefined> {
  if (definition.kind !== "hosted") return undefined;
  const { buildProgram } = await import("../../boards/toolchain/image/program.ts");
  return buildProgram(definition, app);
}
