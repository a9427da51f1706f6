/**
 * What `tardi config set` changes: values by their dotted key, which stand over what tardigrade.yaml says.
 * null takes out what the file has, so that the default counts.
 */
import { requestError } from "../../protocols/error.ts";
import { dotted, type Path } from "../io/yaml/path.ts";

export type Overrides = Readonly<Record<string, unknown>>;

const KEY = /^[A-Za-z][A-Za-z0-9]*(?:\.[A-Za-z][A-Za-z0-9]*|\[[0-9]{1,4}\])*$/;
const KEY_CHARS_MAX = 200;

/** `serial[0].port` is ["serial", 0, "port"]. Throws REQUEST_INVALID. */
export function pathOfKey(key: string): Path {
  if (key.length > KEY_CHARS_MAX || !KEY.test(key))
    throw requestError(
      `"${key.slice(0, 60)}" is not a valid key: write one such as mqtt.port or serial[0].baud.`,
    );
  return key
    .replaceAll("[", ".")
    .replaceAll("]", "")
    .split(".")
    .map((part) => (/^[0-9]/.test(part) ? Number(part) : part));
}

/** A section's own value comes before what stands below it. */
export function overridden(given: unknown, overrides: Overrides): unknown {
  let result = given;
  const entries = Object.entries(overrides).map(([key, value]) => ({ path: pathOfKey(key), value }));
  for (const { path, value } of entries.sort((a, b) => a.path.length - b.path.length))
    result = withValue(result, path, value);
  return result;
}

function withValue(parent: unknown, [part, ...rest]: Path, value: unknown): unknown {
  if (part === undefined) return value;
  if (typeof part === "number") {
    const list: unknown[] = Array.isArray(parent) ? [...parent] : [];
    if (part > list.length)
      throw requestError(`The list has ${list.length} entries, so there is no entry [${part}].`);
    if (rest.length === 0 && value === null) list.splice(part, 1);
    else list[part] = withValue(list[part], rest, value);
    return list;
  }
  const { [part]: before, ...others } = isSection(parent) ? parent : {};
  const after = withValue(before, rest, value);
  return after === null ? others : { ...others, [part]: after };
}

/**
 * `changes` added to `before`; a list is kept whole, since its entries have no names. `given` is what the
 * file says.
 */
export function withChanges(before: Overrides, changes: Overrides, given: unknown): Overrides {
  let result = before;
  for (const [key, value] of Object.entries(changes)) {
    const path = pathOfKey(key);
    const at = path.findIndex((part) => typeof part === "number");
    if (at < 0) result = { ...withoutKeys(result, [key]), [key]: value };
    else {
      const list = path.slice(0, at);
      const changed = withValue(valueAt(overridden(given, result), list), path.slice(at), value);
      result = { ...withoutKeys(result, [dotted(list)]), [dotted(list)]: changed };
    }
  }
  return result;
}

/** Without these and what stands below them: the file decides again. */
export function withoutKeys(overrides: Overrides, keys: readonly string[]): Overrides {
  const isBelow = (key: string): boolean => keys.some((one) => key === one || key.startsWith(`${one}.`));
  return Object.fromEntries(Object.entries(overrides).filter(([key]) => !isBelow(key)));
}

/** Every value by its dotted key; lists are values. */
export function leavesOf(value: unknown, path: Path = []): ReadonlyMap<string, unknown> {
  if (!isSection(value) || (Object.keys(value).length === 0 && path.length > 0))
    return new Map([[dotted(path), value]]);
  return new Map(Object.entries(value).flatMap(([name, inside]) => [...leavesOf(inside, [...path, name])]));
}

export function valueAt(value: unknown, path: Path): unknown {
  let found = value;
  for (const part of path) found = (found as Record<string | number, unknown> | null | undefined)?.[part];
  return found;
}

export function isSection(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
