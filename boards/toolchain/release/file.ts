/**
 * A release: the app's .wasm, still a valid module, with custom sections behind it.
 *
 *   tardigrade.release          JSON: app.json, memory, names, source map, boards, where the app ends
 *   tardigrade.manifest.BOARD   signed for that board (protocols/manifest.ts)
 *   tardigrade.carried.BOARD    what a gateway cannot compile: a chip's base, a virtual board's watched app
 *   tardigrade.factory          if asked for: what a blank board with a radio needs besides the update
 *   tardigrade.signature        public key, and its signature of all bytes before that signature
 *
 * All but the last are compressed, and their names begin with tardigrade.deflated. Stored releases of 0.7.0 and
 * before may have them uncompressed, under the names above.
 *
 * A release for hardware revisions is an empty module with two sections:
 *
 *   tardigrade.revisions        a module with a section tardigrade.build for each revision, in the form above
 *                               but unsigned and uncompressed, so that Brotli finds what the builds have in common.
 *   tardigrade.signature
 *
 * A signed file begins with "\0asm" and a signed manifest with CBOR's array, so neither passes for the other.
 */

import {
  brotliCompressSync,
  brotliDecompressSync,
  constants,
  deflateRawSync,
  inflateRawSync,
} from "node:zlib";
import { hexOf } from "../../../protocols/bytes.ts";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import {
  keyBytes,
  keyIdOf,
  openManifest,
  RELEASE_BYTES_MAX,
  type ReleaseInfo,
  type UpdateManifest,
} from "../../../protocols/manifest.ts";
import type { BuildNeeds } from "../../../protocols/release-needs.ts";
import { REVISION_NAME, REVISIONS_MAX } from "../../../protocols/revision.ts";
import { appMemoryBytes } from "../../definitions/layouts.ts";
import { type Manifest, parseManifest } from "../manifest.ts";
import { customSection } from "../wasm/edit.ts";
import type { SourceLines } from "../wasm/source-map.ts";
import { isSignedBy, type SigningKey } from "./keys.ts";

export interface ReleasedApp {
  readonly wasm: Uint8Array<ArrayBuffer>;
  readonly manifest: Manifest;
  readonly arenaBytes: number;
  /** Machine code depends on them: traps of one line share their exit. */
  readonly names: readonly string[];
  readonly lines?: SourceLines;
  readonly needs?: BuildNeeds;
  /** The base must speak this minor version of the protocol. Stored releases of 0.7.0 and before name none. */
  readonly baseMinorMin?: number | undefined;
}

export interface BoardParts {
  readonly envelope: Uint8Array;
  readonly carried: Uint8Array;
}

/** The start of a blank board's flash: the boot loader and partition table of an ESP32, or all of a Pico W's firmware. */
export interface FactoryPart {
  readonly board: string;
  readonly bytes: Uint8Array;
}

export interface ReleaseBuild {
  readonly app: ReleasedApp;
  readonly factory?: FactoryPart | undefined;
  readonly parts: ReadonlyMap<string, BoardParts & { readonly manifest: UpdateManifest }>;
}

/** Its own `app` and `parts` are those of its first build. buildFor() chooses the build for a board. */
export interface Release extends ReleaseInfo, ReleaseBuild {
  /** It has one build for each hardware revision, or a single one if the app has no revisions. */
  readonly builds: readonly ReleaseBuild[];
}

export interface UnsignedBuild {
  readonly app: ReleasedApp;
  readonly factory?: FactoryPart | undefined;
  readonly parts: ReadonlyMap<string, BoardParts>;
}

type Section = readonly [name: string, content: Uint8Array];

export interface Trust {
  /** Public keys. Without them a release need only be whole, and signed by the key that it names. */
  readonly trusted?: readonly string[];
}

