/** Builds what the boards of a simulated site run. */

import { boardNamed, type NativeDefinition } from "../../../../boards/definitions/definition.ts";
import { buildApp, buildCheckedSystem } from "../../../../boards/toolchain/build.ts";
import { buildNative } from "../../../../boards/toolchain/image/image.ts";
import { flashOf } from "../../../../boards/toolchain/image/uf2.ts";
import { versionWithRevision } from "../../../../protocols/revision.ts";
import type { SiteJob } from "./world-job.ts";

export async function buildSiteFirmware(
  app: string,
  picos: number,
): Promise<Pick<SiteJob["options"], "system" | "image" | "picos">> {
  const [built, base] = await Promise.all([buildApp({ path: app, board: "virtual" }), buildCheckedSystem()]);
  const system = await WebAssembly.compile(base.wasm);
  const image = {
    app: await WebAssembly.compile(built.watched),
    name: built.manifest.name,
    version: versionWithRevision(built.manifest),
    capabilities: built.capabilities,
    functions: built.names,
  };
  const pico = boardNamed("pico") as NativeDefinition;
  const native =
    picos === 0 ? undefined : await buildNative(pico, await buildApp({ path: app, board: "pico" }));
  const emulated = native === undefined ? {} : { picos: { count: picos, flash: flashOf(pico, native) } };
  return { system, image, ...emulated };
}
