/** A rule or an interlock with a misspelt name has failed before anything else does, and it blinds no trial. */
import { UNASKED } from "../../../gateway/services/rule-checks/answer-checks.ts";
import { rankOf } from "../../../model/alerts/match.ts";
import { doubtsOf } from "../../../server/settings/rule-warnings.ts";
import { partsOf } from "./readers.ts";
import { type Outcome, untried } from "./report.ts";
import type { TrialSite } from "./trial-site.ts";

export interface IdleRule {
  readonly name: string;
  readonly what: string;
  readonly outcome: Outcome;
}

/** Returns the critical rules and the interlocks in which the gateway's own checks find a mistake. */
export function idleRulesOf(site: TrialSite): readonly IdleRule[] {
  const { alerts, interlocks = [] } = site.config;
  const { host, sources } = partsOf(site);
  const doubts = doubtsOf(site.config, host.projection.rows).filter(
    ({ message }) => !message.includes(UNASKED),
  );
  const critical = alerts.rules.filter(({ severity = "error" }) => rankOf(severity) >= rankOf("critical"));
  const entries = [
    ...critical.map((entry) => ["alert rule", entry] as const),
    ...interlocks.map((entry) => ["interlock", entry] as const),
  ];
  return entries.flatMap(([kind, entry]): IdleRule[] => {
    const reasons = doubts.flatMap((one) => (one.entry === `${kind} ${entry.name}` ? one.message : []));
    if (reasons.length === 0) return [];
    // The rule may be right about devices that the simulation lacks.
    const hasDevices = sources.rowsOf(entry).length > 0;
    const text = hasDevices
      ? "Correct the setting."
      : "Correct the setting, or add its devices to your simulation.";
    const outcome = untried(hasDevices ? "unattended" : "unknown", "", [{ action: "advice", text }]);
    const what = `The ${kind} ${entry.name} may guard nothing.`;
    return [{ name: entry.name, what, outcome: { ...outcome, reasons } }];
  });
}

/** Returns a sentence for each input of an interlock that a setting keeps its bridge from answering for. */
export function unaskedInputsOf(site: TrialSite): readonly string[] {
  const doubts = doubtsOf(site.config, partsOf(site).host.projection.rows);
  return doubts.flatMap(({ message }) => (message.includes(UNASKED) ? message : []));
}
