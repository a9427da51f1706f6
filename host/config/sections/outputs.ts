/** Sections of the configuration for what leaves the gateway: metrics, traces, readings, backups. */
import { Type } from "typebox";
import { closed, oneOf, section, text, whole } from "../../io/yaml/schema-parts.ts";

export const Prometheus = section(
  {
    readings: Type.Array(
      text("DEVICE/METRIC, in which * matches any characters", { pattern: "^(\\*|[a-z0-9*-]+/.+)$" }),
      {
        maxItems: 100,
        default: [],
        description:
          'Readings and states to export as tardigrade_reading and tardigrade_state, such as "*/temperature"',
      },
    ),
    readingsMax: whole("Maximum number of series of each of those two metrics", {
      minimum: 1,
      maximum: 100_000,
      default: 2000,
    }),
  },
  "Device readings that /metrics exports in addition to the gateway's own metrics",
);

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

export const Backup = Type.Object(
  {
    folder: text(
      "Folder for backups, ideally on another disk. It must exist, and no other gateway may use it",
    ),
    everyHours: whole("Hours between two backups", { minimum: 1, maximum: 8760, default: 24 }),
    keep: whole("Number of backups to keep; older ones are deleted", {
      minimum: 1,
      maximum: 1000,
      default: 7,
    }),
  },
  { ...closed, description: "Scheduled backups of the running gateway; a failed backup raises an alert" },
);
