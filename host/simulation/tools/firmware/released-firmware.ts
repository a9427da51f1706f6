/** A release under test: its boards take updates, and it can itself be sent to a board. */
import type { NativeDefinition } from "../../../../boards/definitions/definition.ts";
import { boardReportedAs } from "../../../../boards/definitions/layouts.ts";
import { VirtualSlots } from "../../../../boards/simulators/virtual/slots.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import { appFileOf } from "../../../../boards/toolchain/build.ts";
import { loaderParts } from "../../../../boards/toolchain/image/loader.ts";
import { flashOf } from "../../../../boards/toolchain/image/uf2.ts";
import { readManifest } from "../../../../boards/toolchain/manifest.ts";
import type { SignedParts } from "../../../../boards/toolchain/release/build.ts";
import { buildFor, type Release } from "../../../../boards/toolchain/release/file.ts";
import { newKeyPem, signingKey } from "../../../../boards/toolchain/release/keys.ts";
import { prepareUpdate } from "../../../../boards/toolchain/release/prepare.ts";
import { resignRelease } from "../../../../boards/toolchain/release/resign.ts";
import { signedPlaces } from "../../../../boards/toolchain/release/signed-image.ts";
import { revisionPath } from "../../../../boards/toolchain/revisions.ts";
import { placeOf, updateRegions } from "../../../../boards/toolchain/slot/slot.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { OpenTarget } from "./target.ts";
import { boardIn, builtOfRelease, isReleaseFile, readReleaseFile, releaseOfSource } from "./test-release.ts";
import type { Installable } from "./test-updates.ts";
import { virtualTarget } from "./virtual-target.ts";

export interface ReleasedFirmware extends Installable {
  readonly open: OpenTarget;
}

export interface ReleasedOptions {
  readonly board: BuiltApp["board"];
  readonly revision?: string | undefined;
  readonly isOptimized?: boolean | undefined;
}

/** All boards of tests trust this key. */
const KEY = signingKey(newKeyPem());

export async function releasedFirmware(path: string, options: ReleasedOptions): Promise<ReleasedFirmware> {
  const release = isReleaseFile(path) ? readReleaseFile(path) : await releaseOfApp(path, options);
  const built = builtOfRelease(release, options.board, options.revision ?? revisionAt(path));
  const board = boardIn(release, options.board) as string;
  const { revision } = built.manifest;
  const parts = buildFor(release, revision).parts.get(board) as SignedParts;
  const { baseBytes, trialMs } = parts.manifest;
  const prepare = (sequence: number) =>
    prepareUpdate(resignRelease(release, KEY, sequence), board, { revision });
  const { image } = await prepare(1);
  const slot = { base: image.subarray(0, baseBytes), app: image.subarray(baseBytes) };
  const open = board === "virtual" ? await updatableVirtual(built) : await updatablePico(built, board, slot);
  return { built, places: await signedPlaces(built, parts), trialMs, prepare, open };
}

function releaseOfApp(path: string, { revision, ...options }: ReleasedOptions): Promise<Release> {
  const hasRevisions = readManifest(appFileOf(path)).revisions !== undefined;
  return releaseOfSource([hasRevisions ? revisionPath(path, revision) : path], {
    ...options,
    onWarning: console.warn,
  });
}

function revisionAt(path: string): string | undefined {
  return isReleaseFile(path) ? undefined : readManifest(path).revision;
}

async function updatableVirtual(built: BuiltApp): Promise<OpenTarget> {
  const open = await virtualTarget(built);
  return (options) => open({ ...options, slots: new VirtualSlots({ key: KEY.publicKey }) });
}

/** The Pico gets the release's own base, so a release of an earlier version is tested with the base of that version. */
async function updatablePico(
  built: BuiltApp,
  name: string,
  image: Readonly<Record<"base" | "app", Uint8Array>>,
): Promise<OpenTarget> {
  const board = boardReportedAs(name) as NativeDefinition;
  const base = { offset: updateRegions(board).base.offset, bytes: new Uint8Array(image.base) };
  const app = { offset: placeOf(board).slot.offset, bytes: new Uint8Array(image.app) };
  const flash = flashOf(board, { base, app, more: await loaderParts(board, { base, app }, KEY.publicKey) });
  const { flashedPico } = await import("./pico-target.ts");
  return (options) => {
    if (options.hostCall === undefined) return flashedPico(built, flash, options);
    throw new TardigradeError(
      "ARGUMENT",
      'A release can have hostFunctions on the virtual board only. Pass { board: "virtual" }.',
    );
  };
}
