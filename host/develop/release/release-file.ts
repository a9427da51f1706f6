/** Builds an app, signs its image for each board, and writes the release. */

import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { boardNamed, isPico } from "../../../boards/definitions/definition.ts";
import { updatesFirmware, wifiBoard } from "../../../boards/definitions/targets.ts";
import { type BuildOptions, type BuiltApp, buildApp } from "../../../boards/toolchain/build.ts";
import { ANY_BOARD } from "../../../boards/toolchain/component/app-component.ts";
import { withAnalysis } from "../../../boards/toolchain/inspect/release-analysis.ts";
import { readManifest } from "../../../boards/toolchain/manifest.ts";
import { boardImage } from "../../../boards/toolchain/release/board-image.ts";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import { fitBoards } from "../../../boards/toolchain/release/fit-boards.ts";
import { readPublicKeyFile, readSigningKey } from "../../../boards/toolchain/release/keys.ts";
import type { ReleaseOptions } from "../../../boards/toolchain/release/make.ts";
import type { ProgramImage } from "../../../boards/toolchain/release/program-image.ts";
import {
  isOwnProgram,
  isProcessor,
  UPDATABLE_BOARDS,
  updatableBoard,
} from "../../../boards/toolchain/release/targets.ts";
import { revisionPath, revisionPaths } from "../../../boards/toolchain/revisions.ts";
import { DEFAULT_SLOT_BYTES } from "../../../boards/toolchain/slot/slot-fit.ts";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import type { Progress } from "../../terminal/output.ts";
import { appPath } from "../app-path.ts";
import { buildFirmware, type FirmwareOptions, originOf } from "../vendor/firmware.ts";
import { type BuiltFirmware, factoryPartOf } from "./factory-part.ts";
import { makeReleaseOnCores } from "./image-threads.ts";
import { keepOtherHardware } from "./other-hardware.ts";
import { emptyAppOf, programImageOf, symbolsOf } from "./program-parts.ts";
import { writeNamedFile } from "./write-file.ts";

export interface ReleaseFileOptions {
  readonly key: string;
  readonly out?: string;
  readonly board?: readonly string[];
  /** Leaves out the builds of all other hardware revisions. */
  readonly revision?: string | undefined;
  readonly sequence?: number;
  /** Seconds. */
  readonly settle: number;
  readonly trial: number;
  readonly nextKey?: string;
  readonly final?: boolean;
  /** The size of an app slot in the user's own firmware. */
  readonly slotBytes?: number;
  /** The file of a C program's or an ESP32's firmware, or true to build an ESP32's. */
  readonly firmware?: string | true;
  /** The ELF file of the C program. */
  readonly symbols?: string;
  /** The file of the base for a firmware that is built. */
  readonly base?: string;
  /** Adds what a blank ESP32 or Pico W needs, so that the release can be flashed by cable. */
  readonly factory?: boolean;
  /** Is called with each file of the app before it is read. */
  readonly beforeRead?: (path: string) => void;
}

export interface WrittenRelease {
  readonly out: string;
  readonly release: Omit<
    ReturnType<typeof readRelease>,
    "app" | "parts" | "builds" | "factory" | "analysis" | "symbols"
  >;
  /** The size of the update for each type of board, in the largest build. */
  readonly imageBytes: Readonly<Record<string, number>>;
  readonly warnings: readonly string[];
  /** Says where a whole firmware comes from. */
  readonly firmwareOrigin?: string;
  /** The name and the version of the C program whose firmware it brings. */
  readonly program?: Pick<ProgramImage, "name" | "version">;
  /** The build whose symbols it has. */
  readonly buildId?: string;
  readonly publicKey: string;
  readonly nextKey: string;
}

type Made = Pick<WrittenRelease, "imageBytes" | "warnings"> & { readonly file: Uint8Array };

