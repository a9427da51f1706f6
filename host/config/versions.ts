/**
 * The versions of a gateway's settings: each holds all that differs from tardigrade.yaml. A new one waits
 * until a gateway tries it, and counts only when it was confirmed:
 *
 *     waiting --> trial --> confirmed
 *        |          `-----> taken back     (it did not come up well, or the process died meanwhile)
 *        `----------------> replaced       (a later one came before any gateway tried it)
 *
 * They override the file, which the gateway never rewrites; merge.ts brings its edits into them. A
 * wrong port or broker cuts off the way by which it would be corrected, so the gateway itself has to go back.
 * The price: a power cut within a trial takes back a version that was right.
 *
 * Version 0 is the file alone. Values in, values out; versions-file.ts keeps them on the disk.
 */
import { TardigradeError } from "../../protocols/error.ts";
import type { ErrorCode } from "../../protocols/table.ts";
import type { Baseline } from "./merge.ts";
import { type Overrides, withoutKeys } from "./overrides.ts";
import { withoutRemovedKeys } from "./removed-keys.ts";
import { masked, maskedOverrides } from "./secrets.ts";

export const VERSIONS_MAX = 100;
/** A trial that was ended in order proves nothing; after so many of them the version is to blame. */
const STARTS_MAX = 3;

export interface Change {
  readonly key: string;
  /** Secrets are masked; absent where nothing was or is. */
  readonly before?: unknown;
  readonly after?: unknown;
}

export interface Author {
  readonly who: string;
  readonly via: "cli" | "http";
  readonly timeMs: number;
}

export interface SiteLayer {
  /** Version of the site's settings. */
  readonly number: number;
  readonly overrides: Overrides;
}

export interface Version extends Author {
  readonly number: number;
  readonly state: "waiting" | "trial" | "confirmed" | "taken back" | "replaced";
  /** This gateway's own. */
  readonly overrides: Overrides;
  /** What all nodes of its site have, below its own. */
  readonly site?: SiteLayer;
  readonly changes: readonly Change[];
  /** Its settings are those of that version. */
  readonly backTo?: number;
  /** It puts the whole file into force, by a restart if necessary. */
  readonly readsFile?: true;
  /** Trials so far. */
  readonly starts?: number;
  /** Health checks that were well before it was tried. */
  readonly wellBefore?: readonly string[];
  /** Why it was taken back. */
  readonly reason?: Reason;
}

/** Fit to be shown: the settings themselves have secrets. */
export function shownVersion({
  overrides: _,
  readsFile: _readsFile,
  starts: _starts,
  wellBefore: _well,
  changes,
  ...rest
}: Version) {
  const site = rest.site && { ...rest.site, overrides: maskedOverrides(rest.site.overrides) };
  return { ...rest, ...(site && { site }), changes: changes.map(shownChange) };
}

