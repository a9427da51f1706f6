/** What both the author and the gateway check of a release before it may go to a board. */
import { TardigradeError } from "../../../protocols/error.ts";
import { usedCapabilities } from "../capabilities.ts";
import { abiEntries } from "../slot/module.ts";
import type { ReleasedApp } from "./build.ts";
import type { UpdateTarget } from "./targets.ts";

/** Throws UPDATE_SIZE. */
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

/** Throws UPDATE_ABI or BUILD_CAPABILITY. */
export function checkImports({ wasm, manifest }: ReleasedApp): void {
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