const SIGNATURE_SECTION = "tardigrade.signature";
const SIGNATURE_BYTES = 64;
const TAIL_BYTES = 32 + SIGNATURE_BYTES;
const INFLATED_BYTES_MAX = 4 * RELEASE_BYTES_MAX;
const REVISIONS_BYTES_MAX = 16 * RELEASE_BYTES_MAX;
const BROTLI = { params: { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 23 } };
const EMPTY_MODULE = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0);
const BOARDS_MAX = 16;
const ARENA_BYTES_MAX = appMemoryBytes("large");

/** Writes the release of an app without revisions. */
export function writeRelease(
  app: ReleasedApp,
  parts: ReadonlyMap<string, BoardParts>,
  key: SigningKey,
  factory?: FactoryPart,
): Uint8Array<ArrayBuffer> {
  const sections = sectionsOf({ app, parts, factory });
  const deflated = sections.map(([name, content]): Section => [`deflated.${name}`, deflateRawSync(content)]);
  return signed(joined(app.wasm, deflated), key);
}

/** Writes a release of one build, or of a build for each hardware revision. Throws UPDATE_SIZE. */
export function writeBuilds(builds: readonly UnsignedBuild[], key: SigningKey): Uint8Array<ArrayBuffer> {
  const { app, parts, factory } = builds[0] as UnsignedBuild;
  if (app.manifest.revision === undefined) return writeRelease(app, parts, key, factory);
  const all = joined(
    EMPTY_MODULE,
    builds.map((build) => ["build", joined(build.app.wasm, sectionsOf(build))]),
  );
  if (all.length > REVISIONS_BYTES_MAX)
    throw new TardigradeError(
      "UPDATE_SIZE",
      `The builds have ${all.length} bytes together, and may have ${REVISIONS_BYTES_MAX}. Name only the boards that you have, such as --board pico.`,
    );
  return signed(joined(EMPTY_MODULE, [["revisions", brotliCompressSync(all, BROTLI)]]), key);
}

function sectionsOf({ app, parts, factory }: UnsignedBuild): Section[] {
  const { wasm, manifest, arenaBytes, names, lines, needs, baseMinorMin } = app;
  // The keys that say how an app is compiled stay out, because a gateway does not need them.
  const { name, version, capabilities, revision, onCrashLoop } = manifest;
  const facts = {
    manifest: { name, version, capabilities },
    // Without this, a gateway of 0.7.0 installs a lower version without --force.
    isStrict: true,
    baseMinorMin,
    revision,
    onCrashLoop,
    arenaBytes,
    names,
    lines,
    needs: needs && [{ ...needs, revision }],
    wasmBytes: wasm.length,
    boards: [...parts.keys()],
    factory: factory?.board,
  };
  return [
    ["release", Buffer.from(JSON.stringify(facts))],
    ...[...parts].flatMap(([board, { envelope, carried }]): Section[] => [
      [`manifest.${board}`, envelope],
      [`carried.${board}`, carried],
    ]),
    ...(factory ? [["factory", factory.bytes] as const] : []),
  ];
}

function joined(module: Uint8Array, sections: readonly Section[]): Uint8Array {
  return Buffer.concat([
    module,
    ...sections.map(([name, content]) => customSection(`tardigrade.${name}`, content)),
  ]);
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
  if (file.length > RELEASE_BYTES_MAX) throw invalid(`it is larger than ${RELEASE_BYTES_MAX} bytes`);
  const name = file.subarray(-TAIL_BYTES - SIGNATURE_SECTION.length, -TAIL_BYTES);
  if (Buffer.from(name).toString() !== SIGNATURE_SECTION) throw invalid("it does not end with a signature");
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
    throw isTardigradeError(cause) ? cause : invalid("its sections cannot be read", cause);
  }
}

