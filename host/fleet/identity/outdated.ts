/**
 * A site before 0.7.0 is refused, by the version in its last heartbeat. Only its heartbeats are stored. Nothing
 * is confirmed, so the site keeps its data and sends it once it is upgraded. It is sent no requests either.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { REFUSED_VERSIONS } from "../../../protocols/uplink.ts";
import type { Query } from "../storage/database.ts";

/** Whether a row of fleet.sites is that of such a site. */
export const IS_OUTDATED = `coalesce(health->>'version' ~ '${REFUSED_VERSIONS.source}', false)`;
export const OUTDATED = {
  summary: "The site runs a version of Tardigrade before 0.7.0, so the server takes nothing from it",
  advice: "Upgrade the site to 0.7.0 or later. It keeps its data meanwhile, as far as its log has room.",
} as const;

/** Rejects with PEER_VERSION. */
export async function refuseOutdated(query: Query, site: string): Promise<void> {
  if ((await query(`select from fleet.sites where site = $1 and ${IS_OUTDATED}`, [site])).length > 0)
    throw new TardigradeError("PEER_VERSION", `${OUTDATED.summary}. ${OUTDATED.advice}`);
}