export async function writeRelease(
  named: string,
  options: ReleaseFileOptions,
  progress?: Progress,
): Promise<WrittenRelease> {
  const { file, ...built } = await buildRelease(named, options, progress);
  const { name, version } = built.release;
  const { program } = built;
  // One app can be released in several firmwares.
  const isSame = program === undefined || (program.name === name && program.version === version);
  const words = [name, version, options.revision ?? [], isSame ? [] : [program.name, program.version]];
  const { out = `${words.flat().join("-")}.wasm` } = options;
  const kept = keepOtherHardware(out, built.release);
  writeNamedFile(out, file);
  return { out, ...built, warnings: [...built.warnings, ...kept] };
}

export async function buildRelease(
  named: string,
  options: ReleaseFileOptions,
  progress?: Progress,
): Promise<Omit<WrittenRelease, "out"> & { readonly file: Uint8Array }> {
  const key = readSigningKey(options.key);
  // Never as digits: one that is mistyped would lock every board.
  const nextKey = options.nextKey === undefined ? key.publicKey : readPublicKeyFile(options.nextKey);
  const given = appPath(named);
  const own = isFile(given) ? readManifest(given).board : undefined;
  const wanted = options.board ?? (own === undefined ? undefined : [own, "virtual"]);
  const program = programImageOf(options, wanted);
  using emptyApp = program?.hasApp === false ? emptyAppOf(program) : undefined;
  const path = emptyApp?.path ?? given;
  const title = emptyApp ? options.firmware : named;
  const boards = program ? [program.board] : wanted;
  const paths =
    options.revision === undefined && isFile(path)
      ? revisionPaths(path)
      : [revisionPath(path, options.revision)];
  const source = options.firmware ?? options.factory;
  if (options.base !== undefined && source !== true)
    throw new TardigradeError(
      "ARGUMENT",
      "--base needs --firmware without a file, which builds the firmware on it.",
    );
  const ofOneBuild = program ? options.firmware : options.symbols;
  if (ofOneBuild !== undefined && paths.length > 1) throw ofOneRevision(String(ofOneBuild));
  const {
    firmware = program && [program.bytes],
    factory,
    firmwareOrigin,
  } = source && !program
    ? await firmwaresOf(paths, options, { boards, trust: nextKey, base: options.base }, progress)
    : {};
  const symbols =
    options.symbols === undefined ? undefined : symbolsOf(options.symbols, [firmware].flat()[0]);
  const terms = {
    symbols,
    firmware,
    factory,
    key,
    nextKey,
    isFinal: options.final === true,
    settleMs: options.settle * 1000,
    trialMs: options.trial * 1000,
    sequence: options.sequence ?? Math.floor(Date.now() / 1000),
    ...(boards && { boards }),
  };
  const build = async (form: Form): Promise<BuiltApp[]> => {
    const apps: BuiltApp[] = [];
    for (const one of paths) {
      const building = progress?.(`Building ${one === path ? title : one}`);
      apps.push(await buildFor(one, boards, form, options).finally(building?.clear));
    }
    return apps;
  };
  const make = async (apps: readonly BuiltApp[]): Promise<Made> => {
    const { warnings: leftOut, ...fit } = fitBoards(apps, boards);
    const file = await makeReleaseOnCores(apps, { ...terms, ...fit });
    const imageBytes: Record<string, number> = {};
    for (const [board, { manifest }] of readRelease(file).builds.flatMap(({ parts }) => [...parts]))
      imageBytes[board] = Math.max(imageBytes[board] ?? 0, manifest.baseBytes + manifest.appBytes);
    return { file, imageBytes, warnings: [...new Set(apps.flatMap(({ warnings }) => warnings)), ...leftOut] };
  };
  // A firmware has the app linked into it already.
  const { file, imageBytes, warnings } = await (firmware
    ? build({}).then(make)
    : makeFitting({ build, make }, boards, options.slotBytes).catch((error: unknown) => {
        const isTooLarge = isTardigradeError(error) && error.code === "BUILD_SIZE";
        if (!isTooLarge || boards?.some(isPico) === false || readManifest(path).layout) throw error;
        const buildLarge: Steps["build"] = (form) => build({ ...form, needsLargeLayout: true });
        return makeFitting({ build: buildLarge, make }, boards, options.slotBytes);
      }));
  const {
    app: _app,
    parts: _parts,
    builds: _builds,
    factory: _factory,
    analysis: _analysis,
    symbols: _symbols,
    ...release
  } = readRelease(file);
  const analysing = progress?.(`Analysing ${title}`);
  const analysed = await withAnalysis(file, key).finally(analysing?.clear);
  const origin = {
    ...(firmwareOrigin && { firmwareOrigin }),
    ...(program && { program: { name: program.name, version: program.version } }),
    ...(symbols && { buildId: symbols.buildId }),
  };
  return { file: analysed, release, imageBytes, warnings, ...origin, publicKey: key.publicKey, nextKey };
}

