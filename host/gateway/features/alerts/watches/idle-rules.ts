/**
 * A rule with a misspelt metric or tag guards nothing, and whoever wrote it sleeps well. So that is an alert.
 */
import { nearest } from "../../../../core/nearest.ts";
import { matches } from "../match.ts";
import type { Rule } from "../settings.ts";
import { MINUTE_MS, type Watch, type WatchParts } from "./watch.ts";

/** For the devices of a new site to speak. */
const IDLE_MS = 10 * MINUTE_MS;

export function idleRulesWatch({ host, findings, alerting, settings }: WatchParts): Watch {
  const { clock, projection, ownership, copies } = host;
  let idle = new Map<string, number>();
  const whyIdle = (rule: Rule): string | undefined => {
    const metrics = new Set<string>();
    for (const { id: device, tags = [], place = "", values, isRemoved } of projection.rows.values()) {
      if (isRemoved || !matches(rule, { device, tags, place })) continue;
      for (const metric of Object.keys(values)) metrics.add(metric.toLowerCase());
      if (metrics.has(rule.metric.toLowerCase())) return undefined;
    }
    if (metrics.size === 0) return "No device with readings matches the rule's device, tag or place.";
    const near = nearest(rule.metric, [...metrics]);
    return `None of the rule's devices has the metric "${rule.metric}"${near ? `; did you mean "${near}"?` : "."}`;
  };
  return {
    look: () => {
      // Without copies no box knows all devices.
      if (!alerting.leads || (ownership.isShared && copies === undefined)) return;
      const [before, nowMs] = [idle, clock.monotonicMs()];
      idle = new Map();
      for (const rule of settings().rules) {
        const [id, cause] = [`idle ${rule.name}`, whyIdle(rule)];
        if (cause === undefined) continue;
        const sinceMs = before.get(id) ?? nowMs;
        idle.set(id, sinceMs);
        if (nowMs - sinceMs >= IDLE_MS)
          findings.ofSite(id, {
            code: "RULE_IDLE",
            summary: `The alert rule ${rule.name} matches no readings`,
            cause,
          });
      }
      for (const [key, { code }] of findings.conditions.all())
        if (code === "RULE_IDLE" && !idle.has(key)) findings.clear(key);
    },
  };
}
