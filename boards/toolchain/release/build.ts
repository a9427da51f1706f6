/**
 * One build inside a release file (file.ts). It is the app's .wasm, with these custom sections behind it:
 *
 *   tardigrade.release          JSON: app.json, memory, names, source map, boards, where the app ends
 *   tardigrade.manifest.BOARD   signed for that board (protocols/manifest.ts)
 *   tardigrade.image.BOARD      the bytes whose digest the manifest has
 *   tardigrade.frames.BOARD     the table that names the places of a crash (packed-frames.ts)
 *   tardigrade.analysis         JSON: what the app may touch (inspect/release-analysis.ts). Tests leave it out.
 *   tardigrade.symbols          if asked for, JSON: the functions and lines of the C program (program-symbols.ts)
 *   tardigrade.factory          if asked for: what a blank board with a radio needs besides the update
 *
 * A build of 0.7.0 or before has tardigrade.carried.BOARD in place of the image and the frames (migration/).
 */
import { hexOf } from "../../../protocols/bytes.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { openManifest, type ReleaseInfo, type UpdateManifest } from "../../../protocols/manifest.ts";
import type { BuildNeeds } from "../../../protocols/release-needs.ts";
import { REVISION_NAME } from "../../../protocols/revision.ts";
import { appMemoryBytes } from "../../definitions/layouts.ts";
import { type Manifest, parseManifest } from "../manifest.ts";
import { customSection } from "../wasm/edit.ts";
import type { SourceLines } from "../wasm/source-map.ts";
import { isSignedBy } from "./keys.ts";
import type { ProgramSymbols } from "./program-symbols.ts";

export interface ReleasedApp {
  readonly wasm: Uint8Array<ArrayBuffer>;
  readonly manifest: Manifest;
  readonly arenaBytes: number;
  readonly names: readonly string[];
  readonly lines?: SourceLines;
  readonly needs?: BuildNeeds;
  /** The base must speak this minor version of the protocol. Stored releases of 0.7.0 and before name none. */
  readonly baseMinorMin?: number | undefined;
}

export interface CarriedImage {
  readonly image: Uint8Array;
  /** As packFrames() returns them. */
  readonly frames: Uint8Array;
}

/** What the migration needs besides the app: a chip's base, a compressed firmware or a virtual board's watched app. */
export interface EarlierContent {
  readonly carried: Uint8Array;
}

export interface BoardParts {
  readonly envelope: Uint8Array;
  readonly content: CarriedImage | EarlierContent;
}

export interface SignedParts extends BoardParts {
  readonly manifest: UpdateManifest;
}

/** The start of a blank board's flash: the boot loader and partition table of an ESP32, or all of a Pico W's firmware. */
export interface FactoryPart {
  readonly board: string;
  readonly bytes: Uint8Array;
}

export interface UnsignedBuild {
  readonly app: ReleasedApp;
  readonly factory?: FactoryPart | undefined;
  readonly symbols?: ProgramSymbols | undefined;
  /** The JSON of an `Overview`. */
  readonly analysis?: Uint8Array | undefined;
  readonly parts: ReadonlyMap<string, BoardParts>;
}

export interface ReleaseBuild extends UnsignedBuild {
  readonly parts: ReadonlyMap<string, SignedParts>;
}

/** A build that has not been parsed. */
export interface StoredBuild {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Takes a name without "tardigrade.". */
  readonly section: (name: string) => Uint8Array | undefined;
}

type Section = readonly [name: string, content: Uint8Array];

const BOARDS_MAX = 16;
const ARENA_BYTES_MAX = appMemoryBytes("large");

