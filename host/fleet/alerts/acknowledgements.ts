/**
 * An alert can be acknowledged at its site and at the fleet server. A site says when its acknowledgement ends, but
 * by a clock that may be wrong. So the server stores when it arrived, and how long it had left by the site's clock.
 */
import { hasRunOut } from "../../gateway/alerts/answers.ts";
import type { KeptStep, Tables } from "../../model/alerts/records.ts";
import type { AlertView } from "../../model/service/alerts.ts";

/** The server passes its own acknowledgement on to the site, which reports it back within this time. */
const ECHO_MS = 60_000;

type Given = Tables["acknowledgements"];

/** An alert as the column `alert` has it. */
export interface SiteAlert extends Omit<AlertView, "history"> {
  readonly siteAcknowledgement?: Required<Pick<Given, "timeMs" | "forMs">>;
}

/** Returns the acknowledgement that counts, which may have run out. `own` is the fleet server's. */
export function acknowledgementOf(
  { state, raisedMs, siteAcknowledgement: timed }: SiteAlert,
  own: Given | null,
  history: readonly KeptStep[],
): Given | undefined {
  if (state !== "acknowledged") return own ?? undefined;
  const ofSite = { by: "the site", timeMs: raisedMs, ...timed };
  if (own === null) return ofSite;
  // Nobody knows when a site has given one without an end.
  const isReplaced = timed ? timed.timeMs > own.timeMs + ECHO_MS : hasRunOut(history, own.timeMs);
  return isReplaced ? ofSite : own;
}
