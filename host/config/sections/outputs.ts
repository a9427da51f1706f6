/** Sections of the configuration for what leaves the gateway: metrics, traces, readings, backups. */
import { Type } from "typebox";
import {
  closed,
  ENVIRONMENT_NAME,
  MQTT_URL,
  oneOf,
  section,
  text,
  whole,
} from "../../io/yaml/schema-parts.ts";

const TOPIC_LEVEL = { pattern: "^[^/#+\\u0000]{1,64}$" };

export const Prometheus = section(
  {
    readings: Type.Array(
      text("DEVICE/METRIC, in which * matches any characters", { pattern: "^(\\*|[a-z0-9*-]+/.+)$" }),
      {
        maxItems: 100,
        default: [],
        description: 'Readings to export as the metric tardigrade_reading, such as "*/temperature"',
      },
    ),
    readingsMax: whole("Maximum number of tardigrade_reading series", {
      minimum: 1,
      maximum: 100_000,
      default: 2000,
    }),
  },
  "Device readings that /metrics exports in addition to the gateway's own metrics",
);

export const TRACING_DEFAULTS = { ratio: 0.1, slowMs: 1000 } as const;

export const Tracing = Type.Object(
  {
    ratio: Type.Number({
      minimum: 0,
      maximum: 1,
      default: TRACING_DEFAULTS.ratio,
      description: "Fraction of messages to trace, including the time of their callback on the board",
    }),
    slowMs: whole(
      "Also keep the trace of any message that takes longer than this many milliseconds from its board, " +
        "and of errors, up to two per second",
      {
        minimum: 1,
        maximum: 86_400_000,
        default: TRACING_DEFAULTS.slowMs,
      },
    ),
  },
  { ...closed, description: "Measure the latency of each hop of every message, and keep sample traces" },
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

export const Sparkplug = Type.Object(
  {
    url: text("URL of the SCADA system's MQTT broker", { pattern: MQTT_URL }),
    group: text("Sparkplug group id", { ...TOPIC_LEVEL, default: "tardigrade" }),
    node: Type.Optional(text("Sparkplug edge node id (default: the site name)", TOPIC_LEVEL)),
    primaryHost: Type.Optional(
      text(
        "Id of the primary host; readings are held back until its STATE message says that it is online",
        TOPIC_LEVEL,
      ),
    ),
    username: Type.Optional(text("User name for logging in to the broker")),
    password: Type.Optional(text("Password for the broker; prefer passwordEnv")),
    passwordEnv: Type.Optional(
      text("Name of an environment variable that holds the password", { pattern: ENVIRONMENT_NAME }),
    ),
  },
  {
    ...closed,
    description:
      "Publish readings as a read-only Sparkplug B 3.0 edge node. After an outage, the missed readings " +
      "are sent as historical data, and those of the last minutes before the outage are repeated",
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
