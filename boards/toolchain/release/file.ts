/**
 * A release file is an empty module of WebAssembly with these custom sections:
 *
 *   tardigrade.builds      a module with a section tardigrade.build for each hardware revision, or with a single one
 *                          (build.ts). It is one Brotli stream, so that what images and builds share is stored once.
 *   tardigrade.release     a notice for gateways of 0.7.0 and before, which cannot read the builds
 *   tardigrade.signature   the public key, and its signature of all bytes before that signature
 *
 * migration/ reads the files of 0.7.0 and before. A signed file begins with "\0asm" and a signed manifest with CBOR's
 * array, so neither passes for the other.
 */

import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { hexOf } from "../../../protocols/bytes.ts";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import { keyBytes, keyIdOf, RELEASE_BYTES_MAX, type ReleaseInfo } from "../../../protocols/manifest.ts";
import { REVISIONS_MAX } from "../../../protocols/revision.ts";
import { customSection } from "../wasm/edit.ts";
import {
  invalidRelease,
  packBuild,
  parseBuild,
  type ReleaseBuild,
  type StoredBuild,
  storedBuildsIn,
  type UnsignedBuild,
} from "./build.ts";
import { isSignedBy, type SigningKey } from "./keys.ts";
import { earlierBuildsIn, NOTICE_FOR_EARLIER_GATEWAYS } from "./migration/earlier-file.ts";

/** Its own `app` and `parts` are those of its first build. buildFor() chooses the build for a board. */
export interface Release extends ReleaseInfo, ReleaseBuild {
  /** It has one build for each hardware revision, or a single one if the app has no revisions. */
  readonly builds: readonly ReleaseBuild[];
}

export interface Trust {
  /** Public keys. Without them a release need only be whole, and signed by the key that it names. */
  readonly trusted?: readonly string[];
}

const BUILDS_SECTION = "tardigrade.builds";
const SIGNATURE_SECTION = "tardigrade.signature";
const SIGNATURE_BYTES = 64;
const TAIL_BYTES = 32 + SIGNATURE_BYTES;
const BUILDS_BYTES_MAX = 8 * RELEASE_BYTES_MAX;
/** Brotli's qualities. The small one is for files that people keep, and the quick one for those of tests. */
const QUALITIES = { quick: 2, small: 9 };
/** The window must reach from one build to the same image in the next. */
const WINDOW_BITS = 23;
const EMPTY_MODULE = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0);

/** Writes a release of one build, or of a build for each hardware revision. Throws UPDATE_SIZE. */
export function writeBuilds(
  builds: readonly UnsignedBuild[],
  key: SigningKey,
  compression: keyof typeof QUALITIES = "quick",
): Uint8Array<ArrayBuffer> {
  const all = Buffer.concat([
    EMPTY_MODULE,
    ...builds.map((build) => customSection("tardigrade.build", packBuild(build))),
  ]);
  if (all.length > BUILDS_BYTES_MAX)
    throw new TardigradeError(
      "UPDATE_SIZE",
      `The builds have ${all.length} bytes together, and may have ${BUILDS_BYTES_MAX}. Name only the boards that you have, such as --board pico.`,
    );
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: QUALITIES[compression],
    [constants.BROTLI_PARAM_LGWIN]: WINDOW_BITS,
    [constants.BROTLI_PARAM_SIZE_HINT]: all.length,
  };
  const packed = customSection(BUILDS_SECTION, brotliCompressSync(all, { params }));
  return signed(Buffer.concat([EMPTY_MODULE, packed, NOTICE_FOR_EARLIER_GATEWAYS]), key);
}

function signed(module: Uint8Array, key: SigningKey): Uint8Array<ArrayBuffer> {
  const tail = customSection(SIGNATURE_SECTION, Buffer.concat([keyBytes(key.publicKey)], TAIL_BYTES));
  const file = new Uint8Array(Buffer.concat([module, tail]));
  file.set(key.sign(file.subarray(0, -SIGNATURE_BYTES)), file.length - SIGNATURE_BYTES);
  return file;
}

