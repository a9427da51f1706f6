/** Brings the edits of tardigrade.yaml into this node's versions, and says which are not in force. */
import type { ConfigFile } from "../../config/config-file.ts";
import { maskedItem, type Place } from "../../config/items.ts";
import {
  type Difference,
  differencesOf,
  isOverridden,
  type Sides,
  withAgreements,
  withFileEdits,
  withoutRedundant,
} from "../../config/merge.ts";
import { type Overrides, overridden } from "../../config/overrides.ts";
import {
  type Change,
  effective,
  latest,
  type Settings,
  type Versions,
  waiting,
  withVersion,
} from "../../config/versions.ts";
import { changeVersions, readVersions } from "../../config/versions-file.ts";
import { isSame } from "../../core/three-way.ts";

export function sidesOf(file: ConfigFile, all: Versions, settings: Settings = latest(all)): Sides {
  return { given: file.given(), overrides: effective(settings), baseline: all.baseline };
}

export function differencesIn(file: ConfigFile, all = readVersions(file.data)): readonly Difference[] {
  return differencesOf(sidesOf(file, all));
}

/** Returns the edits of the file that overrides hide. */
export function hiddenEdits(file: ConfigFile, all: Versions): readonly Difference[] {
  const overrides = effective(latest(all));
  return differencesIn(file, all).filter((one) => one.changed !== "gateway" && isOverridden(one, overrides));
}

/** Masks the secrets. */
export function shownDifference({ key, changed, file, gateway, ...place }: Difference) {
  const shown = (value: unknown): unknown => maskedItem({ ...place, value });
  return { key, changed, file: shown(file), gateway: shown(gateway) };
}

export function changesOf(taken: readonly Difference[]): Change[] {
  return taken.map(shownDifference).map(({ key, file, gateway }) => ({ key, before: gateway, after: file }));
}

/** Returns the node's own overrides with the file's side of these differences. */
export function ownWith(
  given: unknown,
  { overrides, site }: Settings,
  taken: readonly Difference[],
): Overrides {
  return withoutRedundant(overridden(given, site?.overrides ?? {}), withFileEdits(given, overrides, taken));
}

/**
 * Merges the file's edits for a start. Those that the site's settings hide wait for `tardi config apply`,
 * because a node that starts with an old file must not change all nodes. Throws if the result is not valid.
 */
export function mergedForStart(file: ConfigFile, all: Versions, timeMs: number): Versions {
  const settings = latest(all);
  const taken = hiddenEdits(file, all).filter(
    (one) => one.changed === "file" && isOverridden(one, settings.overrides),
  );
  if (taken.length === 0) return all;
  const { site } = settings;
  const layers = { overrides: ownWith(file.given(), settings, taken), ...(site && { site }) };
  file.load(effective(layers));
  const next = waiting(all);
  const changes = [...(next?.changes ?? []), ...changesOf(taken)];
  // Somebody awaits the version that waits, so it keeps its number.
  if (next !== undefined) return { ...all, versions: all.versions.with(-1, { ...next, ...layers, changes }) };
  return withVersion(all, { who: file.source, via: "cli", timeMs, ...layers, changes });
}

/** Records on which items the file and these settings agree. It writes only if that has changed. */
export async function recordAgreements(
  file: ConfigFile,
  isRead: (place: Place) => boolean,
  settingsOf: (all: Versions) => Settings = latest,
): Promise<void> {
  if (!file.isTracked) return;
  const baselineOf = (all: Versions) => withAgreements(sidesOf(file, all, settingsOf(all)), isRead);
  const found = readVersions(file.data);
  if (isSame(baselineOf(found), found.baseline)) return;
  await changeVersions(file.data, (all) => ({ ...all, baseline: baselineOf(all) }));
}
