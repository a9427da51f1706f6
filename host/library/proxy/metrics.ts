/** The metrics of a proxy, which is a process of its own. */
import type { MetricRow } from "../../io/metric-rows.ts";

export const REQUESTS = "tardigrade_proxy_requests_total";
export const REFUSED = "tardigrade_proxy_refused_total";
export const RETRIES = "tardigrade_proxy_retries_total";
export const ANSWER = "tardigrade_proxy_answer_seconds";
export const TAKEN_BACK = "tardigrade_proxy_canaries_taken_back_total";

export const PROXY_METRICS: readonly MetricRow[] = [
  {
    name: REQUESTS,
    kind: "counter",
    help: "Attempts to call a service, by outcome: answered, failed (5xx, no response or an incomplete one) or cancelled.",
    labels: ["service", "outcome"],
  },
  {
    name: REFUSED,
    kind: "counter",
    help: "Error responses that the proxy itself generated.",
    labels: ["code"],
  },
  {
    name: RETRIES,
    kind: "counter",
    help: "Attempts after the first attempt of a request.",
    labels: ["service"],
  },
  { name: ANSWER, kind: "duration", help: "Time until a service's response began.", labels: ["service"] },
  { name: TAKEN_BACK, kind: "counter", help: "Canaries that were rolled back.", labels: ["service"] },
];
