/** Builds apps without the optimizer, which takes most of a build's time. */
import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { packageRoot } from "../../../boards/package-files.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { type Translation, translate } from "../../../boards/toolchain/front-end/translate.ts";
import { type Firmware, firmwareOf } from "../../../host/simulation/tools/firmware/firmware.ts";
import type { Parts } from "../../../host/simulation/tools/firmware/wiring.ts";

/** Returns firmware for the virtual board, in which every allocation collects and moves all objects. */
export async function collectingDraft(path: string): Promise<Firmware<Parts>> {
  return firmwareOf(await buildApp({ path, board: "virtual", isDraft: true, collectsAlways: true }), path);
}

/** Returns a draft for the virtual board, and an optimized build for a Pico, whose slot a draft would not fit. */
export async function quickFirmware(
  path: string,
  board: "virtual" | "pico" | "pico2" = "virtual",
): Promise<Firmware<Parts>> {
  return firmwareOf(await buildApp({ path, board, isDraft: board === "virtual" }), path);
}

/** Runs only the front end on the app.ts in a folder. */
export function translation(folder: string): Translation {
  return translate({
    entry: join(folder, "app.ts"),
    root: folder,
    supportFolder: join(packageRoot(), "firmware/typescript"),
    read: (path) => (existsSync(path) && statSync(path).isFile() ? readFileSync(path, "utf8") : null),
    heapBytes: 32_768,
    wantsHeap: false,
    collectsAlways: false,
    hasLog: true,
  });
}
