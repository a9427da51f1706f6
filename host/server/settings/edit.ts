/** New versions of the settings, checked as tardigrade.yaml is; and where each value comes from. */
import { isDeepStrictEqual } from "node:util";
import { requestError } from "../../../protocols/error.ts";
import type { ConfigFile } from "../../config/config-file.ts";
import type { Place } from "../../config/items.ts";
import { inOrder, requireKey } from "../../config/load.ts";
import { isOverridden, withAgreements } from "../../config/merge.ts";
import {
  leavesOf,
  type Overrides,
  overridden,
  pathOfKey,
  valueAt,
  withChanges,
  withoutKeys,
} from "../../config/overrides.ts";
import { checkedChange, masked } from "../../config/secrets.ts";
import {
  type Author,
  type Change,
  effective,
  former,
  inForce,
  inForceAt,
  latest,
  refused,
  type Settings,
  type Version,
  type Versions,
  versionOf,
  withVersion,
} from "../../config/versions.ts";
import { changeVersions, readVersions } from "../../config/versions-file.ts";
import type { Path } from "../../io/yaml/path.ts";
import { sidesOf } from "./file-edits.ts";
import { isLive } from "./live.ts";
import type { Review } from "./review/review.ts";

export interface Edit {
  readonly set?: Overrides;
  /** Keys that tardigrade.yaml decides again. */
  readonly unset?: readonly string[];
}

export interface Edited {
  /** Undefined when everything was so already. */
  readonly version: Version | undefined;
  /** Whether a gateway takes it up without starting again. */
  readonly isLive: boolean;
}

/** Throws CONFIG_INVALID, AUTH_REQUIRED, REQUEST_INVALID. */
export async function editSettings(
  file: ConfigFile,
  edit: Edit,
  author: Author,
  review?: Review,
): Promise<Edited> {
  const { set = {}, unset = [] } = edit;
  const keys = [...Object.keys(set), ...unset];
  if (keys.length === 0) throw requestError("Give at least one setting to change.");
  for (const key of keys) requireOwn(key, file.source);
  return change(file, author, review, (all) => {
    const before = latest(all).overrides;
    for (const key of unset) requireKey(pathOfKey(key));
    if (unset.length > 0) {
      // An address that goes back to its former value must not take a newer secret along either.
      const below = overridden(
        file.given(),
        effective({ ...latest(all), overrides: withoutKeys(before, unset) }),
      );
      const reverted = unset.map((key) => [key, valueAt(below, pathOfKey(key)) ?? null]);
      const present = overridden(file.given(), effective(latest(all)));
      checkedChange(present, { ...Object.fromEntries(reverted), ...set });
    }
    return { overrides: withChanges(withoutKeys(before, unset), set, file.given()) };
  });
}

/** Call this on values that somebody has typed, before they are set. Throws REQUEST_INVALID. */
export function checkSecrets(file: ConfigFile, set: Overrides): Overrides {
  return checkedChange(overridden(file.given(), effective(latest(readVersions(file.data)))), set);
}

/** To that version, or to the one before. Throws NOT_FOUND, CONFIG_INVALID, AUTH_REQUIRED, REQUEST_INVALID. */
export function rollBack(
  file: ConfigFile,
  number: number | undefined,
  author: Author,
  review?: Review,
): Promise<Edited> {
  return change(file, author, review, (all) => {
    const target = number === undefined ? former(all) : versionOf(all, number);
    if (refused(all) === undefined && isDeepStrictEqual(target.overrides, latest(all).overrides))
      requireNoFileEdit(file, all, target.number);
    return { overrides: target.overrides, backTo: target.number };
  });
}

/** The versions hold only what differs from the file, so a rollback cannot undo an edit of the file. */
function requireNoFileEdit(file: ConfigFile, { versions }: Versions, since: number): void {
  const applied = versions.findLast(
    ({ number, state, readsFile, changes }) =>
      number > since && state === "confirmed" && readsFile && changes.length > 0,
  );
  if (applied === undefined) return;
  throw requestError(
    `Version ${applied.number} came from an edit of ${file.source}, which a rollback does not change. Undo the edit there, ` +
      "and run tardi config apply. To see what it has changed, run tardi config history.",
  );
}

