/**
 * A released app as a board's slot holds it. Author and gateway both call this, and must get the same bytes.
 */
import { hash } from "node:crypto";
import { TardigradeError } from "../../../protocols/error.ts";
import { slotImage } from "../../../protocols/manifest.ts";
import { boardNamed, type NativeDefinition, type VirtualDefinition } from "../../definitions/definition.ts";
import { IMAGE_BYTES_MAX, IMAGE_SECTION } from "../../simulators/virtual/image.ts";
import { usedCapabilities } from "../build.ts";
import { capabilityBits } from "../manifest.ts";
import { compileApp } from "../native/image.ts";
import { abiEntries, baseKindOf } from "../native/module.ts";
import { placeOf, updateRegions } from "../native/slot.ts";
import { customSection } from "../watched/edit.ts";
import type { ReleasedApp } from "./file.ts";

export const UPDATABLE_BOARDS: readonly string[] = ["virtual", "pico"];
type Updatable = NativeDefinition | VirtualDefinition;

export function updatableBoard(name: string): Updatable {
  if (UPDATABLE_BOARDS.includes(name)) return boardNamed(name) as Updatable;
  throw new TardigradeError(
    "UPDATE_BOARD",
    `"${name}" is not a board that supports updates. Use ${UPDATABLE_BOARDS.join(" and ")}.`,
  );
}

/** Throws UPDATE_ABI, BUILD_CAPABILITY, UPDATE_SIZE or BUILD_SIZE. */
export async function boardImage(board: Updatable, app: ReleasedApp, carried: Uint8Array) {
  checkImports(app);
  const capabilities = capabilityBits(app.manifest.capabilities);
  const { name, version } = app.manifest;
  const facts = Buffer.from(JSON.stringify({ name, version, capabilities, arenaBytes: app.arenaBytes }));
  const slot = slotImage(
    board.kind === "virtual"
      ? { base: new Uint8Array(0), app: Buffer.concat([carried, customSection(IMAGE_SECTION, facts)]) }
      : {
          base: carried,
          app: (
            await compileApp(board, { ...app, capabilities }, baseKindOf(app.wasm, { takesUpdates: true }))
          ).bytes,
        },
  );
  checkSize(board, slot);
  return { ...slot, capabilities, digest: hash("sha512", slot.image, "buffer") };
}

export function checkSize(
  board: Updatable,
  sizes: { readonly baseBytes: number; readonly appBytes: number },
): void {
  const room =
    board.kind === "virtual"
      ? { base: 0, app: IMAGE_BYTES_MAX }
      : { base: updateRegions(board).base.bytes, app: placeOf(board).slot.bytes };
  for (const part of ["base", "app"] as const)
    if (sizes[`${part}Bytes`] > room[part])
      throw new TardigradeError(
        "UPDATE_SIZE",
        `The ${part} has ${sizes[`${part}Bytes`]} bytes, but a ${board.name} board has room for ${room[part]}. \`tardi build --stats\` shows what takes the space.`,
      );
}

function checkImports({ wasm, manifest }: ReleasedApp): void {
  const module = new WebAssembly.Module(wasm);
  const given = new Set(abiEntries().map(({ name }) => name));
  const unknown = WebAssembly.Module.imports(module).find(
    (one) => one.module !== "tardi" || !given.has(`tardi_${one.name}`),
  );
  if (unknown !== undefined)
    throw new TardigradeError(
      "UPDATE_ABI",
      `${manifest.name} calls ${unknown.name}, which the base firmware of this version does not have. Update the gateway first.`,
    );
  const undeclared = usedCapabilities(module).filter((one) => !manifest.capabilities.includes(one));
  if (undeclared.length > 0)
    throw new TardigradeError(
      "BUILD_CAPABILITY",
      `${manifest.name} uses ${undeclared.join(", ")} without permission. Add that to the capabilities of app.json.`,
    );
}
