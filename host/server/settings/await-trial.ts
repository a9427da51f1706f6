/**
 * Waits, from another process, until the running gateway has confirmed or rolled back a version of its
 * settings.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Version } from "../../config/versions.ts";
import { readVersions } from "../../config/versions-file.ts";
import type { Progress } from "../../terminal/output.ts";

/** A gateway that runs has begun with a change by then. */
const TAKEN_UP_MS = 3000;
/** And confirmed it, or taken it back. */
const DECIDED_MS = 90_000;
/** The trial of an earlier version of the settings is over by then, unless its gateway was killed. */
const EARLIER_TRIAL_MS = 30_000;
const LOOK_MS = 100;

/** Returns the version as it ended, or as it stands if no gateway decides on it in time. */
export async function awaitTrial(data: string, version: Version, progress?: Progress): Promise<Version> {
  let line: ReturnType<Progress> | undefined;
  const beganMs = performance.now();
  let busyUntilMs = 0;
  for (;;) {
    const { versions } = readVersions(data);
    const found = versions.find(({ number }) => number === version.number) ?? version;
    const passedMs = performance.now() - beganMs;
    // A gateway records its last good settings before it restarts. Meanwhile nobody holds the folder lock.
    const isUnseen = found.state === "waiting" && found.wellBefore === undefined;
    const isNobodyThere = isUnseen && !existsSync(join(data, "lock"));
    // A gateway takes up no version while it is trying an earlier one.
    if (versions.some(({ state }) => state === "trial")) busyUntilMs = Math.min(passedMs, EARLIER_TRIAL_MS);
    const isIgnored = isUnseen && passedMs > busyUntilMs + TAKEN_UP_MS;
    const isOver = isNobodyThere || isIgnored || passedMs > DECIDED_MS;
    if (isOver || (found.state !== "waiting" && found.state !== "trial")) {
      line?.done(found.state === "trial" ? "undecided" : found.state);
      return found;
    }
    if (found.state === "trial") line ??= progress?.(`The gateway is trying version ${version.number}`);
    await wait(LOOK_MS);
  }
}