async function change(
  file: ConfigFile,
  author: Author,
  review: Review | undefined,
  edit: (all: Versions) => Pick<Version, "overrides" | "backTo">,
): Promise<Edited> {
  let isMade = false;
  const after = await changeVersions(file.data, async (all) => {
    const made = edit(all);
    const { overrides: before, site } = latest(all);
    const layers = { ...made, ...(site === undefined ? {} : { site }) };
    const filled = file.load(effective(layers)).filled;
    // Who answers a refusal with what runs already has seen it.
    isMade = !isDeepStrictEqual(made.overrides, before) || refused(all) !== undefined;
    if (!isMade) return all;
    await review?.(filled);
    // What was set meanwhile and never ran is part of the change.
    const changes = changesBetween(filledWith(file, effective(inForce(all))), filled);
    // The edit builds on the file as it is now, so the file's earlier edits must not undo it.
    const isBuiltOn = (place: Place): boolean => isOverridden(place, made.overrides);
    const seen = file.isTracked ? { ...all, baseline: withAgreements(sidesOf(file, all), isBuiltOn) } : all;
    return withVersion(seen, { ...author, ...layers, changes });
  });
  const version = isMade ? after.versions.at(-1) : undefined;
  return { version, isLive: version !== undefined && isLive(version.changes) };
}

/** A file that was changed meanwhile may not go with what was set before. */
export function filledWith(file: ConfigFile, overrides: Overrides): unknown {
  try {
    return file.load(overrides).filled;
  } catch {
    return {};
  }
}

export function changesBetween(before: unknown, after: unknown): readonly Change[] {
  const [was, is] = [leavesOf(before), leavesOf(after)];
  return [...new Set([...was.keys(), ...is.keys()])]
    .filter((key) => !isDeepStrictEqual(was.get(key), is.get(key)))
    .map((key) => ({
      key,
      ...(was.has(key) ? { before: masked(key, was.get(key)) } : {}),
      ...(is.has(key) ? { after: masked(key, is.get(key)) } : {}),
    }));
}

function requireOwn(key: string, source: string): void {
  if (pathOfKey(key)[0] !== "data") return;
  throw requestError(
    "The data folder (the key `data`) cannot be changed this way, because the changed settings are stored in that folder. Change it in " +
      `${source === "defaults" ? "tardigrade.yaml" : source}, or use --data.`,
  );
}

export interface Setting {
  readonly key: string;
  /** Secrets are masked. */
  readonly value: unknown;
  readonly from: "default" | "environment" | "file" | "site" | "set";
}

/** Everything that has a value; or that key, and what stands below it. Throws CONFIG_INVALID. */
export function settingsOf(file: ConfigFile, key?: string, atMs?: number): readonly Setting[] {
  const all = readVersions(file.data);
  const settings = atMs === undefined ? latest(all) : inForceAt(all, atMs);
  const overrides = effective(settings);
  const loaded = file.load(overrides);
  const path = key === undefined ? [] : pathOfKey(key);
  requireKey(path);
  const found = valueAt(loaded.filled, path);
  if (found === undefined) return [];
  return [...leavesOf(inOrder(found, path), path)].map(([name, value]) => ({
    key: name,
    value: masked(name, value),
    from:
      name in loaded.chosen
        ? "environment"
        : originOf(pathOfKey(name), overridden(loaded.given, overrides), settings),
  }));
}

function originOf(path: Path, given: unknown, { overrides, site }: Settings): Setting["from"] {
  if (valueAt(given, path) === undefined) return "default";
  const isIn = (layer: Overrides = {}): boolean =>
    Object.keys(layer).some((one) => pathOfKey(one).every((part, at) => part === path[at]));
  if (isIn(overrides)) return "set";
  return isIn(site?.overrides) ? "site" : "file";
}
