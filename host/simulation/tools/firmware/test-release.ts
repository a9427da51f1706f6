/** The releases of tests and simulations. They come from a released file, or from an app's source. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { IMAGE_SECTION } from "../../../../boards/simulators/virtual/image.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import { usedCapabilities } from "../../../../boards/toolchain/capabilities.ts";
import { imageCapabilities } from "../../../../boards/toolchain/manifest.ts";
import type { BoardParts } from "../../../../boards/toolchain/release/build.ts";
import {
  buildFor,
  type Release,
  readRelease,
  revisionsIn,
} from "../../../../boards/toolchain/release/file.ts";
import { newKeyPem, signingKey } from "../../../../boards/toolchain/release/keys.ts";
import { makeRelease } from "../../../../boards/toolchain/release/make.ts";
import { customSection } from "../../../../boards/toolchain/wasm/edit.ts";
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import { buildUnderTest } from "./test-builds.ts";

export interface SourceOptions {
  readonly board: BuiltApp["board"];
  readonly isOptimized?: boolean | undefined;
  /** Takes the place of the version in app.json. */
  readonly version?: string | undefined;
  readonly onWarning?: (text: string) => void;
}

export const isReleaseFile = (path: string): boolean => path.endsWith(".wasm");

/** Throws FILE_UNREADABLE, and as readRelease() does. */
export function readReleaseFile(path: string): Release {
  if (!existsSync(path))
    throw new TardigradeError("FILE_UNREADABLE", `There is no file ${path}. \`tardi release\` writes one.`);
  return readRelease(readFileSync(path));
}

/** Makes a release with a build for each entry file, signed by a key that is then forgotten. */
export async function releaseOfSource(paths: readonly string[], options: SourceOptions): Promise<Release> {
  const { board, version, onWarning } = options;
  const isOptimized = options.isOptimized || board !== "virtual";
  const apps: BuiltApp[] = [];
  for (const path of paths) {
    const built = await buildUnderTest({ path, board, isOptimized });
    apps.push({ ...built, manifest: { ...built.manifest, ...(version !== undefined && { version }) } });
  }
  try {
    const file = await makeRelease(apps, { key: signingKey(newKeyPem()), sequence: 1, boards: [board] });
    for (const warning of new Set(apps.flatMap(({ warnings }) => warnings))) onWarning?.(warning);
    return readRelease(file);
  } catch (error) {
    // A draft builds faster, but may be too large for an update.
    if (isOptimized || !isTardigradeError(error) || error.code !== "UPDATE_SIZE") throw error;
    return releaseOfSource(paths, { ...options, isOptimized: true });
  }
}

/** A release without revisions runs on the hardware of any, as it did before the revisions had names. */
export function revisionOf(release: Release, hardware: string | undefined): string | undefined {
  return revisionsIn(release).length > 0 ? hardware : undefined;
}

/** Returns a release's app in the form that simulated boards run. Throws UPDATE_REVISION or UPDATE_BOARD. */
export function builtOfRelease(
  release: Release,
  board: BuiltApp["board"],
  hardware: string | undefined,
): BuiltApp {
  const { app, parts } = buildFor(release, revisionOf(release, hardware));
  if (boardIn(release, board) === undefined)
    throw new TardigradeError(
      "UPDATE_BOARD",
      `${release.name} ${release.version} has no image for the board ${board}, only for ${release.boards.join(", ")}. Test it on one of those, or release it with --board ${[...release.boards, board].join()}.`,
    );
  return {
    ...app,
    board,
    capabilities: imageCapabilities(app.manifest),
    watched: new Uint8Array(watchedIn(parts.get("virtual")) ?? app.wasm),
    used: usedCapabilities(new WebAssembly.Module(app.wasm)),
    needs: app.needs ?? { pins: [], saved: [], checksSavedValues: false },
    warnings: [],
  };
}

/** A virtual board's image is the watched form of the app, with one more section at its end. */
function watchedIn(parts: BoardParts | undefined): Uint8Array | undefined {
  const content = parts?.content;
  if (content === undefined || "carried" in content) return content?.carried;
  const module = new WebAssembly.Module(new Uint8Array(content.image));
  const [facts = new ArrayBuffer(0)] = WebAssembly.Module.customSections(module, IMAGE_SECTION);
  return content.image.subarray(0, -customSection(IMAGE_SECTION, new Uint8Array(facts)).length);
}

/** Returns the name under which a release serves a board, which includes the layout. */
export function boardIn({ boards }: Release, board: string): string | undefined {
  return boards.find((name) => name === board || name === `${board}-large`);
}

/** Returns the path of the app whose wiring a file uses. For a released file, that is the nearest project above it. */
export function wiredAppOf(path: string): string {
  if (!isReleaseFile(path)) return path;
  for (let folder = dirname(resolve(path)); folder !== dirname(folder); folder = dirname(folder))
    if (existsSync(join(folder, "app.json"))) return join(folder, "app.ts");
  return path;
}
