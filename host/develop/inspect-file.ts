/** Inspects an app that is given as source, as WebAssembly or as a release, and saves its diagram. */

import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { boardNamed } from "../../boards/definitions/definition.ts";
import { decode } from "../../boards/toolchain/back-end/decode.ts";
import { appFileOf, buildApp, buildSystem } from "../../boards/toolchain/build.ts";
import { carriedOverview } from "../../boards/toolchain/inspect/carried-overview.ts";
import {
  type Inspectable,
  type Inspection,
  inspect,
  type Overview,
} from "../../boards/toolchain/inspect/inspect.ts";
import { pictureOf } from "../../boards/toolchain/inspect/picture.ts";
import { checkIsApp } from "../../boards/toolchain/inspect/reach.ts";
import { readManifest } from "../../boards/toolchain/manifest.ts";
import { rehearse } from "../../boards/toolchain/rehearsal/rehearse.ts";
import { buildFor, isRelease, readRelease, revisionsIn } from "../../boards/toolchain/release/file.ts";
import { revisionPath } from "../../boards/toolchain/revisions.ts";
import { watchedForm } from "../../boards/toolchain/watched/form.ts";
import { TardigradeError } from "../../protocols/error.ts";

interface ReadOptions {
  /** An app without revisions stands for each, as an earlier version in a comparison does. */
  readonly mayHaveNone?: boolean;
}

export async function inspectFile(
  path: string,
  revision?: string,
  options?: ReadOptions,
): Promise<Inspection> {
  return inspect((await buildIn(path, revision, options)).app);
}

/** Takes the analysis that a release carries, unless that one has run out of steps. */
export async function overviewOfFile(
  path: string,
  revision?: string,
  options?: ReadOptions,
): Promise<Overview> {
  const build = await buildIn(path, revision, options);
  const carried = carriedOverview(build);
  return carried?.isOutline === false ? carried : inspect(build.app);
}

export function checkDiagramFolder(svg: string): void {
  if (!existsSync(dirname(svg)))
    throw new TardigradeError(
      "ARGUMENT",
      `There is no folder ${dirname(svg)} for the diagram: create it first.`,
    );
}

export function writeDiagram(svg: string, inspection: Overview): void {
  writeFileSync(svg, pictureOf(inspection));
}

async function buildIn(
  path: string,
  revision: string | undefined,
  { mayHaveNone = false }: ReadOptions = {},
): Promise<{ readonly app: Inspectable; readonly analysis?: Uint8Array | undefined }> {
  const choose = (hasRevisions: boolean): string | undefined =>
    hasRevisions || !mayHaveNone ? revision : undefined;
  if (path.endsWith(".ts") || statSync(path, { throwIfNoEntry: false })?.isFile() !== true) {
    const chosen = choose(readManifest(appFileOf(path)).revisions !== undefined);
    return { app: await buildApp({ path: revisionPath(path, chosen), board: "pico" }) };
  }
  const wasm = new Uint8Array(readFileSync(path));
  if (!WebAssembly.validate(wasm))
    throw new TardigradeError(
      "ARGUMENT",
      `${path} is not WebAssembly, or is damaged. Name an app.ts, a release, or the app.wasm from \`tardi build --out\`.`,
    );
  if (isRelease(wasm)) {
    const release = readRelease(wasm);
    return buildFor(release, choose(revisionsIn(release).length > 0));
  }
  checkIsApp(decode(wasm));
  const { name = basename(path), version = "", functions: names = [] } = imageBeside(path);
  const { arenaBytes } = await rehearse({
    form: { wasm: watchedForm({ wasm, names }), names },
    board: boardNamed("pico"),
    system: (await buildSystem()).wasm,
    dataEnd: 0,
    shown: path,
  });
  return { app: { wasm, arenaBytes, names, manifest: { name, version } } };
}

/** `tardi build --out` leaves the names in a file of their own. */
function imageBeside(path: string): { name?: string; version?: string; functions?: string[] } {
  const file = join(dirname(path), "image.json");
  if (basename(path) !== "app.wasm" || !existsSync(file)) return {};
  try {
    return { ...JSON.parse(readFileSync(file, "utf8")) };
  } catch (cause) {
    throw new TardigradeError("FILE_UNREADABLE", `${file} is damaged. Build the image again.`, { cause });
  }
}
