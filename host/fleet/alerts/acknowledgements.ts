/**
 * An alert can be acknowledged at its site and at the fleet server. A site says when its acknowledgement ends, but
 * by a clock that may be wrong. So the server stores when it arrived, and how long it had left by the site's clock.
 */
import { hasRunOut, hasSeenAll } from "../../gateway/alerts/answers.ts";
import { rankOf } from "../../model/alerts/match.ts";
import type { KeptStep, Tables } from "../../model/alerts/records.ts";
import type { AlertView } from "../../model/service/alerts.ts";

/** The server passes its own acknowledgement on to the site, which reports it back within this time. */
const ECHO_MS = 60_000;

type Given = Tables["acknowledgements"];

/** The column `acknowledged`. */
export interface OwnAnswer extends Given {
  /** When it ends if it states no time. It is absent unless the alert is critical. */
  readonly untilMs?: number;
  /** The site has not taken it yet (owed-answers.ts). */
  readonly isOwed?: boolean;
  /** When it was last sent to the site. */
  readonly passedMs?: number;
}

/** An alert as the column `alert` has it. */
export interface SiteAlert extends Omit<AlertView, "history"> {
  readonly siteAcknowledgement?: Required<Pick<Given, "timeMs" | "forMs">>;
}

/** Returns the acknowledgement that counts, which may have run out. `own` is the fleet server's. */
export function acknowledgementOf(
  alert: SiteAlert,
  own: OwnAnswer | null,
  history: readonly KeptStep[],
): Given | undefined {
  const {
    state,
    severity,
    raisedMs,
    devices = [],
    deviceCount = devices.length,
    siteAcknowledgement: timed,
  } = alert;
  if (state !== "acknowledged") return own ?? undefined;
  // A lesser alert does not run out. So it was raised again at its site, and this is a further
  // acknowledgement.
  const again =
    rankOf(severity) < rankOf("critical")
      ? history.slice(1).findLast(({ step }) => step === "raised")
      : undefined;
  const seen = { raisedMs, devices, deviceCount };
  const ofSite = { by: "the site", timeMs: again?.timeMs ?? raisedMs, seen, ...timed };
  if (own === null || !hasSeenAll(own, alert)) return ofSite;
  // Nobody knows when a site has given one without an end.
  const isReplaced = timed
    ? timed.timeMs > (own.passedMs ?? own.timeMs) + ECHO_MS
    : hasRunOut(history, own.timeMs);
  return isReplaced ? ofSite : own;
}
