/** New versions of the settings that all nodes of a site have, checked on the node where they are made. */
import { isDeepStrictEqual } from "node:util";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Coordination } from "../../../cluster/coordination/coordination.ts";
import type { ConfigFile } from "../../../config/config-file.ts";
import { itemsOf } from "../../../config/items.ts";
import { requireKey } from "../../../config/load.ts";
import { type Difference, isOverridden, withFileEdits } from "../../../config/merge.ts";
import {
  leavesOf,
  type Overrides,
  overridden,
  pathOfKey,
  valueAt,
  withChanges,
  withoutKeys,
} from "../../../config/overrides.ts";
import { type Author, effective, latest } from "../../../config/versions.ts";
import { readVersions } from "../../../config/versions-file.ts";
import type { Edit } from "../../settings/edit.ts";
import { changesOf } from "../../settings/file-edits.ts";
import type { Review } from "../../settings/review/review.ts";
import { addSiteVersion, changedOverrides } from "./follow.ts";
import { isShared, requireShared, type SiteVersion, type SiteVersions, siteInForce } from "./versions.ts";

/** Undefined when everything was so already. Throws CONFIG_INVALID, AUTH_REQUIRED, REQUEST_INVALID. */
export async function editSite(
  file: ConfigFile,
  coordination: Coordination,
  { set = {}, unset = [] }: Edit,
  author: Author,
  review?: Review,
): Promise<SiteVersion | undefined> {
  for (const [key, value] of Object.entries(set)) requireShared(key, value);
  for (const key of unset) requireKey(pathOfKey(key));
  return add(file, coordination, author, review, (site) => {
    const before = siteInForce(site)?.overrides ?? {};
    return { overrides: withChanges(withoutKeys(before, unset), keyByKey(set), file.given()) };
  });
}

/** Gives all nodes the file's side of these differences, and the file's lists that they do not share yet. */
export function applyToSite(
  file: ConfigFile,
  coordination: Coordination,
  taken: readonly Difference[],
  author: Author,
): Promise<SiteVersion | undefined> {
  const given = file.given();
  // An entry that was deleted on this node, before it became a site, must not come back on the others.
  const merged = overridden(given, withFileEdits(given, latest(readVersions(file.data)).overrides, taken));
  const shared = taken.filter(({ path }) => isShared(path));
  // Each node may have a proxy of its own, and its own way to get the receivers' secrets.
  const entries = [...itemsOf(given).values()].filter(
    ({ path, name }) => name !== undefined && path[0] !== "proxy" && path[1] !== "receivers",
  );
  const edit = (site: SiteVersions) => {
    const overrides = { ...withFileEdits(given, siteInForce(site)?.overrides ?? {}, shared) };
    for (const { path } of [...shared, ...entries]) {
      if (isOverridden({ path }, overrides)) continue;
      overrides[path.join(".")] = valueAt(merged, path) ?? null;
    }
    return { overrides: withoutEmptied(overrides, given), changes: changesOf(shared) };
  };
  return add(file, coordination, author, undefined, edit);
}

/** A section that the file has dropped goes as a whole, because an empty one would switch its feature on. */
function withoutEmptied(overrides: Overrides, given: unknown): Overrides {
  const emptied = [...itemsOf(overridden(given, overrides)).values()]
    .filter(({ path, value }) => isDeepStrictEqual(value, {}) && valueAt(given, path) === undefined)
    .filter(({ path }) => isShared(path) && !(path.join(".") in overrides))
    .map(({ path }) => [path.join("."), null]);
  if (emptied.length === 0) return overrides;
  return withoutEmptied(withChanges(overrides, Object.fromEntries(emptied), given), given);
}

/** A section would take the place of the node's own keys in it. */
function keyByKey(set: Overrides): Overrides {
  return Object.fromEntries(
    Object.entries(set).flatMap(([key, value]) => [...leavesOf(value, pathOfKey(key))]),
  );
}

/** To that version, or to the one before. Throws NOT_FOUND as well. */
export async function rollBackSite(
  file: ConfigFile,
  coordination: Coordination,
  number: number | undefined,
  author: Author,
  review?: Review,
): Promise<SiteVersion | undefined> {
  return add(file, coordination, author, review, (site) => {
    const target = number === undefined ? former(site) : versionOf(site, number);
    return { overrides: target?.overrides ?? {}, backTo: target?.number ?? 0 };
  });
}

function add(
  file: ConfigFile,
  coordination: Coordination,
  author: Author,
  review: Review | undefined,
  edit: (
    site: SiteVersions,
  ) => Pick<SiteVersion, "overrides" | "backTo"> & Partial<Pick<SiteVersion, "changes">>,
): Promise<SiteVersion | undefined> {
  return addSiteVersion(coordination, async (site) => {
    const made = edit(site);
    const before: Overrides = siteInForce(site)?.overrides ?? {};
    // Who answers a refusal with what is in force has seen it.
    if (isDeepStrictEqual(made.overrides, before) && !wasRefused(site)) return undefined;
    const own = latest(readVersions(file.data)).overrides;
    const { filled } = file.load(
      effective({ overrides: own, site: { number: 0, overrides: made.overrides } }),
    );
    await review?.(filled);
    return { ...author, changes: changedOverrides(before, made.overrides), ...made };
  });
}

/** What a rollback brought back counts as itself, so that the next one goes further. */
function former(site: SiteVersions): SiteVersion | undefined {
  let now = siteInForce(site);
  if (wasRefused(site)) return now;
  while (now?.backTo !== undefined) now = versionOf(site, now.backTo);
  return site.versions.findLast(
    ({ number, refused }) => refused === undefined && number < (now?.number ?? 0),
  );
}

function wasRefused({ versions }: SiteVersions): boolean {
  return versions.at(-1)?.refused !== undefined;
}

function versionOf({ versions }: SiteVersions, number: number): SiteVersion | undefined {
  const found = versions.find((one) => one.number === number);
  if (found !== undefined || number === 0) return found;
  throw new TardigradeError("NOT_FOUND", `Version ${number} of the site's settings is no longer kept.`);
}
