/** docs/reference/metrics.md: every series of GET /metrics, from the tables of the gateway and the fleet server. */
import { FLEET_METRICS } from "../../host/fleet/http/metrics.ts";
import type { MetricRow } from "../../host/io/metric-rows.ts";
import { PROXY_METRICS } from "../../host/library/proxy/metrics.ts";
import { METRICS } from "../../host/observe/metric-table.ts";
import { code, page, prose, table } from "./markdown.ts";

const INTRO =
  "The gateway serves these metrics at `GET /metrics`. A metric of the kind `duration` is a histogram in seconds. [Monitoring](../guides/monitoring.md#prometheus) says what to watch.";
const FLEET =
  "A [fleet server](../guides/fleet.md) serves the metrics below, and a gateway's metrics for its process, HTTP requests, notifications and crashes. All its instances show the same values for a `site`.";
const PROXY = "[`tardi proxy`](../guides/proxy.md) serves these metrics at `/.tardi/metrics`.";

export function metricPage(): string {
  const ofFleet = FLEET_METRICS.filter(({ name }) => name.startsWith("tardigrade_fleet_"));
  return page("host/observe/metric-table.ts", "Metrics", [
    INTRO,
    tableOf(METRICS),
    "## Fleet server",
    FLEET,
    tableOf(ofFleet),
    "## Proxy",
    PROXY,
    tableOf(PROXY_METRICS),
  ]);
}

function tableOf(rows: readonly MetricRow[]): string {
  return table(rows, [
    {
      title: "metric",
      of: ({ name, labels }) => code(labels.length === 0 ? name : `${name}{${labels.join(",")}}`),
    },
    { title: "kind", of: ({ kind }) => kind },
    { title: "description", of: ({ help }) => prose(help) },
  ]);
}
