/**
 * Compares tardigrade.yaml with the gateway's settings, and merges the file's edits into the overrides.
 *
 * The baseline has each item as it was when both sides last agreed on it, so it shows which side has changed.
 * It only ever records an agreement that has been seen. So a merge that a crash or a rollback has undone is
 * simply found again.
 */
import { createHash } from "node:crypto";
import { changedSide, isSame, type Side, sortedJson } from "../core/three-way.ts";
import { type Item, itemsOf, maskedItem, nameOfEntry, type Place, withItems } from "./items.ts";
import { type Overrides, overridden, pathOfKey, valueAt, withoutKeys } from "./overrides.ts";
import { ConfigSchema } from "./schema.ts";
import { withTypedForms } from "./typed-forms.ts";

/** By the items' keys. The values are masked, so the digests are compared. */
export type Baseline = Readonly<Record<string, Item & { readonly digest: string }>>;

export interface Sides {
  /** What the file says. */
  readonly given: unknown;
  readonly overrides: Overrides;
  readonly baseline: Baseline | undefined;
}

export interface Difference extends Place {
  readonly key: string;
  readonly changed: Side;
  /** These two may hold secrets. Each is undefined where the item is absent. */
  readonly file: unknown;
  readonly gateway: unknown;
}

export function differencesOf(sides: Sides): readonly Difference[] {
  const { baseline = firstBaseline(sides), overrides } = sides;
  const inFile = itemsOf(sides.given);
  const said = itemsOf(saidBy(sides));
  return [...new Map([...inFile, ...said, ...Object.entries(baseline)])].flatMap(([key, { path, name }]) => {
    const agreed = baseline[key];
    const file = inFile.get(key);
    // Without an override, the gateway has what it last read in the file.
    const isSet = isOverridden({ path }, overrides);
    const running = isSet ? digestOf(said.get(key)) : agreed?.digest;
    const changed = changedSide(agreed?.digest, digestOf(file), running);
    const gateway = (isSet ? said.get(key) : agreed)?.value;
    return changed === undefined ? [] : { key, path, name, changed, file: file?.value, gateway };
  });
}

/** Returns the baseline with the items on which both sides agree, as far as the gateway has read them. */
export function withAgreements(sides: Sides, isRead: (place: Place) => boolean): Baseline {
  const { baseline = firstBaseline(sides) } = sides;
  const inFile = itemsOf(sides.given);
  const said = itemsOf(saidBy(sides));
  const agreed = [...new Map([...Object.entries(baseline), ...inFile])]
    .filter(([, place]) => isRead(place) || isOverridden(place, sides.overrides))
    .map(([key]) => key)
    .filter((key) => isSame(inFile.get(key)?.value, said.get(key)?.value));
  return withFileItems(baseline, sides.given, agreed);
}

/** Returns the baseline with these items as the file has them. */
export function withFileItems(baseline: Baseline, given: unknown, keys: readonly string[]): Baseline {
  const inFile = itemsOf(given);
  const result = { ...baseline };
  for (const key of keys) {
    const item = inFile.get(key);
    if (item === undefined) delete result[key];
    else result[key] = { ...item, value: maskedItem(item), digest: digestOf(item) ?? "" };
  }
  return result;
}

/**
 * Versions up to 0.4.0 kept no baseline. An entry that their overrides hide may have been deleted in the
 * dashboard, or added to the file later. It becomes a conflict, so it stays hidden and a person is asked.
 */
function firstBaseline(sides: Sides): Baseline {
  const inFile = itemsOf(sides.given);
  const said = itemsOf(saidBy(sides));
  const all = Object.entries(withFileItems({}, sides.given, [...inFile.keys()]));
  return Object.fromEntries(
    all.map(([key, item]) => {
      const isHidden = item.name !== undefined && item.digest !== digestOf(said.get(key));
      return [key, isHidden ? { ...item, digest: "unknown" } : item];
    }),
  );
}

/** Returns the overrides with the file's side of these differences. They keep the same keys. */
export function withFileEdits(given: unknown, overrides: Overrides, taken: readonly Difference[]): Overrides {
  const items = taken.map((one) => ({ ...one, value: one.file }));
  const merged = withItems(saidBy({ given, overrides }), items);
  return Object.fromEntries(
    Object.entries(overrides).map(([key, value]) => {
      const path = pathOfKey(key);
      const isTouched = taken.some((one) => isOverridden(one, { [key]: value }));
      return [key, isTouched ? inOrderOf(valueAt(given, path), valueAt(merged, path) ?? null) : value];
    }),
  );
}

/** Drops the overrides that say only what `below` says. */
export function withoutRedundant(below: unknown, overrides: Overrides): Overrides {
  const itemsWith = (some: Overrides) =>
    Object.fromEntries(itemsOf(saidBy({ given: below, overrides: some })));
  const wanted = itemsWith(overrides);
  return Object.keys(overrides).reduce((kept, key) => {
    const fewer = withoutKeys(kept, [key]);
    return isSame(itemsWith(fewer), wanted) ? fewer : kept;
  }, overrides);
}

export function isOverridden({ path }: Place, overrides: Overrides): boolean {
  return Object.keys(overrides).some((key) =>
    pathOfKey(key).every((part, at) => at >= path.length || part === path[at]),
  );
}

/** The file's entries come first, in the file's order. */
function inOrderOf(inFile: unknown, list: unknown): unknown {
  if (!Array.isArray(inFile) || !Array.isArray(list)) return list;
  const ranks = new Map(inFile.map((entry, at) => [nameOfEntry(entry), at]));
  const rankOf = (entry: unknown): number => ranks.get(nameOfEntry(entry)) ?? inFile.length;
  return list.toSorted((a, b) => rankOf(a) - rankOf(b));
}

function saidBy({ given, overrides }: Omit<Sides, "baseline">): unknown {
  return withTypedForms(ConfigSchema, overridden(given, overrides));
}

function digestOf(item: Item | undefined): string | undefined {
  return item && createHash("sha256").update(sortedJson(item.value)).digest("hex").slice(0, 16);
}