type Form = Pick<BuildOptions, "isSmallest" | "needsLargeLayout">;

interface Steps {
  /** Returns a build for each hardware revision. */
  readonly build: (form: Form) => Promise<readonly BuiltApp[]>;
  /** Makes the image for each board, and signs it. */
  readonly make: (apps: readonly BuiltApp[]) => Promise<Made>;
}

/** Takes the smallest form if that is what makes the app fit a native board, or a host's slots. */
async function makeFitting(
  { build, make }: Steps,
  named: readonly string[] | undefined,
  slotBytes?: number,
): Promise<Made> {
  const bytesMax = slotBytes ?? DEFAULT_SLOT_BYTES;
  // The Cortex-M0 has the longest code, and no released version had it. So it counts only if it is named.
  const counts = (board: string): boolean =>
    board === "cortex-m0" ? named !== undefined : isOwnProgram(board) || wifiBoard(board) !== undefined;
  const overflowing = ({ imageBytes }: Made): string[] =>
    Object.entries(imageBytes).flatMap(([board, bytes]) => (counts(board) && bytes > bytesMax ? board : []));
  const because = (smallest: Made, boards: string): Made => {
    const reason = `The usual form of the app exceeds a slot of ${bytesMax} bytes on ${boards}. If your slots are larger, give their size with --slot-bytes. If you have no such boards, name yours with --board.`;
    return { ...smallest, warnings: [reason, ...smallest.warnings] };
  };
  const apps = await build({}).catch(unlessTooLarge);
  // One image that is too large rules this form out. The last processor in the list has the longest code.
  const counted = (named ?? UPDATABLE_BOARDS).filter(counts);
  const tried = counted.findLast(isProcessor);
  const isTooLarge = apps && tried && (await exceedsSlot(apps, tried, bytesMax).catch(unlessTooLarge));
  const early = isTooLarge ? await make(await build({ isSmallest: true })) : undefined;
  if (early !== undefined && overflowing(early).length === 0)
    return because(early, `${tried}${counted.length > 1 ? ", and perhaps on other boards" : ""}`);
  const usual = apps && (await make(apps).catch(unlessTooLarge));
  if (usual !== undefined && overflowing(usual).length === 0) return usual;
  const smallest = early ?? (await make(await build({ isSmallest: true })));
  const [board] = overflowing(smallest);
  if (board !== undefined && slotBytes !== undefined)
    throw new TardigradeError(
      "UPDATE_SIZE",
      `Even in its smallest form, the app takes ${smallest.imageBytes[board]} bytes on ${board}, and a slot has ${slotBytes}. Make the app smaller, or name only your boards with --board.`,
    );
  if (usual === undefined) return smallest;
  const left = overflowing(smallest);
  const helped = overflowing(usual).filter((one) => !left.includes(one));
  return helped.length === 0 ? usual : because(smallest, helped.join(", "));
}

