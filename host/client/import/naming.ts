/** Names the series of a file, and applies the options that choose and rename them. */
import { requestError } from "../../../protocols/error.ts";
import { converted, knownUnitOf } from "../../model/units.ts";
import type { Group, Values } from "./collect.ts";
import { HEADINGS, wordsOf } from "./headings.ts";
import { aliasesOf, type Field, type Layout } from "./layout.ts";
import { type ImportOptions, isSameName, listText } from "./options.ts";

export interface NamedSeries {
  /** What the file calls it. */
  readonly label: string;
  readonly metric: string;
  /** An earlier import may have given the metric one of these names. */
  readonly formerNames: readonly string[];
  readonly unit: string;
  readonly group: Group;
  readonly field: Field;
  /** A summary has four columns. */
  readonly values: readonly Values[];
}

interface Candidate extends NamedSeries {
  /** The part of the label that comes from the rows. */
  readonly prefix: string;
}

/** Returns the series that the options choose. Throws REQUEST_INVALID. */
export function nameSeries(groups: readonly Group[], layout: Layout, options: ImportOptions): NamedSeries[] {
  const used = namingKeys(groups, layout);
  const all = groups.flatMap((group) =>
    layout.fields.map((field) => candidateOf(group, field, used, layout)),
  );
  const chosen = options.column?.flatMap((pair) => choose(all, pair)) ?? all;
  const units = (options.unit ?? []).map((pair) => {
    const at = pair.lastIndexOf("=");
    return {
      series: at < 0 ? all : matching([...all, ...chosen], pair.slice(0, at)),
      unit: pair.slice(at + 1),
    };
  });
  const withUnits = chosen.map((one) => {
    const given = units.findLast(({ series }) => series.some(({ values }) => values === one.values))?.unit;
    return given === undefined ? one : { ...one, unit: knownUnitOf(given) ?? given };
  });
  const sharing = Map.groupBy(withUnits, ({ group, metric }) => `${group.device}/${metric}`);
  return [...sharing.values()].flatMap((some) => {
    const [first, second] = some.filter(({ values }) => values[0]?.count);
    if (first === undefined || second === undefined) return some;
    // Only the unit may differ, as when a meter has changed from Wh to kWh.
    if (
      some.some(({ field, label }) => field !== first.field || label !== first.label) ||
      second.group === first.group
    )
      throw requestError(`Two columns are named "${first.metric}". Rename one, or choose with --column.`);
    const isOne = some.every(
      ({ unit }) => !unit || !first.unit || converted(1, unit, first.unit) !== undefined,
    );
    return isOne
      ? some
      : some.map((one) => ({ ...one, metric: `${one.metric} ${one.unit}`, formerNames: [] }));
  });
}

/** Returns the places of the keys that are needed to tell the groups apart, with the quantity last. */
function namingKeys(groups: readonly Group[], { keys, fields }: Layout): number[] {
  const rankOf = (at: number): number => {
    const { heading, texts } = keys[at] ?? { heading: "", texts: [] };
    if (!HEADINGS.quantity(heading) || [...texts].every(HEADINGS.value)) return 0;
    return /^(metric|entity_id)$/i.test(heading) ? 3 : /^(name|type|_measurement)$/i.test(heading) ? 1 : 2;
  };
  let used = [...keys.keys()].sort((a, b) => rankOf(a) - rankOf(b));
  const main = used.at(-1) ?? -1;
  // A column `value` says nothing, so its name comes from a key even if the file has a single series.
  const isNeeded = (at: number): boolean =>
    at === main && rankOf(at) > 0 && (rankOf(at) === 3 || fields.some(({ name }) => HEADINGS.value(name)));
  const countWith = (some: readonly number[]): number =>
    new Set(groups.map(({ device, names }) => [device, ...some.map((at) => names[at])].join("\0"))).size;
  const count = countWith(used);
  for (const at of used) {
    const others = used.filter((one) => one !== at);
    if (!isNeeded(at) && countWith(others) === count) used = others;
  }
  return used;
}

function candidateOf(group: Group, field: Field, used: readonly number[], layout: Layout): Candidate {
  const index = layout.fields.indexOf(field);
  const values = field.columns.length > 1 ? group.values : group.values.slice(index, index + 1);
  const parts = used.map((at) => partOf(layout.keys[at]?.heading ?? "", group.names[at] ?? ""));
  const whole = parts.filter((part) => part && (layout.isOwn || !HEADINGS.value(part))).join(" ");
  // The name of a series may end with its unit, as in Import (kWh).
  const [, stem = "", inName = ""] = /^(.{1,200}?) ?[([]([^()[\]]{1,32})[)\]]$/.exec(whole) ?? [];
  const hasUnit = !layout.isOwn && !/^[ABC]$/.test(inName) && knownUnitOf(inName) !== undefined;
  const prefix = hasUnit ? stem : whole;
  const label = prefix && HEADINGS.value(field.name) ? prefix : `${prefix} ${field.name}`.trim();
  const unit = values[0]?.unit || field.unit || (hasUnit ? inName : "");
  const formerNames = layout.isOwn || layout.keys.some(({ isVarying }) => isVarying) ? [] : aliasesOf(field);
  return { label, metric: label, formerNames, unit: knownUnitOf(unit) ?? unit, group, values, field, prefix };
}

function partOf(heading: string, text: string): string {
  if (heading === "entity_id") return text.replace(/^[a-z_]+\./, "");
  // InfluxDB 1 writes host=pi,room=cellar.
  if (heading === "tags") return text.replace(/(^|,)[^=,]*=/g, " ").trim();
  return /^\d+$/.test(text) && !isSameName(heading, "metric") ? `${heading} ${text}` : text;
}

function choose(all: readonly Candidate[], pair: string): Candidate[] {
  // A heading may have an equals sign too.
  const at = all.some((one) => isCalled(one, pair)) ? -1 : pair.lastIndexOf("=");
  const found = matching(all, at < 0 ? pair : pair.slice(0, at));
  if (at < 0) return found;
  const metric = pair.slice(at + 1);
  const filled = found.filter(({ values }) => values[0]?.count);
  const renamed = (one: Candidate, name: string): Candidate => ({ ...one, metric: name, formerNames: [] });
  if (new Set(filled.map(({ label }) => label)).size <= 1) return found.map((one) => renamed(one, metric));
  // Several series must not share the metric. It goes to the one that the device is named after, if one is.
  const ownWords = (one: Candidate): string[] =>
    wordsOf(one.label).filter((word) => !filled.every(({ label }) => wordsOf(label).includes(word)));
  const namesakes = filled.filter(
    (one) =>
      ownWords(one).length > 0 && ownWords(one).every((word) => wordsOf(one.group.device).includes(word)),
  );
  return found.map((one) => {
    if (namesakes.length === 1 && one === namesakes[0]) return renamed(one, metric);
    const part = aliasesOf(one.field).some((name) => isSameName(name, pair.slice(0, at)))
      ? one.prefix
      : one.label;
    return renamed(
      one,
      wordsOf(metric).every((word) => wordsOf(part).includes(word)) ? part : `${part} ${metric}`,
    );
  });
}

function matching(all: readonly Candidate[], name: string): Candidate[] {
  const found = all.filter((one) => isCalled(one, name));
  if (found.length > 0) return found;
  throw requestError(
    `The file has no column "${name}" with numbers, and no such series. It has: ${listText(new Set(all.map(({ label }) => label)), 40)}.`,
  );
}

function isCalled({ label, metric, field, group }: Candidate, name: string): boolean {
  return [label, metric, ...aliasesOf(field), ...group.names].some((one) => isSameName(one, name));
}
