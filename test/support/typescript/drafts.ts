/** Builds apps without the optimizer, which takes most of a build's time. */
import { buildApp } from "../../../boards/toolchain/build.ts";
import { type Firmware, firmwareOf } from "../../../host/testing/firmware.ts";
import type { Parts } from "../../../host/testing/wiring.ts";

/** Returns firmware for the virtual board, in which every allocation collects and moves all objects. */
export async function collectingDraft(path: string): Promise<Firmware<Parts>> {
  return firmwareOf(await buildApp({ path, board: "virtual", isDraft: true, collectsAlways: true }), path);
}
