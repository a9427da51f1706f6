/** The author's side of a release: compiles the app for each board, and signs what came out. */
import { TardigradeError } from "../../../protocols/error.ts";
import { keyBytes, RELEASE_BYTES_MAX, signManifest } from "../../../protocols/manifest.ts";
import { LIMITS } from "../../../protocols/table.ts";
import type { BuiltApp } from "../build.ts";
import { boardImage } from "./board-image.ts";
import type { BoardParts, FactoryPart, UnsignedBuild } from "./build.ts";
import { writeBuilds } from "./file.ts";
import type { SigningKey } from "./keys.ts";
import { targetName, UPDATABLE_BOARDS, updatableBoard } from "./targets.ts";

/** UpdateManifest says what they mean. */
export interface ReleaseOptions {
  readonly key: SigningKey;
  readonly sequence: number;
  readonly boards?: readonly string[];
  /** The whole firmware of the one ESP32 or product among `boards`, with the app linked into it. Revisions have one each. */
  readonly firmware?: Uint8Array | readonly Uint8Array[] | undefined;
  /** One for each build. */
  readonly factory?: readonly FactoryPart[] | undefined;
  /** Those of the C program. A release that has them has one build. */
  readonly symbols?: UnsignedBuild["symbols"];
  readonly nextKey?: string;
  readonly isFinal?: boolean;
  readonly settleMs?: number;
  readonly trialMs?: number;
  /** @internal Takes the place of `boardImage()`, so that a caller can use further threads. */
  readonly makeImage?: typeof boardImage;
}

const TRIAL_MS_MAX = 86_400_000;

/** Takes one build, or a build for each hardware revision of one app. */
export async function makeRelease(
  built: BuiltApp | readonly BuiltApp[],
  options: ReleaseOptions,
): Promise<Uint8Array<ArrayBuffer>> {
  const { key, sequence, boards = UPDATABLE_BOARDS, settleMs = 10_000, trialMs = 300_000 } = options;
  if (sequence < 1 || sequence >>> 0 !== sequence)
    throw new TardigradeError(
      "ARGUMENT",
      `A release's sequence number must be 1 to 4294967295, not ${sequence}.`,
    );
  if (!(settleMs >= 0 && settleMs < trialMs && trialMs <= TRIAL_MS_MAX))
    throw new TardigradeError(
      "ARGUMENT",
      `A trial of ${trialMs / 1000} s is not valid. It must be longer than the settling time of ${settleMs / 1000} s, and at most a day.`,
    );
  const terms = {
    ...{ abi: LIMITS.UPDATE_ABI_VERSION, sequence, isFinal: options.isFinal ? 1 : 0 },
    ...{ settleMs: Math.floor(settleMs), trialMs: Math.ceil(trialMs) },
    nextKey: keyBytes(options.nextKey ?? key.publicKey),
  };
  const { makeImage = boardImage } = options;
  const firmwares = [options.firmware ?? []].flat();
  const builds: UnsignedBuild[] = [];
  for (const [index, app] of [built].flat().entries()) {
    const { layout, revision } = app.manifest;
    const parts = new Map<string, BoardParts>();
    for (const board of boards.map((name) => updatableBoard(targetName(name, layout)))) {
      const { image, frames, ...signed } = await makeImage(board, app, firmwares[index]);
      const envelope = signManifest({ ...terms, ...signed, board: board.name, revision }, key.sign);
      parts.set(board.name, { envelope, content: { image, frames } });
    }
    builds.push({
      app: { ...app, baseMinorMin: LIMITS.PROTOCOL_MINOR_MIN },
      parts,
      factory: options.factory?.[index],
      symbols: options.symbols,
    });
  }
  const file = writeBuilds(builds, key);
  if (file.length <= RELEASE_BYTES_MAX) return file;
  if (builds.length > 1)
    throw new TardigradeError(
      "UPDATE_SIZE",
      `With ${builds.length} revisions, the release has ${file.length} bytes, and may have ${RELEASE_BYTES_MAX}. Name only the boards that you have with --board, or make a release for each revision with --revision.`,
    );
  if ((options.firmware ?? options.factory) === undefined)
    throw new TardigradeError(
      "UPDATE_SIZE",
      `The release has ${file.length} bytes, and may have ${RELEASE_BYTES_MAX}. Name only the boards that you have, such as --board pico.`,
    );
  throw new TardigradeError(
    "UPDATE_SIZE",
    `With its compressed firmware, the release has ${file.length} bytes, and may have ${RELEASE_BYTES_MAX}. Make the firmware smaller, for example with CONFIG_COMPILER_OPTIMIZATION_SIZE.`,
  );
}
