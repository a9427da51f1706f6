/**
 * The names of sites. A site's *id* is the name under which it joined, and everything is stored under that.
 * A rename only gives it a further name. No name ever passes to another site, so an old user, receiver or
 * bookmark cannot come to mean a stranger. fleet.records has a row for each site that was renamed.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Query } from "../storage/database.ts";
import { refuseOutdated } from "./outdated.ts";

export interface Naming {
  /** The names that it was given, the present one last. */
  readonly names: readonly { readonly name: string; readonly sinceMs: number }[];
  /** The name in its topics. It stays the old one until the site has reported under the present one. */
  readonly topic: string;
}

/** The present name of the site whose id is in the column `site`. */
export const SITE_NAME =
  "coalesce((select value->'names'->-1->>'name' from fleet.records where kind = 'site names' and key = site), site)";

/** The name in that site's topics. */
export const SITE_TOPIC =
  "coalesce((select value->>'topic' from fleet.records where kind = 'site names' and key = site), site)";

export class SiteNames {
  readonly #namings: ReadonlyMap<string, Naming>;
  readonly #ids: ReadonlyMap<string, string>;

  constructor(namings: readonly (readonly [id: string, Naming])[] = []) {
    this.#namings = new Map(namings);
    this.#ids = new Map(namings.flatMap(([id, { names }]) => names.map(({ name }) => [name, id] as const)));
  }

  /** Takes any name that the site has had. */
  readonly idOf = (name: string): string => this.#ids.get(name) ?? name;

  nameOf(id: string, timeMs = Number.POSITIVE_INFINITY): string {
    return this.namingOf(id).names.findLast(({ sinceMs }) => sinceMs <= timeMs)?.name ?? id;
  }

  hasSameIds(other: SiteNames): boolean {
    return [...this.#ids.keys(), ...other.#ids.keys()].every((name) => this.idOf(name) === other.idOf(name));
  }

  namingOf(id: string): Naming {
    return this.#namings.get(id) ?? { names: [], topic: id };
  }

  /** Returns whether its site has stopped using this name, so that a sender is somebody else. */
  isGivenUp(name: string): boolean {
    const id = this.idOf(name);
    return name !== this.nameOf(id) && name !== this.namingOf(id).topic;
  }
}

/** With `only`, it reads just the sites that have had one of those names. */
export async function readNames(query: Query, only: readonly string[] | null = null): Promise<SiteNames> {
  const rows = await query<{ key: string; value: Naming }>(
    `select key, value from fleet.records where kind = 'site names' and ($1::text[] is null
       or key = any($1 || array(select value #>> '{}' from fleet.records where kind = 'site id' and key = any($1))))`,
    [only],
  );
  return new SiteNames(rows.map(({ key, value }) => [key, value]));
}

/** Resolves with the name under which a site takes requests. Rejects with PEER_VERSION. */
export async function readTopic(query: Query, id: string): Promise<string> {
  await refuseOutdated(query, id);
  return (await readNames(query, [id])).namingOf(id).topic;
}

/** The rows of the kind "site id" are the index by name. */
export async function writeNaming(query: Query, id: string, naming: Naming): Promise<void> {
  await query(
    `insert into fleet.records select 'site names', $1::text, $2::text::json
     union all select 'site id', unnest($3::text[]), to_json($1::text)
     on conflict (kind, key) do update set value = excluded.value`,
    [id, JSON.stringify(naming), [...new Set(naming.names.map(({ name }) => name))]],
  );
}

/** Resolves with the ids. Throws NOT_FOUND. */
export async function findSites(query: Query, names: readonly string[]): Promise<string[]> {
  const ids = [...new Set(names.map((await readNames(query, names)).idOf))];
  const [unknown] = await query<{ site: string }>(
    "select unnest($1::text[]) as site except select site from fleet.sites",
    [ids],
  );
  if (unknown === undefined) return ids;
  throw new TardigradeError(
    "NOT_FOUND",
    `There is no site "${unknown.site.slice(0, 40)}"; \`tardi fleet sites\` lists them.`,
  );
}
