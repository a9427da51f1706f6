/**
 * A release: the app's .wasm, still a valid module, with custom sections behind it.
 *
 *   tardigrade.release          JSON: app.json, memory, names, source map, boards, where the app ends
 *   tardigrade.manifest.BOARD   signed for that board (protocols/manifest.ts)
 *   tardigrade.carried.BOARD    what a gateway cannot compile: a chip's base, a virtual board's watched app
 *   tardigrade.signature        public key, and its signature of all bytes before that signature
 *
 * For a large app in TypeScript, or if the file would be too large, the first three are compressed, and
 * their names begin with tardigrade.deflated. Other releases stay readable for gateways before 0.4.0.
 *
 * A signed file begins with "\0asm" and a signed manifest with CBOR's array, so neither passes for the other.
 */

import { deflateRawSync, inflateRawSync } from "node:zlib";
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
import { appMemoryBytes } from "../../definitions/layouts.ts";
import { isStrict, type Manifest, parseManifest } from "../manifest.ts";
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
}

export interface BoardParts {
  readonly envelope: Uint8Array;
  readonly carried: Uint8Array;
}

export interface Release extends ReleaseInfo {
  readonly app: ReleasedApp;
  /** What isStrict() said of its app.json. It is false in releases that 0.3.0 or earlier has signed. */
  readonly isStrict: boolean;
  readonly parts: ReadonlyMap<string, BoardParts & { readonly manifest: UpdateManifest }>;
}

export interface Trust {
  /** Public keys. Without them a release need only be whole, and signed by the key that it names. */
  readonly trusted?: readonly string[];
}

const SIGNATURE_SECTION = "tardigrade.signature";
const SIGNATURE_BYTES = 64;
const TAIL_BYTES = 32 + SIGNATURE_BYTES;
const INFLATED_BYTES_MAX = 4 * RELEASE_BYTES_MAX;
/** The source map of such an app takes most of its release, and a gateway keeps all releases in memory. */
const LARGE_APP_BYTES = 32 * 1024;
const BOARDS_MAX = 16;
const ARENA_BYTES_MAX = appMemoryBytes("large");

export function writeRelease(
  { wasm, manifest, arenaBytes, names, lines, needs }: ReleasedApp,
  parts: ReadonlyMap<string, BoardParts>,
  key: SigningKey,
): Uint8Array<ArrayBuffer> {
  // The keys that say how an app is compiled stay out, because older gateways refuse keys that they do not
  // know.
  const { name, version, capabilities } = manifest;
  const facts = {
    manifest: { name, version, capabilities },
    isStrict: isStrict(manifest),
    arenaBytes,
    names,
    lines,
    needs: needs && [needs],
    wasmBytes: wasm.length,
    boards: [...parts.keys()],
  };
  const sections: readonly (readonly [name: string, content: Uint8Array])[] = [
    ["release", Buffer.from(JSON.stringify(facts))],
    ...[...parts].flatMap(([board, { envelope, carried }]) => [
      [`manifest.${board}`, envelope] as const,
      [`carried.${board}`, carried] as const,
    ]),
  ];
  const joined = (all: typeof sections): Uint8Array<ArrayBuffer> =>
    new Uint8Array(
      Buffer.concat([
        wasm,
        ...all.map(([name, content]) => customSection(`tardigrade.${name}`, content)),
        customSection(SIGNATURE_SECTION, Buffer.concat([keyBytes(key.publicKey)], TAIL_BYTES)),
      ]),
    );
  let file = joined(sections);
  const isLarge = manifest.language === "typescript" && wasm.length > LARGE_APP_BYTES;
  if (isLarge || file.length > RELEASE_BYTES_MAX)
    file = joined(sections.map(([name, content]) => [`deflated.${name}`, deflateRawSync(content)]));
  file.set(key.sign(file.subarray(0, -SIGNATURE_BYTES)), file.length - SIGNATURE_BYTES);
  return file;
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
  const { boards, arenaBytes, wasmBytes } = facts as {
    boards: string[];
    arenaBytes: number;
    wasmBytes: number;
  };
  const app = {
    wasm: file.slice(0, wasmBytes),
    arenaBytes,
    names: facts.names,
    lines: facts.lines,
    manifest: parseManifest(facts.manifest, "The release"),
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
      if (manifest.board !== board) throw invalid("a manifest is for a different board");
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
  const needs = facts.needs && { needs: facts.needs as BuildNeeds[] };
  return { ...app.manifest, ...terms, ...needs, boards, key, app, parts, isStrict: facts.isStrict === true };
}

function invalid(problem: string, cause?: unknown): TardigradeError {
  return new TardigradeError(
    "RELEASE_INVALID",
    `That file is not a valid release: ${problem}. \`tardi release\` makes one.`,
    { cause },
  );
}
