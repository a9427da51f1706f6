/** The section `otlp` of tardigrade.yaml. */
import { Type } from "typebox";
import { closed, oneOf, text, whole } from "../../../io/yaml/schema-parts.ts";

const SIGNALS = ["traces", "logs", "metrics"] as const;

export const Otlp = Type.Object(
  {
    url: text("HTTP address of the receiver without /v1/traces, such as http://localhost:4318", {
      pattern: "^https?://[^\\s/@?#]+(?!.*/v1/(traces|logs|metrics)/?$)(/[^\\s?#]*)?$",
    }),
    signals: Type.Array(oneOf(SIGNALS, { description: "Listing traces also turns tracing on" }), {
      minItems: 1,
      maxItems: SIGNALS.length,
      default: [...SIGNALS],
      description: "Kinds of data to send",
    }),
    metricsSeconds: whole("Seconds between two exports of the metrics", {
      minimum: 2,
      maximum: 3600,
      default: 60,
    }),
  },
  {
    ...closed,
    description:
      "Export to an OpenTelemetry receiver. Headers and certificates come from the OTEL_EXPORTER_OTLP_ " +
      "variables. Data that the receiver does not accept is dropped, and an alert is raised",
  },
);

export function isTraced({
  tracing,
  otlp,
}: {
  readonly tracing?: object;
  readonly otlp?: { readonly signals: readonly string[] };
}): boolean {
  return tracing !== undefined || otlp?.signals.includes("traces") === true;
}
