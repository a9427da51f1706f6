/** Builds the native image of an app, and writes the folder from which simulated boards start. */

import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type BoardDefinition, boardNamed } from "../../../../boards/definitions/definition.ts";
import { intelHexOf } from "../../../../boards/flashers/intel-hex.ts";
import { type BuiltApp, buildSystem } from "../../../../boards/toolchain/build.ts";
import type { NativeBuild } from "../../../../boards/toolchain/image/image.ts";
import { isTardigradeError } from "../../../../protocols/error.ts";
import { versionWithRevision } from "../../../../protocols/revision.ts";
import { note, yellow } from "../../../terminal/output.ts";
import type { StatedPower } from "./stated-power.ts";
import type { Wiring } from "./wiring.ts";
import { powerBeside, wiringBeside } from "./wiring-file.ts";

/** Firmware does not depend on it, and a file of that name may be another tool's: so a fault only warns. */
export function usableWiring(
  app: string,
  onWarning = (text: string): void => note(`${yellow("warning")} ${text}`),
): Wiring {
  try {
    powerBeside(app);
    return wiringBeside(app);
  } catch (error) {
    if (!isTardigradeError(error)) throw error;
    onWarning(`${error.message} Simulated boards get no parts.`);
    return [];
  }
}

/** A faulty file states nothing, and `usableWiring` warns of it. */
export function usablePower(app: string): StatedPower {
  try {
    return powerBeside(app);
  } catch (error) {
    if (!isTardigradeError(error)) throw error;
    return {};
  }
}

export async function nativeBuild(
  definition: BoardDefinition,
  app: BuiltApp,
  key?: string,
): Promise<NativeBuild | undefined> {
  if (definition.kind !== "native") return undefined;
  const { buildNative } = await import("../../../../boards/toolchain/image/image.ts");
  return buildNative(definition, app, { key });
}

/**
 * What a virtual board runs (system.wasm, app.wasm and its watched form, image.json), and what a native one
 * is flashed with.
 */
export async function writeImage(
  folder: string,
  app: BuiltApp,
  native?: NativeBuild,
  wiring: Wiring = [],
  key?: string,
  power?: StatedPower,
): Promise<void> {
  await mkdir(folder, { recursive: true });
  const { name } = app.manifest;
  const version = versionWithRevision(app.manifest);
  await writeFile(join(folder, "system.wasm"), (await buildSystem()).wasm);
  await writeFile(join(folder, "app.wasm"), app.wasm);
  await writeFile(join(folder, "watched.wasm"), app.watched);
  await writeFile(
    join(folder, "image.json"),
    `${JSON.stringify({ name, version, capabilities: app.capabilities, functions: app.names, wiring, power, key })}\n`,
  );
  const definition = boardNamed(app.board);
  if (native === undefined || definition.kind !== "native") return;
  const { flashOf, uf2Of } = await import("../../../../boards/toolchain/image/uf2.ts");
  await writeFile(join(folder, "base.bin"), native.base.bytes);
  await writeFile(join(folder, "app.bin"), native.app.bytes);
  // QEMU loads its file again at each reset, so an image of the whole flash would erase the board's journal.
  if (definition.takesHex)
    await writeFile(join(folder, `${name}-${app.board}.hex`), intelHexOf([native.base, native.app]));
  else await writeFile(join(folder, "flash.bin"), flashOf(definition, native));
  if (definition.uf2 !== undefined)
    await writeFile(join(folder, `${name}-${app.board}.uf2`), uf2Of(definition, native));
}