/** Earlier versions masked less when they wrote the history. */
export function shownChange(change: Change): Change {
  const { before, after } = change;
  // The key of an entry ends with its name.
  const key = change.key.replace(/ ".*/s, "[0]");
  return {
    ...change,
    ...(before !== undefined && { before: masked(key, before) }),
    ...(after !== undefined && { after: masked(key, after) }),
  };
}

export interface Reason {
  readonly code?: ErrorCode;
  readonly message: string;
}

export interface Versions {
  readonly format: 1;
  /** Oldest first. */
  readonly versions: readonly Version[];
  readonly baseline?: Baseline;
}

export const NO_VERSIONS: Versions = { format: 1, versions: [] };
const FILE_ALONE = { number: 0, overrides: {} } as const;
export type Settings = Pick<Version, "number" | "overrides" | "site">;

/** The site's settings with the gateway's own over them. */
export function effective({ overrides, site }: Omit<Settings, "number">): Overrides {
  const all = Object.entries(overrides).reduce<Overrides>(
    (result, [key, value]) => ({ ...withoutKeys(result, [key]), [key]: value }),
    site?.overrides ?? {},
  );
  return withoutRemovedKeys(all);
}

/** What a gateway runs with, or ran with last. */
export function inForce({ versions }: Versions): Settings {
  return versions.findLast(({ state }) => state === "confirmed") ?? FILE_ALONE;
}

/** On which the next change builds: what waits comes before what is in force. */
export function latest(all: Versions): Settings {
  const last = all.versions.at(-1);
  return last?.state === "waiting" || last?.state === "trial" ? last : inForce(all);
}

/** The version that waits to be tried. */
export function waiting({ versions }: Versions): Version | undefined {
  const last = versions.at(-1);
  return last?.state === "waiting" ? last : undefined;
}

/** The last change, when it was taken back and nobody has made another since. */
export function refused({ versions }: Versions): Version | undefined {
  const last = versions.at(-1);
  return last?.state === "taken back" ? last : undefined;
}

export function withVersion(
  all: Versions,
  made: Author & Pick<Version, "overrides" | "site" | "changes" | "backTo" | "readsFile">,
): Versions {
  const number = (all.versions.at(-1)?.number ?? 0) + 1;
  const before = all.versions.map((one) =>
    one.state === "waiting" ? { ...one, state: "replaced" as const } : one,
  );
  const kept = [...before, { ...made, number, state: "waiting" as const }].slice(-VERSIONS_MAX);
  const current = before.findLast(({ state }) => state === "confirmed");
  const isLost = current !== undefined && !kept.includes(current);
  return { ...all, versions: isLost ? [current, ...kept.slice(1)] : kept };
}

/** Throws NOT_FOUND. */
export function versionOf({ versions }: Versions, number: number): Settings {
  const found = number === 0 ? FILE_ALONE : versions.find((one) => one.number === number);
  if (found !== undefined) return found;
  const [first] = versions;
  const kept =
    first === undefined
      ? "none, because no setting has been changed yet"
      : `${first.number} to ${versions.at(-1)?.number}`;
  throw new TardigradeError(
    "NOT_FOUND",
    `There is no version ${number} of the settings. Available versions: ${kept}.`,
  );
}

/** The one before the latest; what a rollback brought back counts as itself. */
export function former(all: Versions): Settings {
  const origin = (one: Settings): Settings => {
    const { backTo } = one as Partial<Version>;
    return backTo === undefined ? one : origin(versionOf(all, backTo));
  };
  const now = latest(all);
  // What waits, or was taken back, is what somebody wants to be rid of.
  if (now.number !== inForce(all).number || refused(all) !== undefined) return inForce(all);
  const { number } = origin(now);
  const earlier = all.versions.findLast((one) => one.number < number && one.state === "confirmed");
  return earlier ?? FILE_ALONE;
}

/** Marked before it is tried. */
export function onTrial(all: Versions, number: number): Versions {
  return withState(all, number, (one) => ({ ...one, state: "trial", starts: (one.starts ?? 0) + 1 }));
}

export function confirmed(all: Versions, number: number): Versions {
  return withState(all, number, (one) => ({ ...one, state: "confirmed" }));
}

export function takenBack(all: Versions, number: number, reason: Reason): Versions {
  return withState(all, number, (one) => ({ ...one, state: "taken back", reason }));
}

/** The gateway was told to end while it tried the version, which gets another trial at the next start. */
export function interrupted(all: Versions, number: number): Versions {
  return withState(all, number, (one) =>
    (one.starts ?? 0) < STARTS_MAX
      ? { ...one, state: "waiting" }
      : {
          ...one,
          state: "taken back",
          reason: {
            message: `the gateway was stopped during each of its ${STARTS_MAX} attempts to run with this version`,
          },
        },
  );
}

/** What a process that died has left on trial. */
export function withoutOrphans(all: Versions): Versions {
  const reason = { message: "the process ended before the version was confirmed" };
  return all.versions
    .filter(({ state }) => state === "trial")
    .reduce((result, { number }) => takenBack(result, number, reason), all);
}

function withState(all: Versions, number: number, change: (one: Version) => Version): Versions {
  return { ...all, versions: all.versions.map((one) => (one.number === number ? change(one) : one)) };
}

/** Throws NOT_FOUND for a time before the versions that are kept. */
export function inForceAt(all: Versions, timeMs: number): ReturnType<typeof inForce> {
  const found = inForce({ ...all, versions: all.versions.filter((version) => version.timeMs <= timeMs) });
  if (found.number > 0 || (all.versions[0]?.number ?? 1) === 1) return found;
  throw new TardigradeError(
    "NOT_FOUND",
    `Only the last ${VERSIONS_MAX} versions are kept, and all are newer than that; \`tardi audit\` lists older changes.`,
  );
}
