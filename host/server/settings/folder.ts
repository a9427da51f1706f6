/** Compares a site's tardigrade.yaml with its gateway, and applies it. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { BridgeClient, type BridgeOptions } from "../../client/bridge-client.ts";
import { withSavedLogin } from "../../client/saved-login.ts";
import type { ConfigFile } from "../../config/config-file.ts";
import { itemsOf, keyOfItem } from "../../config/items.ts";
import { type Difference, withFileEdits } from "../../config/merge.ts";
import { valueAt } from "../../config/overrides.ts";
import { type Author, effective, latest, refused, withVersion } from "../../config/versions.ts";
import { changeVersions, readVersions } from "../../config/versions-file.ts";
import { isSame } from "../../core/three-way.ts";
import { type Field, noteOf, storedNote } from "../../gateway/services/declared/items.ts";
import { declaredForm } from "../../model/dashboards/layout.ts";
import type { Layout } from "../../model/dashboards/schemas.ts";
import { gatewayOfFolder } from "../data/folder-gateway.ts";
import type { Edited } from "./edit.ts";
import { changesOf, differencesIn, ownWith } from "./file-edits.ts";
import { isLive } from "./live.ts";

export type Bridge = Pick<BridgeClient, "request">;

export interface FolderDifference extends Difference {
  /** The gateway's side is in its record of a device or dashboard, and not in its settings. */
  readonly record?: { readonly id: string; readonly field: Field | undefined };
}

/** Does `work` with the folder's gateway. Rejects if it does not run, or cannot be reached. */
export async function withGateway<T>(
  { source, data }: ConfigFile,
  login: Partial<BridgeOptions>,
  work: (bridge: Bridge) => Promise<T>,
): Promise<T> {
  if (!existsSync(join(data, "lock"))) throw new Error("The gateway is not running.");
  const bridge = await BridgeClient.open({
    ...withSavedLogin(gatewayOfFolder({ config: source, data })),
    ...login,
  });
  try {
    return await work(bridge);
  } finally {
    await bridge.close();
  }
}

/** Returns how the gateway's devices and dashboards differ from the file. */
export async function recordDifferences(file: ConfigFile, bridge: Bridge): Promise<FolderDifference[]> {
  const items = itemsOf(file.given());
  const settings = new Map(differencesIn(file).map(({ key, changed }) => [key, changed]));
  const { differences } = await bridge.request("differences");
  return differences.flatMap(({ key, id, field, gateway, ...loaded }) => {
    const place = { path: [field ? "devices" : "dashboards"], name: id };
    const entry = items.get(keyOfItem(place))?.value;
    const value = field
      ? storedNote(valueAt(entry, [field]) as string | undefined)
      : entry && declaredForm(entry as Layout);
    if (isSame(value, gateway)) return [];
    // The gateway has compared with the settings that it has loaded, and the file may have been edited since.
    const isEdited =
      !isSame(value, loaded.file) && (settings.get(keyOfItem(place)) ?? "gateway") !== "gateway";
    const changed = isEdited ? "both" : loaded.changed;
    return { ...place, key, changed, file: value, gateway, record: { id, field } };
  });
}

/** Gives a device or dashboard the file's side. */
export async function overwriteRecord({ record, file }: FolderDifference, bridge: Bridge): Promise<unknown> {
  if (record === undefined) return undefined;
  const { id, field } = record;
  if (field) return bridge.request("device/note", { device: id, ...noteOf(field, file) });
  if (file === undefined) return bridge.request("dashboard/remove", { id });
  const version = (await bridge.request("dashboards")).dashboards.find((one) => one.id === id)?.version ?? 0;
  return bridge.request("dashboard/save", { ...(file as Layout), version });
}

/** Returns the settings as they will be with the file's side of these differences. Throws CONFIG_INVALID. */
export function checkedWith(file: ConfigFile, taken: readonly Difference[]) {
  const overrides = withFileEdits(file.given(), effective(latest(readVersions(file.data))), taken);
  try {
    return file.load(overrides).config;
  } catch (error) {
    // The file alone gives the lines of its mistakes.
    file.load({});
    throw error;
  }
}

/** Makes the version with which the gateway reads the file again. Throws CONFIG_INVALID. */
export async function applyFile(
  file: ConfigFile,
  isTaken: (difference: Difference) => boolean,
  author: Author,
): Promise<Edited> {
  let isMade = false;
  const after = await changeVersions(file.data, (all) => {
    const before = latest(all);
    const taken = differencesIn(file, all).filter(isTaken);
    const overrides = ownWith(file.given(), before, taken);
    isMade = taken.length > 0 || !isSame(overrides, before.overrides) || refused(all) !== undefined;
    if (!isMade) return all;
    const layers = { overrides, ...(before.site && { site: before.site }) };
    file.load(effective(layers));
    return withVersion(all, { ...author, ...layers, changes: changesOf(taken), readsFile: true });
  });
  const version = isMade ? after.versions.at(-1) : undefined;
  return { version, isLive: version !== undefined && isLive(version.changes) };
}
