/** Builds an app, signs its image for each board, and writes the release. */

import { readFileSync, statSync } from "node:fs";
import { boardNamed, isPico } from "../../../boards/definitions/definition.ts";
import { updatesFirmware, wifiBoard } from "../../../boards/definitions/targets.ts";
import { type BuildOptions, type BuiltApp, buildApp } from "../../../boards/toolchain/build.ts";
import { ANY_BOARD } from "../../../boards/toolchain/component/app-component.ts";
import { readManifest } from "../../../boards/toolchain/manifest.ts";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import { readPublicKeyFile, readSigningKey } from "../../../boards/toolchain/release/keys.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { isProcessor } from "../../../boards/toolchain/release/targets.ts";
import { revisionPath, revisionPaths } from "../../../boards/toolchain/revisions.ts";
import { DEFAULT_SLOT_BYTES } from "../../../boards/toolchain/slot/slot-fit.ts";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import type { Progress } from "../../terminal/output.ts";
import { appPath } from "../app-path.ts";
import { buildFirmware, type Firmware, type FirmwareOptions, originOf } from "../vendor/firmware.ts";
import { keepOtherHardware } from "./other-hardware.ts";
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
  /** The file of an ESP32's firmware, or true to build it. */
  readonly firmware?: string | true;
  /** The file of the base for a firmware that is built. */
  readonly base?: string;
  /** Is called with each file of the app before it is read. */
  readonly beforeRead?: (path: string) => void;
}

export interface WrittenRelease {
  readonly out: string;
  readonly release: Omit<ReturnType<typeof readRelease>, "app" | "parts" | "builds" | "isStrict">;
  /** The size of the update for each type of board, in the largest build. */
  readonly imageBytes: Readonly<Record<string, number>>;
  readonly warnings: readonly string[];
  /** Says where a whole firmware comes from. */
  readonly firmwareOrigin?: string;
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
  const { out = `${[name, version, options.revision ?? []].flat().join("-")}.wasm` } = options;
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
  const path = appPath(named);
  const own = isFile(path) ? readManifest(path).board : undefined;
  const boards = options.board ?? (own === undefined ? undefined : [own, "virtual"]);
  const paths =
    options.revision === undefined && isFile(path)
      ? revisionPaths(path)
      : [revisionPath(path, options.revision)];
  if (options.base !== undefined && options.firmware !== true)
    throw new TardigradeError(
      "ARGUMENT",
      "--base needs --firmware without a file, which builds the firmware on it.",
    );
  const firmware =
    options.firmware === undefined
      ? undefined
      : await firmwaresOf(paths, options.firmware, { boards, trust: nextKey, base: options.base }, progress);
  const terms = {
    firmware: firmware?.images,
    key,
    nextKey,
    isFinal: options.final === true,
    settleMs: options.settle * 1000,
    trialMs: options.trial * 1000,
    sequence: options.sequence ?? Math.floor(Date.now() / 1000),
    ...(boards && { boards }),
  };
  const make = async (form: Form): Promise<Made> => {
    const apps: BuiltApp[] = [];
    for (const one of paths) {
      const building = progress?.(`Building ${one === path ? named : one}`);
      apps.push(await buildFor(one, boards, form, options).finally(building?.clear));
    }
    const file = await makeRelease(apps, terms);
    const imageBytes: Record<string, number> = {};
    for (const [board, { manifest }] of readRelease(file).builds.flatMap(({ parts }) => [...parts]))
      imageBytes[board] = Math.max(imageBytes[board] ?? 0, manifest.baseBytes + manifest.appBytes);
    return { file, imageBytes, warnings: [...new Set(apps.flatMap(({ warnings }) => warnings))] };
  };
  // A firmware has the app linked into it already.
  const { file, imageBytes, warnings } = await (firmware
    ? make({})
    : makeFitting(make, boards, options.slotBytes));
  const { app: _app, parts: _parts, builds: _builds, isStrict: _isStrict, ...release } = readRelease(file);
  const origin = firmware && { firmwareOrigin: firmware.origin };
  return { file, release, imageBytes, warnings, ...origin, publicKey: key.publicKey, nextKey };
}

type Form = Pick<BuildOptions, "isSmallest" | "keepsSafeguards">;

