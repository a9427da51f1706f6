/** Splits settings into the items that are compared and merged: single values, and entries with a name. */
import { dotted } from "../io/yaml/path.ts";
import { isSection, valueAt } from "./overrides.ts";
import { ConfigSchema } from "./schema.ts";
import { masked } from "./secrets.ts";

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[] | undefined;
  readonly items?: Schema;
  readonly default?: unknown;
}

export interface Place {
  /** The path of the value, or of the entry's list. */
  readonly path: readonly string[];
  readonly name?: string | undefined;
}

export interface Item extends Place {
  readonly value: unknown;
}

/** Returns a key such as `mqtt.port` or `alerts.rules "warm"`. */
export function keyOfItem({ path, name }: Place): string {
  return name === undefined ? dotted(path) : `${dotted(path)} ${JSON.stringify(name)}`;
}

export function nameOfEntry(entry: unknown): unknown {
  return valueAt(entry, ["name"]) ?? valueAt(entry, ["id"]);
}

export function itemsOf(settings: unknown): ReadonlyMap<string, Item> {
  return new Map(split(settings, ConfigSchema as Schema, []).map((item) => [keyOfItem(item), item]));
}

function split(value: unknown, schema: Schema, path: readonly string[]): Item[] {
  const { properties, items } = schema;
  if (value === undefined || value === null) return [];
  if (Array.isArray(value) && items?.required?.some((key) => key === "name" || key === "id"))
    return value.map((entry) => ({ path, name: String(nameOfEntry(entry)), value: entry }));
  if (properties === undefined || !isSection(value)) return [{ path, value }];
  const inside = Object.entries(value).flatMap(([key, one]) =>
    split(one, properties[key] ?? {}, [...path, key]),
  );
  // An empty section such as `homeAssistant: {}` switches a feature on.
  const isSwitch = isEmpty(value) && path.length > 0 && schema.default === undefined;
  return isSwitch ? [{ path, value }] : inside;
}

export function maskedItem({ path, name, value }: Item): unknown {
  return masked(dotted(name === undefined ? path : [...path, 0]), value);
}

/** Returns the settings with the item as given. A value of undefined removes it. */
export function withItem(settings: unknown, item: Item): unknown {
  const { name, value } = item;
  const [key, ...path] = item.path;
  if (key !== undefined) {
    const section = { ...(isSection(settings) && settings) };
    const inside = withItem(section[key], { ...item, path });
    if (inside === undefined || (value === undefined && isEmpty(inside))) delete section[key];
    else section[key] = inside;
    return section;
  }
  if (name === undefined) return value;
  const list: unknown[] = Array.isArray(settings) ? settings : [];
  const at = list.findIndex((entry) => String(nameOfEntry(entry)) === name);
  if (value === undefined) return list.filter((_, index) => index !== at);
  return at < 0 ? [...list, value] : list.with(at, value);
}

/** Removals come first, because an empty section is an item that gives way to the items inside it. */
export function withItems(settings: unknown, items: readonly Item[]): unknown {
  return items
    .toSorted((a, b) => Number(a.value !== undefined) - Number(b.value !== undefined))
    .reduce(withItem, settings);
}

function isEmpty(value: unknown): boolean {
  return isSection(value) && Object.keys(value).length === 0;
}
