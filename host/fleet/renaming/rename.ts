/** Gives a site another name. Only an admin can, because it decides whose history a sender continues. */

import { requestError, TardigradeError } from "../../../protocols/error.ts";
import { readNames, writeNaming } from "../identity/names.ts";
import { lockNamesForChange } from "../identity/senders.ts";
import { findActiveSite, refuseServerName, requireSiteName, takenName } from "../identity/sites.ts";
import { msOf } from "../queries/queries.ts";
import type { FleetConfig } from "../settings/config.ts";
import type { Query } from "../storage/database.ts";
import { forgetSite, mergeSites } from "./merge.ts";

export interface Rename {
  /** Any name that the site has had. */
  readonly site: string;
  readonly name: string;
  /** The admin confirms that what has been reported under `name` comes from this site. */
  readonly merge?: boolean | undefined;
}

/** Call it within a transaction. Resolves with the id, and with the name under which the site sends. */
export async function renameSite(
  query: Query,
  { site, name, merge }: Rename,
  config: FleetConfig,
): Promise<{ readonly id: string; readonly topic: string }> {
  requireSiteName(name);
  refuseServerName(name, config);
  const { id, name: present } = await findActiveSite(query, site);
  await lockNamesForChange(query, [id, present, name]);
  const rows = await query<{ site: string; isUnused: boolean; nowMs: number }>(
    `select site, ${msOf("now()")} as "nowMs", is_expected and last_seen = added as "isUnused"
     from fleet.sites where site in ($1, $2) order by site for update`,
    [id, name],
  );
  const own = rows.find((row) => row.site === id);
  const other = rows.find((row) => row.site !== id);
  if (own === undefined)
    throw new TardigradeError("NOT_FOUND", `The site ${site} has just been merged into another.`);
  const all = await readNames(query, [id, name]);
  const owner = all.idOf(name);
  if (owner !== id && all.namingOf(owner).names.length > 0) throw takenName(name, all.nameOf(owner));
  let { names, topic } = all.namingOf(id);
  if (other?.isUnused) await forgetSite(query, name);
  else if (other !== undefined) {
    if (!merge)
      throw requestError(
        `A site has already reported as ${name}. If that is the same site as ${present}, join the two with \`tardi fleet rename ${present} ${name} --merge\`, which cannot be undone. Otherwise choose another name.`,
      );
    await mergeSites(query, [name, id], config.readings !== undefined);
    topic = name;
  }
  if (all.nameOf(id) === name) return { id, topic };
  names = [...names, { name, sinceMs: own.nowMs }];
  await writeNaming(query, id, { names, topic });
  await query("delete from fleet.records where kind = 'site name reused' and key = $1", [id]);
  return { id, topic };
}