/** Takes the smallest form if that is what makes the app fit a native board, or a host's slots. */
async function makeFitting(
  make: (form: Form) => Promise<Made>,
  named: readonly string[] | undefined,
  slotBytes?: number,
): Promise<Made> {
  const bytesMax = slotBytes ?? DEFAULT_SLOT_BYTES;
  // The Cortex-M0 has the longest code, and no released version had it. So it counts only if it is named.
  const counts = (board: string): boolean =>
    board === "cortex-m0" ? named !== undefined : isProcessor(board) || wifiBoard(board) !== undefined;
  const overflowing = ({ imageBytes }: Made): string[] =>
    Object.entries(imageBytes).flatMap(([board, bytes]) => (counts(board) && bytes > bytesMax ? board : []));
  const attempt = (form: Form): Promise<Made | undefined> =>
    make(form).catch((error) => {
      if (!isTardigradeError(error) || !["BUILD_SIZE", "UPDATE_SIZE"].includes(error.code)) throw error;
      return undefined;
    });
  const usual = await attempt({});
  if (usual !== undefined && overflowing(usual).length === 0) return usual;
  const guarded = await attempt({ isSmallest: true, keepsSafeguards: true });
  const bare = guarded && overflowing(guarded).length === 0 ? guarded : await make({ isSmallest: true });
  // The safeguards stay unless a further board gains by their loss.
  const smallest = guarded && overflowing(guarded).length === overflowing(bare).length ? guarded : bare;
  const [board] = overflowing(smallest);
  if (board !== undefined && slotBytes !== undefined)
    throw new TardigradeError(
      "UPDATE_SIZE",
      `Even in its smallest form, the app takes ${bare.imageBytes[board]} bytes on ${board}, and a slot has ${slotBytes}. Make the app smaller, or name only your boards with --board.`,
    );
  if (usual === undefined) return smallest;
  const helped = overflowing(usual).filter((one) => !overflowing(smallest).includes(one));
  if (helped.length === 0) return usual;
  const reason = `The usual form of the app exceeds a slot of ${bytesMax} bytes on ${helped.join(", ")}. If your slots are larger, give their size with --slot-bytes. If you have no such boards, name yours with --board.`;
  return { ...smallest, warnings: [reason, ...smallest.warnings] };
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
    ...form,
    // Only a host's own program knows the size of its slots, and a release without boards serves hosts too.
    savesFlash: boards?.some(isProcessor) ?? true,
    ...(boards?.some(isPico) && { releasedFor: "pico" }),
  };
  let app: BuiltApp | undefined;
  for (const pins of boards?.flatMap((name) => wifiBoard(name) ?? []) ?? [])
    app = await buildApp({ ...build, pins });
  if (boards?.every((name) => isProcessor(name) || wifiBoard(name)))
    return app ?? buildApp({ ...build, pins: ANY_BOARD });
  return buildApp(boards?.some(isPico) ? { ...build, pins: boardNamed("virtual") } : build);
}

async function firmwaresOf(
  paths: readonly string[],
  file: string | true,
  { boards = [], ...options }: FirmwareOptions & { readonly boards: readonly string[] | undefined },
  progress?: Progress,
): Promise<{ readonly images: readonly Uint8Array[]; readonly origin: string }> {
  const [board, ...others] = boards.map(wifiBoard).filter(updatesFirmware);
  if (board === undefined || others.length > 0)
    throw new TardigradeError(
      "ARGUMENT",
      "--firmware needs exactly one kind of ESP32, such as --board esp32-c3.",
    );
  if (file === true) {
    const built: Firmware[] = [];
    for (const path of paths)
      built.push(
        await buildFirmware(path, board, { ...options, rebuildsBase: built.length === 0 }, progress),
      );
    return {
      images: built.map(({ bytes }) => bytes),
      origin: [...new Set(built.map(originOf))].join(", and "),
    };
  }
  if (paths.length > 1)
    throw new TardigradeError(
      "ARGUMENT",
      `${file} has the app of one hardware revision. Name it with --revision.`,
    );
  if (file.endsWith(".bin") && isFile(file))
    return { images: [readFileSync(file)], origin: `the file ${file}` };
  throw new TardigradeError(
    "FILE_UNREADABLE",
    `${file} is not a .bin file. Name the firmware that ESP-IDF has built, or put --firmware last to build it now.`,
  );
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}
