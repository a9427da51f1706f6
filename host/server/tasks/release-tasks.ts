/** What the threads of release-tools.ts run. */

import { framesOfOverflow, ownFrames } from "../../../boards/toolchain/debug/own-frames.ts";
import { carriedOverview } from "../../../boards/toolchain/inspect/carried-overview.ts";
import { changesBetween } from "../../../boards/toolchain/inspect/changes.ts";
import type { Overview } from "../../../boards/toolchain/inspect/inspect.ts";
import { pictureOf } from "../../../boards/toolchain/inspect/picture.ts";
import type { ReleaseBuild } from "../../../boards/toolchain/release/build.ts";
import { buildFor, type Release, readRelease } from "../../../boards/toolchain/release/file.ts";
import { preparePacked } from "../../../boards/toolchain/release/prepare-packed.ts";
import { programFrames } from "../../../boards/toolchain/release/program-symbols.ts";
import { signedPlaces } from "../../../boards/toolchain/release/signed-image.ts";
import { summarizeRelease } from "../../../boards/toolchain/release/summary.ts";
import type { PreparedUpdate, RunningImage } from "../../../protocols/manifest.ts";
import { isStackOverflow } from "../../../protocols/trap-detail.ts";
import type { CrashFrame } from "../../model/service/crashes.ts";
import type {
  CrashPlace,
  KeptRelease,
  ReleaseInspection,
  ReleaseTools,
} from "../../model/service/rollouts.ts";

/** All rollouts share one value of the store. */
const CHANGES_MAX = 10;
const CHANGE_BYTES_MAX = 100;
const TOO_LARGE = "is too large to compare here; `tardi inspect OLD.wasm NEW.wasm` looks closer";
const NOT_ANALYSED = "is not compared, because a simulation compares only the files of `tardi release`";

interface OfRevision {
  readonly file: Uint8Array;
  readonly revision?: string | undefined;
}

export function read(file: Uint8Array): KeptRelease {
  return summarizeRelease(file);
}

export async function changes(files: Parameters<NonNullable<ReleaseTools["changes"]>>[0]): Promise<string[]> {
  const all = await releaseChanges(readRelease(files.before), readRelease(files.after), files.revision);
  const more = all.length - CHANGES_MAX;
  return [
    ...all.slice(0, CHANGES_MAX).map((change) => Buffer.from(change).toString("utf8", 0, CHANGE_BYTES_MAX)),
    ...(more > 0
      ? [
          `has ${more} more ${more === 1 ? "difference" : "differences"}; run \`tardi inspect\` on both files to see all`,
        ]
      : []),
  ];
}

/** Works like changes(), but analyses nothing, because that can take a minute of a simulation's test. */
export async function carriedChanges(files: Parameters<typeof changes>[0]): Promise<string[]> {
  const builds = [files.before, files.after].flatMap((file) => readRelease(file).builds);
  return builds.every(({ analysis }) => analysis !== undefined) ? changes(files) : [NOT_ANALYSED];
}

/** Compares the builds of one revision, or of each. An earlier release without revisions has served them all. */
async function releaseChanges(before: Release, after: Release, only: string | undefined): Promise<string[]> {
  const all: string[] = [];
  for (const build of only === undefined ? after.builds : [buildFor(after, only)]) {
    const { revision } = build.app.manifest;
    const earlier = before.builds.find((one) => [revision, undefined].includes(one.app.manifest.revision));
    if (earlier === undefined) continue;
    const [old, fresh] = [await overviewOf(earlier), await overviewOf(build)];
    const found =
      old.entries.length > 0 && fresh.entries.length > 0 ? changesBetween(old, fresh) : [TOO_LARGE];
    all.push(...found.map((change) => (revision === only ? change : `${change} on revision ${revision}`)));
  }
  return all;
}

/** Only a release that carries no analysis loads the analyser. */
async function overviewOf(build: ReleaseBuild): Promise<Overview> {
  return (
    carriedOverview(build) ??
    (await import("../../../boards/toolchain/inspect/release-analysis.ts")).analyse(build.app)
  );
}

export async function inspect(file: Uint8Array, revision?: string): Promise<ReleaseInspection> {
  const release = readRelease(file);
  const build = revision === undefined ? release : buildFor(release, revision);
  const inspection = await overviewOf(build);
  const choice =
    revision === undefined && release.builds.length > 1
      ? [
          `This is the build for the revision ${build.app.manifest.revision}. \`tardi inspect FILE --revision NAME\` shows another.`,
        ]
      : [];
  const callbacks = inspection.entries.map(({ name, touches, stackBytes, cycles }) => ({
    name,
    touches: touches.map(({ verb, what }) => `${verb} ${what}`),
    ...(stackBytes.most !== null && { stackBytes: stackBytes.most }),
    ...(cycles.most !== null && { cycles: cycles.most }),
  }));
  return {
    picture: pictureOf(inspection),
    callbacks,
    flows: inspection.flows,
    doubts: [...choice, ...inspection.doubts],
  };
}

/** A task has only one argument. */
export function inspectRevision({ file, revision }: OfRevision): Promise<ReleaseInspection> {
  return inspect(file, revision);
}

export function prepare({
  file,
  board,
  ...options
}: OfRevision & {
  readonly board: string;
  readonly running?: RunningImage | undefined;
}): Promise<PreparedUpdate> {
  return preparePacked(file, board, options);
}

export async function crashFrames(
  crashes: OfRevision & {
    readonly board: string;
    readonly imageCrc?: number | undefined;
    readonly buildId?: string | undefined;
    readonly places: readonly CrashPlace[];
  },
): Promise<readonly (readonly CrashFrame[])[]> {
  const release = readRelease(crashes.file);
  if (crashes.buildId !== undefined) {
    const { symbols } = release.builds.find((one) => one.symbols?.buildId === crashes.buildId) ?? {};
    return crashes.places.map(({ detail: pc, callers: [lr = 0], place }) =>
      symbols ? programFrames(symbols, { pc, lr, place }) : [],
    );
  }
  const { app, parts } = buildFor(release, crashes.revision);
  const part = parts.get(crashes.board);
  const isOtherImage = crashes.imageCrc !== undefined && crashes.imageCrc !== part?.manifest.appCrc;
  if (part === undefined || isOtherImage) return crashes.places.map(() => []);
  const { framesOf } = await signedPlaces(app, part);
  return crashes.places.map(({ detail, callers, ...reported }) => {
    const all = framesOf(detail, callers);
    return ownFrames(isStackOverflow(detail) ? framesOfOverflow(all) : all, app.lines, reported);
  });
}
