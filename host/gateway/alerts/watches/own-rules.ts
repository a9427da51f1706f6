/**
 * Judges the rules and the hazards on a node that has no majority. Such a node serves no device, and cannot write the
 * site's alerts. But it still hears sensors, and a leak cannot wait for the other nodes. So it raises alerts in its own
 * file, and sends them itself, as it does with NO_MAJORITY.
 *
 * When the majority is back, it follows its open alerts to their ends, because ending them earlier would report a wet
 * floor as dry.
 */
import { dueWhile, ON_EVENTS } from "../../../io/every.ts";
import { COORDINATOR } from "../../control/automations/blind-spots.ts";
import { Findings } from "../findings.ts";
import { CombinedRulesWatch } from "./combined-rules.ts";
import { RulesWatch } from "./rules.ts";
import type { Scope, Watch, WatchParts } from "./watch.ts";

/** An election or a handover is over sooner. */
const LEASELESS_MS = 15_000;

export function ownRulesWatch(parts: WatchParts): Watch {
  const { host, alerting, site } = parts;
  if (site === undefined) return { dueMs: ON_EVENTS, look: () => undefined };
  const findings = new Findings(host, alerting.own.conditions, site.gateway);
  let troubled: ReadonlySet<string> = new Set();
  let leaselessMs: number | undefined;
  let watches: readonly Watch[] = [];
  // A node that sheds its devices has given up its lease because another node can take them.
  const lacksLease = (): boolean =>
    host.ownership.owner(COORDINATOR) === undefined && !host.storing.isShedding;
  const isCutOff = (): boolean =>
    leaselessMs !== undefined && host.clock.monotonicMs() - leaselessMs >= LEASELESS_MS && lacksLease();
  const scope: Scope = {
    manager: alerting.own,
    findings,
    judges: (device) => troubled.has(device) || isCutOff(),
    // The site reports what is over when it is back, and a device that is silent here may talk to another node.
    mayRaise: (id, { isAboutAge }, isOpen) =>
      isOpen && !isAboutAge && isCutOff() && !alerting.site.records.all("conditions").has(id),
  };
  const close = (): void => {
    for (const watch of watches) watch.close?.();
    watches = [];
  };
  const applied: Watch["applied"] = (records) => {
    for (const watch of watches) watch.applied?.(records);
  };
  return {
    applied,
    copied: applied,
    unstored: (device) => {
      for (const watch of watches) watch.unstored?.(device);
    },
    dueMs: () => dueWhile(true),
    look: () => {
      leaselessMs = lacksLease() ? (leaselessMs ?? host.clock.monotonicMs()) : undefined;
      const breaches = [...findings.conditions.all().values()].filter(({ breach }) => breach !== undefined);
      troubled = new Set(breaches.map(({ device = COORDINATOR }) => device));
      if (troubled.size === 0 && !isCutOff()) return close();
      if (watches.length === 0)
        watches = [new RulesWatch(parts, scope), new CombinedRulesWatch(parts, scope)];
      const rows = [...host.projection.rows.values()].filter(
        ({ id, isRemoved }) => !isRemoved && scope.judges(id),
      );
      for (const watch of watches) watch.look(rows, rows);
      for (const { id, device = "" } of breaches) if (host.row(device)?.isRemoved) findings.clear(id);
    },
    close,
  };
}