/** Makes an image only if the app's WebAssembly exceeds the slot, because any other app probably fits. */
async function exceedsSlot(apps: readonly BuiltApp[], processor: string, bytesMax: number): Promise<boolean> {
  const app = apps.find(({ wasm }) => wasm.length > bytesMax);
  return app !== undefined && (await boardImage(updatableBoard(processor), app)).appBytes > bytesMax;
}

function unlessTooLarge(error: unknown): undefined {
  if (!isTardigradeError(error) || !["BUILD_SIZE", "UPDATE_SIZE"].includes(error.code)) throw error;
}

/** Checks the app against each Wi-Fi board, and against a Pico unless no board has a Pico's pins. */
async function buildFor(
  path: string,
  boards: readonly string[] | undefined,
  form: Form,
  { beforeRead }: ReleaseFileOptions,
): Promise<BuiltApp> {
  const build = {
    ...(beforeRead && { beforeRead }),
    path,
    board: "virtual",
    takesUpdates: true,
    ...form,
    // Only a host's own program knows the size of its slots, and a release without boards serves hosts too.
    savesFlash: boards?.some(isOwnProgram) ?? true,
    ...(boards?.some(isPico) && { releasedFor: "pico" }),
  };
  let app: BuiltApp | undefined;
  for (const pins of boards?.flatMap((name) => wifiBoard(name) ?? []) ?? [])
    app = await buildApp({ ...build, pins });
  if (boards?.every((name) => isOwnProgram(name) || wifiBoard(name)))
    return app ?? buildApp({ ...build, pins: ANY_BOARD });
  return buildApp(boards?.some(isPico) ? { ...build, pins: boardNamed("virtual") } : build);
}

async function firmwaresOf(
  paths: readonly string[],
  { firmware: file = true, factory }: ReleaseFileOptions,
  { boards = [], ...options }: FirmwareOptions & { readonly boards: readonly string[] | undefined },
  progress?: Progress,
): Promise<Pick<ReleaseOptions, "firmware" | "factory"> & Pick<WrittenRelease, "firmwareOrigin">> {
  const [board, ...others] = boards
    .flatMap((name) => wifiBoard(name) ?? [])
    .filter((one) => factory || updatesFirmware(one));
  if (board === undefined || others.length > 0)
    throw new TardigradeError(
      "ARGUMENT",
      factory
        ? "--factory needs exactly one kind of board with a radio, such as --board pico-w. A Pico's release has all that it needs."
        : "--firmware needs the .bin file of your own program, or exactly one kind of ESP32, such as --board esp32-c3.",
    );
  const built: BuiltFirmware[] = file === true ? [] : [firmwareIn(file, paths)];
  const origins = new Set(file === true ? [] : [`the file ${file}`]);
  for (const path of file === true ? paths : []) {
    const firmware = await buildFirmware(
      path,
      board,
      { ...options, rebuildsBase: built.length === 0 },
      progress,
    );
    const { bytes, origin } = firmware;
    built.push({ bytes, from: typeof origin === "string" ? join(origin, "build/firmware.bin") : origin });
    origins.add(originOf(firmware));
  }
  return {
    firmwareOrigin: [...origins].join(", and "),
    firmware: updatesFirmware(board) ? built.map(({ bytes }) => bytes) : undefined,
    factory: factory ? await Promise.all(built.map((one) => factoryPartOf(board, one))) : undefined,
  };
}

function firmwareIn(file: string, paths: readonly string[]): BuiltFirmware {
  if (paths.length > 1) throw ofOneRevision(file);
  if (file.endsWith(".bin") && isFile(file)) return { bytes: readFileSync(file), from: file };
  throw new TardigradeError(
    "FILE_UNREADABLE",
    `${file} is not a .bin file. Name the firmware that ESP-IDF has built, or put --firmware last to build it now.`,
  );
}

function ofOneRevision(file: string): TardigradeError {
  return new TardigradeError(
    "ARGUMENT",
    `${file} has the app of one hardware revision. Name it with --revision.`,
  );
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}