/** Returns the hardware revisions that a release has builds for. */
export function revisionsIn({ builds }: Pick<Release, "builds">): string[] {
  return builds.flatMap(({ app }) => app.manifest.revision ?? []);
}

/** Returns the build for a board with this revision, or with none. Throws UPDATE_REVISION. */
export function buildFor(release: Release, revision: string | undefined): ReleaseBuild {
  const build = release.builds.find(({ app }) => app.manifest.revision === revision);
  if (build !== undefined) return build;
  const title = `${release.name} ${release.version}`;
  const revisions = revisionsIn(release);
  throw new TardigradeError(
    "UPDATE_REVISION",
    revision === undefined
      ? `${title} has a build for each hardware revision (${revisions.join(", ")}), so choose one. Add --revision ${revisions[0]} to the command, or { revision: "${revisions[0]}" } to the options in a test.`
      : `${title} has no build for the hardware revision ${revision}${revisions.length > 0 ? `, only for ${revisions.join(", ")}` : ""}. Add that revision to app.json, and make the release again.`,
  );
}

export function isRelease(wasm: Uint8Array<ArrayBuffer>): boolean {
  return WebAssembly.Module.customSections(new WebAssembly.Module(wasm), SIGNATURE_SECTION).length > 0;
}

/** Throws RELEASE_INVALID, UPDATE_SIGNATURE or UPDATE_ABI. Nothing is parsed before the signature holds. */
export function readRelease(file: Uint8Array, { trusted }: Trust = {}): Release {
  if (file.length > RELEASE_BYTES_MAX) throw invalidRelease(`it is larger than ${RELEASE_BYTES_MAX} bytes`);
  const name = file.subarray(-TAIL_BYTES - SIGNATURE_SECTION.length, -TAIL_BYTES);
  if (Buffer.from(name).toString() !== SIGNATURE_SECTION)
    throw invalidRelease("it does not end with a signature");
  const key = hexOf(file.subarray(-TAIL_BYTES, -SIGNATURE_BYTES));
  if (
    !isSignedBy(key, {
      bytes: file.subarray(0, -SIGNATURE_BYTES),
      signature: file.subarray(-SIGNATURE_BYTES),
    })
  )
    throw new TardigradeError(
      "UPDATE_SIGNATURE",
      "The release was changed after it was signed; copy it again.",
    );
  if (trusted?.includes(key) === false)
    throw new TardigradeError(
      "UPDATE_SIGNATURE",
      `The release is signed by the key ${keyIdOf(key)}. Sign it with a trusted one: ${trusted.map(keyIdOf).join(", ") || "there is none"}.`,
    );
  try {
    return parse(new Uint8Array(file), key);
  } catch (cause) {
    throw isTardigradeError(cause) ? cause : invalidRelease("its sections cannot be read", cause);
  }
}

function parse(file: Uint8Array<ArrayBuffer>, key: string): Release {
  const stored = buildsIn(file);
  if (stored.length > REVISIONS_MAX) throw invalidRelease("it has too many revisions");
  const builds = stored.map((one) => parseBuild(one, key));
  const [first] = builds;
  const terms = builds.map(({ name, version, capabilities, boards, sequence, nextKey, isFinal }) =>
    JSON.stringify([name, version, capabilities, boards, sequence, nextKey, isFinal]),
  );
  const isDistinct = builds.length === 1 || new Set(revisionsIn({ builds })).size === builds.length;
  if (first === undefined || new Set(terms).size > 1 || !isDistinct)
    throw invalidRelease("its builds do not agree");
  return { ...first, ...(first.needs && { needs: builds.flatMap(({ needs = [] }) => needs) }), builds };
}

function buildsIn(file: Uint8Array<ArrayBuffer>): readonly StoredBuild[] {
  const module = new WebAssembly.Module(file);
  const [packed] = WebAssembly.Module.customSections(module, BUILDS_SECTION);
  if (packed === undefined) return earlierBuildsIn(file, module);
  return storedBuildsIn(brotliDecompressSync(packed, { maxOutputLength: BUILDS_BYTES_MAX }));
}
