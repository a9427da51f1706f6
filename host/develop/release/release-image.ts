/**
 * Turns a signed release into what a blank board is flashed with. It needs neither the app's source nor an SDK. As in
 * an update, the machine code comes from the release, and must have the digest that its author has signed.
 */
import { readFile } from "node:fs/promises";
import { boardNamed, isPico, type NativeDefinition } from "../../../boards/definitions/definition.ts";
import { boardReportedAs } from "../../../boards/definitions/layouts.ts";
import { hasBase, WIFI_BOARD_NAMES, type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import type { EspImage } from "../../../boards/flashers/esp.ts";
import { hasCompiler } from "../../../boards/package-files.ts";
import { withFirstApp } from "../../../boards/toolchain/component/first-app.ts";
import { enrolling } from "../../../boards/toolchain/image/enrolling.ts";
import { loaderParts } from "../../../boards/toolchain/image/loader.ts";
import { imageCapabilities } from "../../../boards/toolchain/manifest.ts";
import { buildFor, type Release, readRelease } from "../../../boards/toolchain/release/file.ts";
import { readPublicKey } from "../../../boards/toolchain/release/keys.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { placeOf, updateRegions } from "../../../boards/toolchain/slot/slot.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { flashPartsOf } from "../vendor/base-file.ts";
import { Bases } from "../vendor/bases.ts";

export interface OpenRelease extends Release {
  readonly file: Uint8Array;
}

export interface ImageChoice {
  readonly board: string;
  readonly revision?: string | undefined;
  /** The file of an ESP32's base. */
  readonly base?: string | undefined;
}

export type ReleaseImage =
  | {
      readonly kind: "uf2";
      /** The name that a Pico without a radio reports when it runs this image. */
      readonly board?: string;
      readonly parts: readonly { readonly offset: number; readonly bytes: Uint8Array }[];
    }
  | {
      readonly kind: "esp";
      readonly parts: readonly EspImage[];
      /** Names the sources and the SDK of a base that is not in the release. */
      readonly base?: string;
    };

/** Takes an enrolment code, or true to enrol without one. Throws ARGUMENT if the image cannot enrol. */
export type ImageMaker = (enrol?: string | true) => Promise<ReleaseImage>;

/** With `trust`, the release must be signed by that key. Throws as readRelease(), and FILE_UNREADABLE. */
export async function openRelease(path: string, trust?: string): Promise<OpenRelease> {
  const file = await readFile(path).catch((cause: NodeJS.ErrnoException) => {
    const message = `The release ${path} cannot be read (${cause.code}). \`tardi release\` makes one.`;
    throw new TardigradeError("FILE_UNREADABLE", message, { cause });
  });
  return { ...readRelease(file, trust === undefined ? {} : { trusted: [readPublicKey(trust)] }), file };
}

/** Returns the Pico that has the same boot loader as this board, or undefined for an ESP32. Throws BUILD_BOARD. */
export function picoBehind(board: string): Required<NativeDefinition> | undefined {
  if (wifiBoard(board)?.sdk === "esp-idf") return undefined;
  if (isPico(board) || wifiBoard(board))
    return boardNamed(board.replace(/-w$/, "")) as Required<NativeDefinition>;
  throw new TardigradeError(
    "BUILD_BOARD",
    `A release cannot be flashed onto the board "${board}". Use pico, pico2, ${WIFI_BOARD_NAMES.join(", ")}.`,
  );
}

/** Checks all that can be checked without a board. The board will trust the key that an update would leave it with. */
export function imageMaker(release: OpenRelease, choice: ImageChoice): Promise<ImageMaker> {
  const [pico, board] = [picoBehind(choice.board), wifiBoard(choice.board)];
  if (choice.base !== undefined && !(board && hasBase(board)))
    throw new TardigradeError("ARGUMENT", "--base works only for an ESP32-C3 or C6.");
  if (board === undefined) return picoImage(release, choice);
  return pico ? picoWImage(release, choice) : espImage(release, choice, board);
}

async function picoImage(release: OpenRelease, { board, revision }: ImageChoice): Promise<ImageMaker> {
  const name = release.boards.includes(`${board}-large`) ? `${board}-large` : board;
  const definition = boardReportedAs(name) as NativeDefinition;
  const { image } = await prepareUpdate(release.file, name, { revision });
  const baseBytes = buildFor(release, revision).parts.get(name)?.manifest.baseBytes;
  const slot = {
    base: { offset: updateRegions(definition).base.offset, bytes: image.slice(0, baseBytes) },
    app: { offset: placeOf(definition).slot.offset, bytes: image.slice(baseBytes) },
  };
  const build = { ...slot, more: await loaderParts(definition, slot, release.nextKey) };
  return async (enrol) => {
    const { base, app, more } = enrol ? enrolling(definition, build, enrol) : build;
    return { kind: "uf2", board: name, parts: [base, app, ...more].sort((a, b) => a.offset - b.offset) };
  };
}

async function picoWImage(release: OpenRelease, choice: ImageChoice): Promise<ImageMaker> {
  const { factory } = buildFor(release, choice.revision);
  if (factory?.board !== choice.board) throw lacksFactoryPart(release, choice.board);
  return unchangeable({ kind: "uf2", parts: [{ offset: 0, bytes: factory.bytes }] });
}

async function espImage(release: OpenRelease, choice: ImageChoice, board: WifiBoard): Promise<ImageMaker> {
  const { app, parts, factory } = buildFor(release, choice.revision);
  // A release for the board's processor has the same app as one for the board.
  const name = [board.name, board.processor].find((one) => one && parts.has(one)) ?? board.name;
  const { image } = await prepareUpdate(release.file, name, { revision: choice.revision });
  const firmware = image.subarray(0, parts.get(name)?.manifest.baseBytes);
  if (factory?.board === board.name && choice.base === undefined)
    return unchangeable({
      kind: "esp",
      parts: flashPartsOf({ loader: Buffer.from(factory.bytes) }, firmware),
    });
  // Only the compiler can tell whether a base fits this version.
  if (!hasBase(board) || !hasCompiler()) throw lacksFactoryPart(release, board.name);
  const bases = await Bases.of(board);
  const base = await (choice.base === undefined ? bases.fromCache() : bases.fromFile(choice.base));
  if (base === undefined) throw lacksFactoryPart(release, board.name, " Or name a base with --base.");
  if (firmware.length > 0) return unchangeable({ kind: "esp", parts: flashPartsOf(base, firmware) });
  const first = { ...app, capabilities: imageCapabilities(app.manifest) };
  const make: ImageMaker = async (enrol) => {
    const options = { board, key: release.nextKey, enrol, image, bytesMax: base.bytesMax };
    return {
      kind: "esp",
      parts: flashPartsOf(base, await withFirstApp(base.firmware, first, options)),
      base: `${base.id}, ${base.sdk}`,
    };
  };
  const plain = await make();
  return async (enrol) => (enrol ? make(enrol) : plain);
}

function unchangeable(image: ReleaseImage): ImageMaker {
  return async (enrol) => {
    if (!enrol) return image;
    throw new TardigradeError(
      "ARGUMENT",
      "This release has a whole firmware, which is the same for every board, so it cannot enrol. Flash each board from the source with `tardi flash app.ts --enrol`.",
    );
  };
}

function lacksFactoryPart({ name, version }: Release, board: string, more = ""): TardigradeError {
  return new TardigradeError(
    "UPDATE_BOARD",
    `${name} ${version} has only an update, and a blank ${board} needs more. Make the release with \`tardi release --board ${board} --factory\`.${more}`,
  );
}
