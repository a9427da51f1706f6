/**
 * A released app as a board's slot holds it. Author and gateway both call this, and must get the same bytes.
 */
import { hash } from "node:crypto";
import { TardigradeError } from "../../../protocols/error.ts";
import { slotImage } from "../../../protocols/manifest.ts";
import { usedCapabilities } from "../capabilities.ts";
import { imageCapabilities } from "../manifest.ts";
import { abiEntries } from "../slot/module.ts";
import type { ReleasedApp } from "./file.ts";
import type { UpdateTarget } from "./targets.ts";

/** Throws UPDATE_ABI, BUILD_CAPABILITY, UPDATE_SIZE or BUILD_SIZE. */
export async function boardImage(board: UpdateTarget, app: ReleasedApp, carried: Uint8Array) {
  checkImports(app);
  const capabilities = imageCapabilities(app.manifest);
  const slot = slotImage(await board.compile({ ...app, capabilities }, carried));
  checkSize(board, slot);
  return { ...slot, capabilities, digest: hash("sha512", slot.image, "buffer") };
}

export function checkSize(
  board: UpdateTarget,
  sizes: { readonly baseBytes: number; readonly appBytes: number },
): void {
  for (const part of ["base", "app"] as const)
    if (sizes[`${part}Bytes`] > board.bytesMax[part])
      throw new TardigradeError(
        "UPDATE_SIZE",
        `The ${part} has ${sizes[`${part}Bytes`]} bytes, but a ${board.name} board has room for ${board.bytesMax[part]}. \`tardi build --stats\` shows what takes the space.`,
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
