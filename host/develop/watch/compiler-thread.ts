/** The thread in which `tardi test --watch` builds apps. */
import { dirname, resolve } from "node:path";
import { LastBuild } from "../../../boards/toolchain/front-end/incremental/last-build.ts";
import {
  buildHere,
  encodeResponse,
  isDraft,
  type TestBuild,
} from "../../simulation/tools/firmware/test-builds.ts";
import { serveJobs } from "./job-thread.ts";
import { stampOf } from "./project-files.ts";

export interface CompilerJob {
  readonly build: TestBuild;
  /** The app was built before from other sources, so it will probably change again. */
  readonly isEdited: boolean;
  readonly isWhole: boolean;
}

/** A file that the build is about to read. */
export type Input = readonly [path: string, stamp: string];

export interface CompilerResult {
  readonly response: Uint8Array;
  readonly isIncremental: boolean;
}

/** Each takes about 100 MB. A further app takes the place of the one that was built longest ago. */
const KEPT_APPS_MAX = 3;
const kept = new Map<string, LastBuild>();

serveJobs<CompilerJob, Input, CompilerResult>(async ({ build, isEdited, isWhole }, report) => {
  const path = resolve(build.path);
  const seen = new Set<string>();
  const beforeRead = (file: string): void => {
    if (!seen.has(file)) report([resolve(file), stampOf(file)]);
    seen.add(file);
  };
  beforeRead(path);
  beforeRead(resolve(dirname(path), "app.json"));
  // The first app warms the compiler. The others can come from the compile cache until somebody edits them.
  const lastBuild =
    isDraft(build) && (isEdited || kept.size === 0 || kept.has(path)) ? lastBuildOf(path) : undefined;
  if (isWhole) lastBuild?.close();
  const run = () => buildHere(build, { beforeRead, lastBuild });
  const app = await (lastBuild?.run(run) ?? run());
  // An app with recursion is built again after its draft.
  const isIncremental = lastBuild?.reused.types === true && !app.isRecursive;
  return { response: encodeResponse({ app }), isIncremental };
});

function lastBuildOf(path: string): LastBuild {
  const lastBuild = kept.get(path) ?? new LastBuild();
  kept.delete(path);
  kept.set(path, lastBuild);
  for (const [other, unused] of [...kept].slice(0, -KEPT_APPS_MAX)) {
    unused.close();
    kept.delete(other);
  }
  return lastBuild;
}
