/** Edits one entry of a list in the settings. In a site, the list is changed for all nodes. */

import { isDeepStrictEqual } from "node:util";
import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import type { AlertEdit, Changed, ListService } from "../../api/admin/schemas.ts";
import { type ConfigFile, type ConfigPlace, openConfig } from "../../config/config-file.ts";
import { overridden, pathOfKey, valueAt } from "../../config/overrides.ts";
import { ConfigSchema } from "../../config/schema.ts";
import { masked, movedSecrets, unmasked } from "../../config/secrets.ts";
import { withTypedForms } from "../../config/typed-forms.ts";
import { type Author, effective, latest } from "../../config/versions.ts";
import { readVersions } from "../../config/versions-file.ts";
import { Alerts } from "../../gateway/alerts/config.ts";
import { FollowerList, InterlockList } from "../../gateway/control/automations/conditions/config.ts";
import { AutomationList, ComputedList } from "../../gateway/control/automations/config.ts";
import { VariableList } from "../../gateway/control/automations/variables/config.ts";
import { systemClock } from "../../io/clock.ts";
import type { Path } from "../../io/yaml/path.ts";
import { awaitTrial } from "../settings/await-trial.ts";
import { type Edit, editSettings } from "../settings/edit.ts";
import { isLive } from "../settings/live.ts";
import { type Review, type ReviewedGateway, reviewOf } from "../settings/review/review.ts";
import { ruleWarnings } from "../settings/rule-warnings.ts";

type Entry = Readonly<Record<string, unknown>>;

const SCHEMAS = {
  ...Alerts.properties,
  computed: ComputedList,
  variables: VariableList,
  automations: AutomationList,
  outputs: FollowerList,
  interlocks: InterlockList,
};

export function listService(place: ConfigPlace, isSite: boolean, gateway: ReviewedGateway): ListService {
  // Each change reads the list that the one before it has written.
  let turn: Promise<unknown> = Promise.resolve();
  const change = <Item>(
    key: string,
    who: string,
    edit: (list: readonly Item[]) => readonly Item[],
    isConfirmed?: boolean,
  ): Promise<Changed> => {
    const changed = turn.then(async () => {
      const file = openConfig(place);
      const author: Author = { who, via: "http", timeMs: systemClock().wallMs() };
      const list = edit(listAt(file, key));
      const review = reviewOf(file, gateway, { isConfirmed });
      if (isSite) return setForSite(file, key, list, author, review);
      await editHere(file, { set: { [key]: list } }, author, review);
      return { unconfirmed: [] };
    });
    turn = changed.catch(handledElsewhere);
    return changed;
  };
  const shown = (list: AlertEdit["list"]) => ({
    schema: { ...SCHEMAS[list].items },
    entries: listAt<Entry>(openConfig(place), keyOf(list)).map((entry) => maskedEntry(list, entry)),
  });
  return {
    alertLists: () => ({
      rules: shown("rules"),
      receivers: shown("receivers"),
      maintenance: shown("maintenance"),
      computed: shown("computed"),
      variables: shown("variables"),
      automations: shown("automations"),
      outputs: shown("outputs"),
      interlocks: shown("interlocks"),
    }),
    editAlerts: async (edit, who) => {
      const key = keyOf(edit.list);
      const changed = await change<Entry>(key, who, (list) => edited(list, edit), edit.isConfirmed);
      const file = openConfig(place);
      const at = listAt<Entry>(file, key).findIndex(({ name }) => name === edit.entry?.name);
      const warnings = await ruleWarnings(file, at < 0 ? [] : [`${key}[${at}]`], gateway.devices);
      return { ...changed, ...(warnings.length > 0 && { warnings: [...warnings] }) };
    },
    addFamily: (family, who) => change("plain.families", who, (list) => [...new Set([...list, family])]),
    addSensor: (sensor, who) =>
      change<typeof sensor>("plain.sensors", who, (list) => [
        ...list.filter(({ device, metric }) => device !== sensor.device || metric !== sensor.metric),
        sensor,
      ]),
  };
}

function keyOf(list: AlertEdit["list"]): string {
  return list in Alerts.properties ? `alerts.${list}` : list;
}

/** Returns the list as users have written it, without defaults. */
function listAt<Item>(file: ConfigFile, key: string): readonly Item[] {
  const overrides = effective(latest(readVersions(file.data)));
  const written = withTypedForms(ConfigSchema, overridden(file.load(overrides).given, overrides));
  return (valueAt(written, pathOfKey(key)) ?? []) as Item[];
}

function maskedEntry(list: AlertEdit["list"], entry: Entry): Entry {
  return (masked(keyOf(list), [entry]) as [Entry])[0];
}

function edited(
  entries: readonly Entry[],
  { list, replaces, before: read, entry }: AlertEdit,
): readonly Entry[] {
  if (replaces === undefined) {
    if (entry !== undefined) return [...entries, entry];
    throw requestError("Give entry, replaces or both.");
  }
  const at = entries.findIndex(({ name }) => name === replaces);
  const before = entries[at];
  if (before === undefined)
    throw new TardigradeError(
      "NOT_FOUND",
      `"${replaces}" is not in ${keyOf(list)}. Somebody may have removed it.`,
    );
  // The comparison is of what JSON carries.
  if (read && !isDeepStrictEqual(read, JSON.parse(JSON.stringify(maskedEntry(list, before)))))
    throw requestError(
      `Somebody else has just changed "${replaces}". Look at it again, and repeat your change.`,
    );
  if (entry === undefined) return entries.toSpliced(at, 1);
  const path = [...pathOfKey(keyOf(list)), at];
  const field = (inside: Path): string => `body/${inside[path.length]}`;
  const [moved] = movedSecrets(path, entry, before);
  if (moved !== undefined)
    throw requestError(`${field(moved)}: the address names another server, so enter this again`);
  return entries.with(at, unmasked(path, entry, before, field) as Entry);
}

/** A change that restarts the gateway cannot be awaited, because the restart ends the request. */
async function editHere(file: ConfigFile, edit: Edit, author: Author, review?: Review): Promise<void> {
  const { version } = await editSettings(file, edit, author, review);
  // The version's changes also list those of a restart that has happened and is still on trial.
  const keys = [...Object.keys(edit.set ?? {}), ...(edit.unset ?? [])];
  if (version === undefined || !isLive(keys.map((key) => ({ key })))) return;
  const { state, reason } = await awaitTrial(file.data, version);
  if (state === "taken back")
    throw new TardigradeError("CONFIG_INVALID", `The change was rolled back. ${reason?.message}`);
}

async function setForSite(
  file: ConfigFile,
  key: string,
  list: unknown,
  author: Author,
  review: Review,
): Promise<Changed> {
  const { changeSite } = await import("../site/settings/change.ts");
  // What was set on this node alone, perhaps before it became a site, hides the site's list. It is also
  // checked in that list's place, so the new list is checked here.
  const before = latest(readVersions(file.data));
  await review(file.load({ ...effective(before), [key]: list }).filled);
  const { version, missing } = await changeSite(file, { set: { [key]: list } }, author);
  if (version?.refused !== undefined)
    throw new TardigradeError(
      "CONFIG_INVALID",
      `The change was rolled back, because the node ${version.refused.box} refused it. Its settings history says why.`,
    );
  const [section = ""] = key.split(".");
  if (section !== key && section in before.overrides) await editHere(file, { set: { [key]: list } }, author);
  else if (key in before.overrides) await editHere(file, { unset: [key] }, author);
  return { unconfirmed: missing };
}
