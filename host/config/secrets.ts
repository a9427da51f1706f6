/** Hides the settings that the schema marks as `secret`, and keeps them from going to another server. */
import { isDeepStrictEqual } from "node:util";
import { requestError } from "../../protocols/error.ts";
import { dotted, type Path } from "../io/yaml/path.ts";
import type { Secrecy } from "../io/yaml/schema-parts.ts";
import { isSecret, maskSecrets, REDACTED } from "../observe/logger.ts";
import { isSection, type Overrides, overridden, pathOfKey, valueAt } from "./overrides.ts";
import { ConfigSchema } from "./schema.ts";

interface Schema {
  readonly secret?: Secrecy;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly patternProperties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

/** The audit log masks requests that have not been checked yet. */
const DEPTH_MAX = 32;
/** These keys say where the secrets beside them are sent. */
const DESTINATIONS = ["url", "urlEnv", "standbyUrls", "endpoints"];

function schemaAt(path: Path): Schema | undefined {
  return path.reduce<Schema | undefined>(
    (schema, part) =>
      typeof part === "number"
        ? schema?.items
        : (schema?.properties?.[part] ?? Object.values(schema?.patternProperties ?? {})[0]),
    ConfigSchema as Schema,
  );
}

/** Returns the value of a dotted key as it may be shown. The key may be one that does not exist. */
export function masked(key: string, value: unknown): unknown {
  const parts = key.split(/[.[\]]+/).filter((part) => part !== "");
  return maskedAt(
    parts.map((part) => (/^\d+$/.test(part) ? Number(part) : part)),
    value,
  );
}

export function maskedOverrides(overrides: Overrides): Overrides {
  return Object.fromEntries(Object.entries(overrides).map(([key, value]) => [key, masked(key, value)]));
}

function maskedAt(path: Path, value: unknown): unknown {
  if (value === undefined || value === null) return value;
  const schema = schemaAt(path);
  // Only a name can tell inside a template, among a step's arguments, or where a key is misspelt.
  const isFree = schema === undefined || (path[0] === "automations" && isSecret(`${path.at(-1)}`));
  if (isFree ? isSecret(`${path.at(-1)}`) || path.length > DEPTH_MAX : schema.secret === "value")
    return REDACTED;
  if (typeof value === "string") return schema?.secret === "path" ? withoutPath(value) : maskSecrets(value);
  return mapInside(value, (item, part) => maskedAt([...path, part], item));
}

function withoutPath(text: string): string {
  const url = URL.parse(text);
  if (url === null || url.host === "") return REDACTED;
  return `${url.pathname}${url.search}${url.hash}`.length > 1
    ? `${url.protocol}//${url.host}/${REDACTED}`
    : maskSecrets(text);
}

function mapInside(value: unknown, change: (item: unknown, part: string | number) => unknown): unknown {
  if (Array.isArray(value)) return value.map(change);
  return isSection(value)
    ? Object.fromEntries(Object.entries(value).map(([name, item]) => [name, change(item, name)]))
    : value;
}

/** The entries of a list are matched by their names, if they have any. */
function counterpart(before: unknown, part: string | number, item: unknown): unknown {
  const name = valueAt(item, ["name"]);
  return Array.isArray(before) && name !== undefined
    ? before.find((one) => valueAt(one, ["name"]) === name)
    : valueAt(before, [part]);
}

const hasMask = (value: unknown): boolean => JSON.stringify(value ?? null).includes(REDACTED);

/**
 * Puts the secrets back where `value` has them as they were shown. Throws REQUEST_INVALID for any other mask.
 */
export function unmasked(path: Path, value: unknown, before: unknown, named = dotted): unknown {
  if (!hasMask(value)) return value;
  if (isDeepStrictEqual(value, maskedAt(path, before))) return before;
  // Steps have no names and may have moved, so a secret returns only to a step that is otherwise unchanged.
  if (path.at(-1) === "steps" && Array.isArray(value) && Array.isArray(before))
    return value.map((step, at) => {
      const alike = before.filter((one) => isDeepStrictEqual(step, maskedAt([...path, at], one)));
      const isClear = alike.every((one) => isDeepStrictEqual(one, alike[0]));
      return unmasked([...path, at], step, isClear ? alike[0] : undefined, named);
    });
  if (typeof value !== "string")
    return mapInside(value, (item, part) =>
      unmasked([...path, part], item, counterpart(before, part, item), named),
    );
  throw requestError(`${named(path)}: a part of it is masked, so enter the whole value again`);
}

/** Returns the secrets that are still masked in `after`, although their section now names another server. */
export function movedSecrets(path: Path, after: unknown, before: unknown): Path[] {
  const moved: Path[] = [];
  const known = serversOf(before);
  const hasMoved = serversOf(after).some((server) => !known.includes(server));
  mapInside(after, (item, part) => {
    // The passphrase of a key is never sent, and a proxy's password goes only to the proxy.
    if (hasMoved && hasMask(item) && ![...DESTINATIONS, "tls", "proxy"].includes(`${part}`))
      moved.push([...path, part]);
    else moved.push(...movedSecrets([...path, part], item, counterpart(before, part, item)));
  });
  return moved;
}

function serversOf(section: unknown): string[] {
  const addresses = DESTINATIONS.flatMap((key) => valueAt(section, [key]) ?? []).map(String);
  return addresses.map((address) => {
    const url = URL.parse(address);
    return url?.host ? `${url.protocol}//${url.host}` : address;
  });
}

/**
 * Returns a change of the settings `given`, with its masked secrets put back. Throws REQUEST_INVALID if a
 * secret would follow a changed address.
 */
export function checkedChange(given: unknown, set: Overrides): Overrides {
  const withoutVariables = (path: Path, value: unknown): unknown =>
    mapInside(value, (item, part) =>
      schemaAt([...path, `${part}`.replace(/Env$/, "")])?.secret === "value"
        ? REDACTED
        : withoutVariables([...path, part], item),
    );
  const moved = movedSecrets([], overridden(withoutVariables([], maskedAt([], given)), set), given).map(
    (path) => dotted(path),
  );
  if (moved.length > 0)
    throw requestError(
      `This change would send ${moved.join(" and ")} to another server. Set that again in the same change, or set it to null.`,
    );
  const entries = Object.entries(set).map(([key, value]) => [
    key,
    unmasked(pathOfKey(key), value, valueAt(given, pathOfKey(key))),
  ]);
  return Object.fromEntries(entries);
}
