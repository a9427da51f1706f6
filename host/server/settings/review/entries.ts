/** The entries of the settings before a change, and how the change treats the rules among them. */
import { isDeepStrictEqual } from "node:util";
import type { ConfigFile } from "../../../config/config-file.ts";
import { itemsOf } from "../../../config/items.ts";
import type { Config } from "../../../config/load.ts";
import { overridden, valueAt } from "../../../config/overrides.ts";
import { ConfigSchema } from "../../../config/schema.ts";
import { withTypedForms } from "../../../config/typed-forms.ts";
import { effective, latest } from "../../../config/versions.ts";
import { readVersions } from "../../../config/versions-file.ts";
import { outputOf } from "../../../gateway/control/automations/computed/entry.ts";
import { keyOfName } from "../../../gateway/control/expressions/translation.ts";
import type { AutomationSettings, RuleChange } from "../../../model/service/automations.ts";
import { differencesIn } from "../file-edits.ts";
import { readersIn } from "./readers.ts";

export interface Before extends Required<AutomationSettings> {
  readonly receivers: readonly { readonly name: string; readonly type: string }[];
  readonly hasLocation: boolean;
  /** The keys of all entries of lists, such as `interlocks "leak"`. */
  readonly keys: readonly string[];
}

/** Returns what the gateway has. The file may differ from that, if it has been edited since the gateway read it. */
export function entriesBefore(file: ConfigFile): Before {
  const all = readVersions(file.data);
  const items = new Map(itemsOf(overridden(file.given(), effective(latest(all)))));
  for (const { key, gateway: value, file: _, changed: __, ...place } of file.isTracked
    ? differencesIn(file, all)
    : [])
    if (value === undefined) items.delete(key);
    else items.set(key, { ...place, value });
  const entries = [...items].filter(([, { name }]) => name !== undefined);
  const listAt = (key: string): unknown[] =>
    entries.filter(([, { path }]) => path.join(".") === key).map(([, { value }]) => value);
  const typed = <Key extends keyof AutomationSettings>(key: Key) =>
    valueAt(withTypedForms(ConfigSchema, { [key]: listAt(key) }), [key]) as Required<AutomationSettings>[Key];
  return {
    variables: typed("variables"),
    computed: typed("computed"),
    automations: typed("automations"),
    outputs: typed("outputs"),
    interlocks: typed("interlocks"),
    receivers: listAt("alerts.receivers") as Before["receivers"],
    hasLocation: [...items.values()].some(({ path }) => path[0] === "location"),
    keys: entries.map(([key]) => key),
  };
}

export function removedKeys({ keys }: Before, after: Config): readonly string[] {
  const items = itemsOf(after);
  return keys.filter((key) => !items.has(key));
}

export function ruleChangeOf(before: Before, after: Config): RuleChange {
  const { interlocks = [], outputs = [], automations = [] } = after;
  const ended = [
    ...without(before.interlocks, interlocks).map(({ name }) => `interlock ${name}`),
    ...without(before.outputs, outputs).map(({ name }) => `condition ${name}`),
    // A run keeps its steps through an edit, and is cancelled only with its automation.
    ...before.automations
      .filter(({ name }) => !automations.some((one) => one.name === name))
      .map(({ name }) => `automation ${name}`),
  ];
  return {
    ended,
    unsure: readersOfChanged(before, after).filter((by) => !ended.includes(by)),
    interlocks: without(interlocks, before.interlocks),
    outputs: without(outputs, before.outputs),
  };
}

/** Returns the interlocks and conditions that read an edited variable or formula, also through other formulas. */
function readersOfChanged(before: Before, after: Config): readonly string[] {
  const { variables = [], computed = [] } = after;
  const valuesOf = (all: Before["variables"]) => all.map(({ label: _, step: __, ...rest }) => rest);
  const changed = new Set([
    ...without(valuesOf(before.variables), valuesOf(variables)).map(({ name }) => keyOfName(name)),
    ...without(before.computed, computed).map((one) => keyOfName(outputOf(one))),
  ]);
  if (changed.size === 0) return [];
  const readers = readersIn(after);
  const found = new Set<string>();
  for (const key of changed)
    for (const { kind, name } of readers.filter(({ reads }) => reads.some((one) => one.key === key))) {
      const formula = kind === "computed value" ? computed.find((one) => one.name === name) : undefined;
      if (formula !== undefined) changed.add(keyOfName(outputOf(formula)));
      if (kind === "interlock") found.add(`interlock ${name}`);
      if (kind === "output") found.add(`condition ${name}`);
    }
  return [...found];
}

function without<Entry extends { readonly name: string }>(
  all: readonly Entry[],
  others: readonly Entry[],
): Entry[] {
  const byName = new Map(others.map((one) => [one.name, one]));
  return all.filter((one) => !isDeepStrictEqual(one, byName.get(one.name)));
}
