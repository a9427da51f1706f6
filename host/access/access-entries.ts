/** Users, tokens and devices one by one, by the names under which the nodes of a site share them. */
import { type AccessFile, EMPTY_ACCESS, isLimited, LIMITED_LISTS } from "./access-file.ts";

/** JSON by keys such as users/anna. */
export type AccessEntries = ReadonlyMap<string, string>;

const KEYS = {
  users: ({ name }: AccessFile["users"][number]) => name,
  tokens: ({ id }: AccessFile["tokens"][number]) => id,
  devices: ({ id }: AccessFile["devices"][number]) => id,
} as const;
const KINDS = ["users", "tokens", "devices"] as const;

export function entriesOf(access: AccessFile): AccessEntries {
  const entries = new Map<string, string>();
  for (const kind of KINDS)
    for (const one of access[kind]) entries.set(`${kind}/${KEYS[kind](one as never)}`, JSON.stringify(one));
  return entries;
}

/** In the order of their names. */
export function accessOf(entries: AccessEntries): AccessFile {
  const access = { ...EMPTY_ACCESS, users: [], tokens: [], devices: [] } as Record<
    (typeof KINDS)[number],
    unknown[]
  >;
  for (const [key, json] of [...entries].sort(([one], [other]) => (one < other ? -1 : 1)))
    access[key.slice(0, key.indexOf("/")) as (typeof KINDS)[number]]?.push(JSON.parse(json));
  return access as unknown as AccessFile;
}

/**
 * Returns the writes that put an entry into the site's store, or remove it, in their order. A limited log-in has
 * another key there, as in the file (access-file.ts). It counts while both keys exist.
 */
export function writesFor(key: string, json: string | undefined): [key: string, json: string | undefined][] {
  const limitedKey = key.replace(
    /^(users|tokens)(?=\/)/,
    (kind) => LIMITED_LISTS[kind as "users" | "tokens"],
  );
  if (limitedKey === key) return [[key, json]];
  const [kept, removed] =
    json !== undefined && isLimited(JSON.parse(json)) ? [limitedKey, key] : [key, limitedKey];
  return [
    [kept, json],
    [removed, undefined],
  ];
}

/** Returns the entries that the site's store holds. */
export function storedEntries(stored: readonly (readonly [key: string, json: string])[]): AccessEntries {
  const entries = new Map(stored);
  for (const [kind, list] of Object.entries(LIMITED_LISTS))
    for (const [key, json] of stored) {
      if (!key.startsWith(`${list}/`)) continue;
      entries.delete(key);
      entries.set(kind + key.slice(list.length), json);
    }
  return entries;
}

export interface Merged {
  readonly entries: AccessEntries;
  /** What the site does not have yet; undefined for what it shall forget. */
  readonly news: ReadonlyMap<string, string | undefined>;
}

/**
 * Merges this node's credentials with the site's. Changes made here since `base` go to the site, and
 * everything else comes from the site. If both created the same name, the site's entry wins. A revocation
 * wins over a change that a partitioned node made meanwhile.
 */
export function merge(base: AccessEntries, here: AccessEntries, site: AccessEntries): Merged {
  const entries = new Map(site);
  const news = new Map<string, string | undefined>();
  for (const key of new Set([...base.keys(), ...here.keys()])) {
    const mine = here.get(key);
    if (mine === base.get(key) || mine === site.get(key)) continue;
    if (!base.has(key) && site.has(key)) continue;
    if (!site.has(key) && isSameCredential(base.get(key), mine)) continue;
    news.set(key, mine);
    if (mine === undefined) entries.delete(key);
    else entries.set(key, mine);
  }
  return { entries, news };
}

/** A new password or role keeps the time of creation. A credential that was added again has another. */
function isSameCredential(before: string | undefined, after: string | undefined): boolean {
  if (before === undefined || after === undefined) return false;
  return JSON.parse(before).createdMs === JSON.parse(after).createdMs;
}