function parse(file: Uint8Array<ArrayBuffer>, key: string): Release {
  const module = new WebAssembly.Module(file);
  const [packed] = WebAssembly.Module.customSections(module, "tardigrade.revisions");
  if (packed === undefined) {
    const only = parseBuild(file, module, key);
    return { ...only, builds: [only] };
  }
  const all = new Uint8Array(brotliDecompressSync(packed, { maxOutputLength: REVISIONS_BYTES_MAX }));
  const files = WebAssembly.Module.customSections(new WebAssembly.Module(all), "tardigrade.build");
  if (files.length > REVISIONS_MAX) throw invalid("it has too many revisions");
  const builds = files.map((one) => parseBuild(new Uint8Array(one), new WebAssembly.Module(one), key));
  const [first] = builds;
  const terms = builds.map(({ name, version, capabilities, boards, sequence, nextKey, isFinal }) =>
    JSON.stringify([name, version, capabilities, boards, sequence, nextKey, isFinal]),
  );
  if (first === undefined || new Set(terms).size > 1 || new Set(revisionsIn({ builds })).size < builds.length)
    throw invalid("its builds do not agree");
  return { ...first, needs: builds.flatMap(({ needs = [] }) => needs), builds };
}

function parseBuild(
  file: Uint8Array<ArrayBuffer>,
  module: WebAssembly.Module,
  key: string,
): Omit<Release, "builds"> {
  let roomBytes = INFLATED_BYTES_MAX;
  const section = (name: string): Uint8Array => {
    const [content] = WebAssembly.Module.customSections(module, `tardigrade.${name}`);
    if (content !== undefined) return new Uint8Array(content);
    const [deflated] = WebAssembly.Module.customSections(module, `tardigrade.deflated.${name}`);
    if (deflated === undefined) throw invalid("a section is missing");
    const inflated = inflateRawSync(deflated, { maxOutputLength: roomBytes });
    roomBytes -= inflated.length;
    return new Uint8Array(inflated);
  };
  const facts = JSON.parse(Buffer.from(section("release")).toString());
  const { boards, arenaBytes, wasmBytes, revision, onCrashLoop } = facts as {
    revision?: string;
    onCrashLoop?: string;
    boards: string[];
    arenaBytes: number;
    wasmBytes: number;
  };
  if (revision !== undefined && !REVISION_NAME.test(revision)) throw invalid("a revision has no valid name");
  const needs = facts.needs as BuildNeeds[] | undefined;
  const app = {
    wasm: file.slice(0, wasmBytes),
    arenaBytes,
    names: facts.names,
    lines: facts.lines,
    baseMinorMin: facts.baseMinorMin,
    manifest: {
      ...parseManifest({ ...facts.manifest, onCrashLoop }, "The release"),
      ...(revision && { revision }),
    },
    ...(needs?.[0] && { needs: needs[0] }),
  };
  if (
    arenaBytes >>> 0 !== arenaBytes ||
    arenaBytes > ARENA_BYTES_MAX ||
    boards.length > BOARDS_MAX ||
    !WebAssembly.validate(app.wasm)
  )
    throw invalid("its sizes are out of range");
  const parts = new Map(
    boards.map((board) => {
      const envelope = section(`manifest.${board}`);
      const manifest = openManifest(envelope, (signed) => isSignedBy(key, signed));
      if (manifest.board !== board || manifest.revision !== revision)
        throw invalid("a manifest is for a different board");
      return [board, { envelope, manifest, carried: section(`carried.${board}`) }];
    }),
  );
  const [terms, ...others] = [...parts.values()].map(({ manifest }) => ({
    sequence: manifest.sequence,
    nextKey: hexOf(manifest.nextKey),
    isFinal: manifest.isFinal !== 0,
  }));
  if (terms === undefined || others.some((other) => JSON.stringify(other) !== JSON.stringify(terms)))
    throw invalid("its manifests do not agree");
  const { name, version, capabilities } = app.manifest;
  return {
    name,
    version,
    capabilities,
    ...terms,
    ...(needs && { needs }),
    boards,
    key,
    app,
    parts,
    ...(facts.factory && { factory: { board: String(facts.factory), bytes: section("factory") } }),
  };
}

function invalid(problem: string, cause?: unknown): TardigradeError {
  return new TardigradeError(
    "RELEASE_INVALID",
    `That file is not a valid release: ${problem}. \`tardi release\` makes one.`,
    { cause },
  );
}
