/** docs/reference/metrics.md: every series of GET /metrics, from host/observe/metric-table.ts. */
import { METRICS } from "../../host/observe/metric-table.ts";
import { code, page, prose, table } from "./markdown.ts";

const INTRO =
  "The gateway serves these metrics at `GET /metrics`. A metric of the kind `duration` is a histogram in seconds. [Monitoring](../guides/monitoring.md#prometheus) says what to watch.";

export function metricPage(): string {
  const rows = table(METRICS, [
    {
      title: "metric",
      of: ({ name, labels }) => code(labels.length === 0 ? name : `${name}{${labels.join(",")}}`),
    },
    { title: "kind", of: ({ kind }) => kind },
    { title: "description", of: ({ help }) => prose(help) },
  ]);
  return page("host/observe/metric-table.ts", "Metrics", [INTRO, rows]);
}
