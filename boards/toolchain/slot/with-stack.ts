/** Makes the watched form that also counts a Pico's stack. That needs the Pico's machine code. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isTardigradeError } from "../../../protocols/error.ts";
import { type LayoutName, picoIn } from "../../definitions/layouts.ts";
import { cached, digestOf } from "../cache/cache.ts";
import { TOOLCHAIN_DIGEST } from "../cache/own-digest.ts";
import { type StackUse, watchedForm } from "../watched/form.ts";
import type { Placed } from "./slot-code.ts";

const FILE = "watched.wasm";

export async function watchedWithStack(
  app: Placed,
  layout: LayoutName | undefined,
): Promise<Uint8Array<ArrayBuffer>> {
  const facts = JSON.stringify([layout, app.takesUpdates, app.arenaBytes, app.names, app.lines]);
  const [watched] = await cached(digestOf([TOOLCHAIN_DIGEST, app.wasm, facts]), [FILE], async (folder) =>
    writeFile(join(folder, FILE), watchedForm({ ...app, stack: await picoStackUse(app, layout) })),
  );
  return watched as Uint8Array<ArrayBuffer>;
}

/** Returns undefined for an app that cannot be compiled for a Pico. Its build for a Pico says why. */
async function picoStackUse(app: Placed, layout: LayoutName | undefined): Promise<StackUse | undefined> {
  const { baseKindOf } = await import("./module.ts");
  const { slotCode } = await import("./slot-code.ts");
  const { stackUseOn } = await import("./stack.ts");
  const pico = picoIn(layout);
  try {
    const { frames } = slotCode(pico, app, baseKindOf(app.wasm, app));
    return frames && stackUseOn(pico, frames);
  } catch (error) {
    if (isTardigradeError(error)) return undefined;
    throw error;
  }
}
