/** docs/reference/traces.md: the spans of a message, and which traces are kept. */

import { KEPT_MAX } from "../../host/gateway/data/tracing/tracer.ts";
import { WAITING_MAX } from "../../host/io/http/otlp.ts";
import { HOPS } from "../../host/model/service/traces.ts";
import { code, page, table } from "./markdown.ts";

const SOURCE = "host/model/service/traces.ts";
const INTRO =
  "A trace shows where a message spends its time. Each step is a span, and its parent is the step before it. [Monitoring](../guides/monitoring.md#find-out-where-messages-are-delayed) explains how to turn tracing on.";
const DIAGRAM = `  board           callback ─► batch ─► link ─┬─► store ─┬─► replicate          (then it is acknowledged)
  receiving node                             │          └─► apply ─► queue ─► forward
  other nodes                                └─► copy ────► apply ─► queue ─► forward      (only one node forwards)`;

export function tracesPage(): string {
  return page(SOURCE, "Traces", [
    INTRO,
    `\`\`\`text\n${DIAGRAM}\n\`\`\``,
    table(Object.entries(HOPS), [
      { title: "span", of: ([hop]) => code(hop) },
      { title: "time", of: ([, { what }]) => what },
      { title: "if it is slow, check", of: ([, { resource }]) => resource },
    ]),
    "A command is one span. If the request has a `traceparent`, as an HTTP header or as a field over MQTT, the span joins that trace and follows its sampling decision.",
    "Only a sampled batch has the spans `callback` and `batch`, which add about 10 bytes to its message. A board takes its time from its gateway, so `link` also includes the delay of the message that set the board's clock. Spans that cross nodes are only as accurate as those nodes' clocks.",
    table(
      [
        [
          "sampled",
          "Its trace id falls into the share `tracing.ratio`. The board and all nodes make the same decision.",
        ],
        ["slow", "More than `tracing.slowMs` have passed since the board sent it."],
        ["failed", "It reports an error or dropped readings, or the upstream broker refused it."],
      ],
      [
        { title: "kept as", of: ([reason]) => reason ?? "" },
        { title: "when", of: ([, when]) => when ?? "" },
      ],
    ),
    `Each node keeps the last ${KEPT_MAX} traces of each kind in memory. The forwarder adds the MQTT 5 user property \`traceparent\` to a traced message, so that the next service can continue the trace. If \`otlp\` is configured, the gateway exports spans, log lines and metrics. At most ${WAITING_MAX} spans, and as many log lines, wait for the collector.`,
  ]);
}
