/** Adds, finds and retires sites. Make each change within a transaction. */

import { requestError, type TardigradeError } from "../../../protocols/error.ts";
import { isSite } from "../../../protocols/topic.ts";
import type { FleetConfig } from "../settings/config.ts";
import type { Query } from "../storage/database.ts";
import { findSites, readNames } from "./names.ts";
import { lockNamesForChange } from "./senders.ts";

/** The site is listed as expected until it reports. A retired one may come back. Throws REQUEST_INVALID. */
export async function addSite(query: Query, name: string): Promise<void> {
  requireSiteName(name);
  await lockNamesForChange(query, [name]);
  const names = await readNames(query, [name]);
  const site = names.idOf(name);
  if (names.nameOf(site) !== name) throw takenName(name, names.nameOf(site));
  const added = await query(
    `insert into fleet.sites as s (site, is_expected) values ($1, true)
     on conflict (site) do update set is_expected = true, retired = null where s.retired is not null or s.is_expected returning site`,
    [site],
  );
  if (added.length === 0)
    throw requestError(
      `The site ${name} exists already. To give it a new password, run \`tardi fleet password ${name}\`.`,
    );
}

/** Nothing more is stored for the site. Its readings stay until they expire. Throws NOT_FOUND. */
export async function retireSite(query: Query, name: string): Promise<void> {
  const [site] = await findSites(query, [name]);
  await query("update fleet.sites set retired = coalesce(retired, now()) where site = $1", [site]);
  await query("update fleet.devices set presence = 'removed', words = '{}' where site = $1", [site]);
  await query("update fleet.alerts set cleared = now() where site = $1 and cleared is null", [site]);
  await query(
    "delete from fleet.job_sites where site = $1 and (state in ('waiting', 'running') or review ? 'devices')",
    [site],
  );
}

/** Takes any name that the site has had. Throws NOT_FOUND, or REQUEST_INVALID if the site is retired. */
export async function findActiveSite(
  query: Query,
  given: string,
): Promise<{ readonly id: string; readonly name: string }> {
  const [id = ""] = await findSites(query, [given]);
  const name = (await readNames(query, [id])).nameOf(id);
  if ((await query("select from fleet.sites where site = $1 and retired is null", [id])).length > 0)
    return { id, name };
  throw requestError(`The site ${name} is retired. Bring it back with \`tardi fleet add ${name}\`.`);
}

export function requireSiteName(name: string): void {
  if (!isSite(name)) throw requestError("A site's name has 1 to 31 characters from a-z, 0-9 and -.");
}

/** A site with the server's user name could speak for all sites. */
export function refuseServerName(name: string, { mqtt }: FleetConfig): void {
  if (name === mqtt?.username)
    throw requestError(`${name} is the fleet server's own user at the broker; choose another name.`);
}

export function takenName(name: string, owner: string): TardigradeError {
  return requestError(
    `The name ${name} belongs to the site ${owner}, which keeps all names that it has had. Choose another name.`,
  );
}