export function packBuild({ app, parts, factory, analysis, symbols }: UnsignedBuild): Uint8Array {
  const { wasm, manifest, arenaBytes, names, lines, needs, baseMinorMin } = app;
  // The keys that say how an app is compiled stay out, because a gateway does not need them.
  const { name, version, capabilities, revision, onCrashLoop } = manifest;
  const facts = {
    manifest: { name, version, capabilities },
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
  const sections: Section[] = [
    ["release", Buffer.from(JSON.stringify(facts))],
    ...[...parts].flatMap(([board, part]) => sectionsOf(board, part)),
    ...(analysis ? [["analysis", analysis] as const] : []),
    ...(symbols ? [["symbols", Buffer.from(JSON.stringify(symbols))] as const] : []),
    ...(factory ? [["factory", factory.bytes] as const] : []),
  ];
  return Buffer.concat([
    wasm,
    ...sections.map(([name, bytes]) => customSection(`tardigrade.${name}`, bytes)),
  ]);
}

function sectionsOf(board: string, { envelope, content }: BoardParts): Section[] {
  const manifest: Section = [`manifest.${board}`, envelope];
  if ("carried" in content) return [manifest, [`carried.${board}`, content.carried]];
  return [manifest, [`image.${board}`, content.image], [`frames.${board}`, content.frames]];
}

/** Takes a module with a section tardigrade.build for each build. */
export function storedBuildsIn(all: Uint8Array<ArrayBuffer>): StoredBuild[] {
  return WebAssembly.Module.customSections(new WebAssembly.Module(all), "tardigrade.build").map((bytes) => {
    const module = new WebAssembly.Module(bytes);
    return { bytes: new Uint8Array(bytes), section: (name) => sectionIn(module, name) };
  });
}

export function sectionIn(module: WebAssembly.Module, name: string): Uint8Array | undefined {
  const [content] = WebAssembly.Module.customSections(module, `tardigrade.${name}`);
  return content && new Uint8Array(content);
}

/** `key` has signed the file, and must have signed each manifest too. */
export function parseBuild(stored: StoredBuild, key: string): ReleaseInfo & ReleaseBuild {
  const section = (name: string): Uint8Array => {
    const content = stored.section(name);
    if (content === undefined) throw invalidRelease("a section is missing");
    return content;
  };
  const facts = JSON.parse(Buffer.from(section("release")).toString());
  const { boards, arenaBytes, wasmBytes, revision, onCrashLoop } = facts as {
    revision?: string;
    onCrashLoop?: string;
    boards: string[];
    arenaBytes: number;
    wasmBytes: number;
  };
  if (revision !== undefined && !REVISION_NAME.test(revision))
    throw invalidRelease("a revision has no valid name");
  const needs = facts.needs as BuildNeeds[] | undefined;
  const app = {
    wasm: stored.bytes.slice(0, wasmBytes),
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
    throw invalidRelease("its sizes are out of range");
  const parts = new Map(
    boards.map((board): [string, SignedParts] => {
      const envelope = section(`manifest.${board}`);
      const manifest = openManifest(envelope, (signed) => isSignedBy(key, signed));
      if (manifest.board !== board || manifest.revision !== revision)
        throw invalidRelease("a manifest is for a different board");
      const image = stored.section(`image.${board}`);
      const content = image
        ? { image, frames: section(`frames.${board}`) }
        : { carried: section(`carried.${board}`) };
      return [board, { envelope, manifest, content }];
    }),
  );
  const [terms, ...others] = [...parts.values()].map(({ manifest }) => ({
    sequence: manifest.sequence,
    nextKey: hexOf(manifest.nextKey),
    isFinal: manifest.isFinal !== 0,
  }));
  if (terms === undefined || others.some((other) => JSON.stringify(other) !== JSON.stringify(terms)))
    throw invalidRelease("its manifests do not agree");
  const { name, version, capabilities } = app.manifest;
  const symbols = stored.section("symbols");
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
    analysis: stored.section("analysis"),
    ...(symbols && { symbols: JSON.parse(Buffer.from(symbols).toString()) }),
    ...(facts.factory && { factory: { board: String(facts.factory), bytes: section("factory") } }),
  };
}

export function invalidRelease(problem: string, cause?: unknown): TardigradeError {
  return new TardigradeError(
    "RELEASE_INVALID",
    `That file is not a valid release: ${problem}. \`tardi release\` makes one.`,
    { cause },
  );
}
