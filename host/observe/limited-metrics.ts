/** A scrape by a log-in that is limited to tags. It has only the series whose label `device` is one of its own. */
import { Registry, type Summary } from "prom-client";
import type { Visible } from "../model/visible.ts";
import { OTHER } from "./metric-table.ts";

interface Family {
  readonly name: string;
  readonly values: readonly { readonly labels: Readonly<Partial<Record<string, string | number>>> }[];
}

/** Returns Prometheus's text format. */
export async function limitedText(families: readonly Family[], visible: Visible): Promise<string> {
  const registry = new Registry();
  for (const family of families) {
    // The series of all devices beyond a metric's limit are added up under the name OTHER.
    const values = family.values.filter(
      ({ labels: { device } }) => typeof device === "string" && device !== OTHER && visible.has(device),
    );
    // The registry takes whatever has a name and a get().
    const metric: object = { name: family.name, get: () => ({ ...family, values }) };
    if (values.length > 0) registry.registerMetric(metric as Summary);
  }
  return registry.getMetricsAsArray().length === 0 ? "" : registry.metrics();
}
