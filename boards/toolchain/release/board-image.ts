/** Compiles an app into what a board's slot holds. Only the author of a release does this. */
import { hash } from "node:crypto";
import { TardigradeError } from "../../../protocols/error.ts";
import { slotImage, type UpdateManifest } from "../../../protocols/manifest.ts";
import { versionWithRevision } from "../../../protocols/revision.ts";
import { IMAGE_SECTION } from "../../simulators/virtual/image.ts";
import type { Processor } from "../back-end/processor-names.ts";
import type { BuiltApp } from "../build.ts";
import { relocatableImage } from "../component/app-image.ts";
import { firmwareLabel } from "../component/update-sources.ts";
import type { FrameTable } from "../debug/frame-table.ts";
import { virtualTable } from "../debug/trap-text.ts";
import { baseImage, compileApp, servingKind } from "../image/image.ts";
import { imageCapabilities } from "../manifest.ts";
import { baseKindOf } from "../slot/module.ts";
import { customSection } from "../wasm/edit.ts";
import type { CarriedImage } from "./build.ts";
import { checkImports, checkSize } from "./image-checks.ts";
import { packFrames } from "./packed-frames.ts";
import type { UpdateTarget } from "./targets.ts";

export type BoardImage = CarriedImage &
  Pick<UpdateManifest, "baseBytes" | "baseCrc" | "appBytes" | "appCrc" | "capabilities" | "digest">;

interface Compiled {
  readonly base: Uint8Array;
  readonly app: Uint8Array;
  readonly frames: FrameTable;
}

const NOTHING = new Uint8Array(0);
/** An image must have an app. A firmware runs the one that is linked into it, and ignores this. */
const PLACEHOLDER_APP = Buffer.from("LINK");

/** Only an ESP32 or a product takes a `firmware`. Throws UPDATE_ABI, UPDATE_BOARD, BUILD_CAPABILITY, UPDATE_SIZE or BUILD_SIZE. */
export async function boardImage(
  board: UpdateTarget,
  app: BuiltApp,
  firmware?: Uint8Array,
): Promise<BoardImage> {
  checkImports(app);
  const capabilities = imageCapabilities(app.manifest);
  const compiled = await compile(board, { ...app, capabilities }, firmware);
  const slot = slotImage(compiled);
  checkSize(board, slot);
  const digest = hash("sha512", slot.image, "buffer");
  return { ...slot, capabilities, digest, frames: packFrames(compiled.frames) };
}

async function compile(
  board: UpdateTarget,
  app: BuiltApp,
  firmware: Uint8Array | undefined,
): Promise<Compiled> {
  switch (board.kind) {
    case "virtual":
      return virtualImage(app);
    case "native": {
      const kind = servingKind(board.definition, baseKindOf(app.wasm, { takesUpdates: true }));
      const base = (await baseImage(board.definition, kind)).bytes;
      const { bytes, frames } = await compileApp(board.definition, app, kind);
      return { base, app: bytes, frames };
    }
    case "hosted":
      return hostedImage(board.processor, app);
    case "firmware":
      if (firmware !== undefined) return wholeFirmware(board.name, app, firmware);
      if (board.processor) return hostedImage(board.processor, app);
      throw new TardigradeError(
        "UPDATE_BOARD",
        `The board ${board.name} has no app slots, so its app is updated with its firmware. Add --firmware.`,
      );
  }
}

function virtualImage({ wasm, watched, manifest, capabilities, arenaBytes }: BuiltApp): Compiled {
  const facts = { name: manifest.name, version: versionWithRevision(manifest), capabilities, arenaBytes };
  const app = Buffer.concat([watched, customSection(IMAGE_SECTION, Buffer.from(JSON.stringify(facts)))]);
  return { base: NOTHING, app, frames: virtualTable(wasm) };
}

async function hostedImage(processor: Processor, app: BuiltApp): Promise<Compiled> {
  const { bytes, frames } = await relocatableImage(processor, app);
  return { base: NOTHING, app: bytes, frames };
}

function wholeFirmware(board: string, app: BuiltApp, firmware: Uint8Array): Compiled {
  // The label of a product has only the end of its name, because the program gives the rest in its port.
  const [, end] = /(@.*)/.exec(board) ?? [];
  const labels = end ? [firmwareLabel(end, app), firmwareLabel(end, undefined)] : [firmwareLabel(board, app)];
  if (labels.some((label) => Buffer.from(firmware).includes(label)))
    return { base: firmware, app: PLACEHOLDER_APP, frames: { kind: "none" } };
  throw new TardigradeError(
    "UPDATE_BOARD",
    `That firmware does not contain this app, or takes no updates itself. Export the app with ${end ? "" : `--board ${board} and `}--trust, and build the firmware again.`,
  );
}
