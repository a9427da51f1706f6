/** The limits that the alert rules give a metric. */

import { isSameMetric } from "../metric-names.ts";
import type { Rule } from "../service/alerts.ts";
import type { DeviceSummary } from "../service/devices.ts";
import type { Limits } from "../service/reports.ts";
import { matches } from "./match.ts";

/** Of several rules, the narrowest limits count. */
export function limitsOf(rules: readonly Rule[], device: DeviceSummary, metric: string): Limits {
  const own = rules.filter(
    (rule) =>
      isSameMetric(rule.metric?.toLowerCase() ?? "", metric.toLowerCase()) &&
      matches(rule, { ...device, device: device.id }),
  );
  const [above, below] = [own.flatMap((rule) => rule.above ?? []), own.flatMap((rule) => rule.below ?? [])];
  return {
    ...(above.length > 0 && { above: Math.min(...above) }),
    ...(below.length > 0 && { below: Math.max(...below) }),
  };
}
