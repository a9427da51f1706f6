/** Says in words what a change of a rule, a receiver or another entry of the settings' lists has done. */

/** The body of such a request. One that was refused may hold anything. */
export interface ListEdit {
  readonly list: string;
  readonly replaces?: unknown;
  readonly before?: unknown;
  readonly entry?: unknown;
}

const NOUNS = new Map([
  ["rules", "rule"],
  ["receivers", "receiver"],
  ["maintenance", "maintenance window"],
  ["computed", "computed value"],
  ["variables", "variable"],
  ["automations", "automation"],
  ["outputs", "controlled output"],
  ["interlocks", "interlock"],
]);

export function nounOf(list: string): string {
  return NOUNS.get(list) ?? list;
}

/** Returns a text such as "change the rule warm". */
export function deedOfEdit({ list, replaces, entry }: ListEdit): string {
  const verb = replaces === undefined ? "add" : entry === undefined ? "remove" : "change";
  return `${verb} the ${nounOf(list)} ${textOf(replaces ?? Object(entry).name)}`;
}

/** Returns a text such as "above 30 → 35". If the request did not say what was there before, it lists all fields. */
export function changesOfEdit({ before, entry }: ListEdit): string {
  const [old, next] = [Object(before), Object(entry)];
  const isChange = before !== undefined && entry !== undefined;
  return Object.keys({ ...old, ...next })
    .filter((key) => (isChange ? textOf(old[key]) !== textOf(next[key]) : key !== "name"))
    .map((key) =>
      isChange
        ? `${key} ${textOf(old[key])} → ${textOf(next[key])}`
        : `${key} ${textOf(next[key] ?? old[key])}`,
    )
    .join(", ");
}

/** Returns the devices and tags that the entry names, before or after the change. */
export function targetOfEdit({ before, entry }: ListEdit): string {
  const parts = [before, entry].flatMap((one) => [one, Object(one).triggers, Object(one).steps].flat());
  const names = parts
    .map(Object)
    .flatMap(({ device, tag }) => [
      ...(typeof device === "string" ? [device] : []),
      ...(typeof tag === "string" ? [`tag:${tag}`] : []),
    ]);
  return [...new Set(names)].join(", ");
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : (JSON.stringify(value) ?? "none");
}
