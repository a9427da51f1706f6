/**
 * Every metric of the gateway process, in one table: what is not here cannot be recorded, so no name is ever
 * misspelt into a series that nobody watches, and each has its help text.
 *
 * A room records by the full name or by the short one, which lacks what the exposition adds: the prefix
 * `tardigrade_`, a counter's `_total`, a duration's `_seconds`. `log_sync` is `tardigrade_log_sync_seconds`.
 *
 * Names that begin with `process_` are those that every Prometheus client library has, for dashboards of
 * others; they have no short form.
 *
 * A feature declares its metrics in its own index.ts. To add any other, add a row here. Use base units, and
 * end a counter's name in `_total`.
 */

import { DECLARED } from "../gateway/assembly/feature-list.ts";
import { counter, duration, gauge, type MetricKind, type MetricRow } from "../io/metric-rows.ts";

export const METRICS: readonly MetricRow[] = [
  // Ingest and gateway.
  counter("tardigrade_messages_total", "Device messages stored in the log."),
  counter("tardigrade_readings_total", "Readings stored in the log."),
  counter(
    "tardigrade_duplicates_total",
    "Messages that arrived again and were acknowledged without being stored.",
  ),
  counter(
    "tardigrade_later_messages_total",
    "Messages of a kind that this version does not understand, which were stored unchanged.",
    ["kind"],
  ),
  counter("tardigrade_dropped_readings_total", "Readings that devices reported as dropped."),
  counter("tardigrade_refused_total", "Messages refused with an error code.", ["code"]),
  counter("tardigrade_errors_total", "Errors of devices and of the gateway, by code.", ["code"]),
  counter("tardigrade_otlp_failures_total", "Requests that the OTLP receiver did not accept.", ["signal"]),
  {
    name: "tardigrade_device_values",
    kind: "summary",
    help: "Histograms that devices reported, in the metric's unit, merged over all devices with the same firmware.",
    labels: ["app", "version", "metric", "unit"],
  },
  gauge("tardigrade_devices", "Devices known to the gateway."),
  gauge("tardigrade_devices_online", "Devices with an open session."),
  gauge("tardigrade_ready", "1 while the gateway accepts traffic, otherwise 0."),

  gauge(
    "tardigrade_copy_backlog_bytes",
    "Bytes of this node's log that are not yet replicated to another node.",
    ["gateway"],
  ),

  ...DECLARED.flatMap(([, { metrics }]) => metrics),

  // Devices that this gateway serves, by tag.
  gauge(
    "tardigrade_group_devices",
    "Devices that this gateway serves, by tag; the group `*` is all of them.",
    ["group"],
  ),
  gauge("tardigrade_group_devices_online", "Online devices that this gateway serves, by tag.", ["group"]),
  counter("tardigrade_group_readings_total", "Readings from devices, by tag.", ["group"]),
  counter("tardigrade_group_errors_total", "Errors reported by devices, by tag.", ["group"]),
  counter("tardigrade_group_dropped_readings_total", "Readings that devices dropped, by tag.", ["group"]),
  gauge("tardigrade_group_processor_max_ratio", "Highest CPU load among the devices with a tag.", ["group"]),
  gauge(
    "tardigrade_group_outbox_max_ratio",
    "Highest outbox usage among the devices with a tag; at 1, readings are dropped.",
    ["group"],
  ),
  gauge(
    "tardigrade_group_signal_min_dbm",
    "Weakest radio signal among the online boards with a tag; absent if none of them reports one.",
    ["group"],
  ),
  gauge(
    "tardigrade_reading",
    "Latest reading of an online device, for the metrics listed in `prometheus.readings`.",
    ["device", "metric", "unit"],
  ),
  counter(
    "tardigrade_meter_total",
    "Latest reading of those metrics in `prometheus.readings` that are counters, for `rate()` and `increase()`.",
    ["device", "metric", "unit"],
  ),
  gauge(
    "tardigrade_state",
    "Present value of an online device's states in `prometheus.readings`. A boolean is 0 or 1, and a word is 1 for its `choice`.",
    ["device", "state", "choice"],
  ),
  gauge(
    "tardigrade_device_info",
    "Always 1. Join it by `device` to give readings and states a name, a place and a site.",
    ["device", "name", "place", "site"],
  ),

  // Segment log.
  counter("tardigrade_log_batches_total", "Batches committed to the segment log."),
  counter("tardigrade_log_records_total", "Records committed to the segment log."),
  counter("tardigrade_log_bytes_total", "Bytes of batches committed to the segment log."),
  counter(
    "tardigrade_log_torn_bytes_total",
    "Bytes of incomplete writes that were removed from the end of the log at start-up.",
  ),
  duration("tardigrade_log_sync_seconds", "Duration of one sync of the segment log to disk."),
  gauge("tardigrade_log_full", "1 while the disk is too full to write the log."),
  gauge("tardigrade_log_segments", "Number of segment files in the log."),
  gauge("tardigrade_log_start_offset_bytes", "Offset of the oldest record kept."),
  gauge("tardigrade_log_synced_offset_bytes", "Offset below which every record is on disk."),

  // Between the nodes of a cluster.
  counter("tardigrade_raft_elections_won_total", "Elections that this node won."),
  counter(
    "tardigrade_raft_snapshots_total",
    "Raft snapshots created for another node or received from one.",
    ["direction"],
  ),
  counter(
    "tardigrade_raft_state_failures_total",
    "Times that writing committed Raft entries to the state store failed and was retried.",
    ["operation"],
  ),
  counter(
    "tardigrade_peer_dropped_total",
    "Messages to other nodes that were dropped because the node is down or unknown, or its queue is full.",
    ["reason"],
  ),
  counter("tardigrade_peer_connections_ended_total", "Connections between nodes that ended or failed.", [
    "direction",
    "code",
  ]),

  // MQTT.
  counter(
    "tardigrade_broker_dropped_total",
    "MQTT messages dropped because a client or the broker did not read them in time.",
  ),
  counter("tardigrade_broker_client_errors_total", "MQTT connections ended by an error."),
  gauge("tardigrade_broker_clients", "MQTT clients connected to the embedded broker."),
  gauge("tardigrade_broker_links", "Other nodes whose brokers are linked to this one."),
  counter(
    "tardigrade_broker_link_dropped_total",
    "MQTT messages for another node that were dropped because its queue exceeded 10,000 messages, 16 MB or one minute.",
  ),
  counter(
    "tardigrade_history_repaired_total",
    "Readings that this node lacked, found by comparing its history with another node's, and added.",
  ),
  counter(
    "tardigrade_broker_unserved_total",
    "Times that the broker disconnected a sender because this node could not store its message.",
  ),

  // Serial links; the devices are those of the configuration, so they are few.
  counter(
    "tardigrade_serial_opens_total",
    "Times a serial port was opened; each after the first is a reopening.",
    ["device"],
  ),
  counter(
    "tardigrade_serial_failures_total",
    "Times that a serial port failed to open, disappeared or fell silent, by code.",
    ["device", "code"],
  ),
  counter("tardigrade_serial_frames_damaged_total", "Frames that arrived damaged over a serial line.", [
    "device",
  ]),
  counter(
    "tardigrade_serial_retries_total",
    "Serial frames that were sent again because they were not acknowledged.",
    ["device"],
  ),
  counter(
    "tardigrade_serial_refused_total",
    "Messages that were postponed because a serial link's queue was full.",
    ["device"],
  ),
  counter(
    "tardigrade_proxy_readings_refused_total",
    "Values from third-party or Firmata devices that were rejected because they are not a number of a known metric.",
  ),
  counter(
    "tardigrade_proxy_readings_dropped_total",
    "Readings from third-party or Firmata devices that were dropped because the queue was full. The loss is recorded in the log.",
  ),
  counter(
    "tardigrade_plain_left_out_total",
    "Payloads from third-party devices that were skipped because too many were waiting to be decoded.",
  ),
  counter(
    "tardigrade_plain_metrics_left_out_total",
    "Readings from third-party devices that were skipped because the device has too many metrics.",
  ),
  counter(
    "tardigrade_plugin_failures_total",
    "Messages and state changes that a plugin failed to process, by code.",
    ["plugin", "code"],
  ),
  counter(
    "tardigrade_policy_results_total",
    "Calls through resilience policies, by result. docs/library/policies.md lists the results.",
    ["policy", "result"],
  ),
  duration("tardigrade_plugin_call_seconds", "Duration of a plugin call, excluding time in the queue.", [
    "plugin",
  ]),

  // HTTP.
  counter("tardigrade_http_requests_total", "HTTP requests by route and status.", [
    "method",
    "route",
    "status",
  ]),
  gauge(
    "tardigrade_latency_last_minute_seconds",
    "Quantiles of each duration metric over the last minute, merged over its labels and accurate to 3 %.",
    ["of", "share"],
  ),
  duration("tardigrade_http_request_seconds", "Time to answer an HTTP request.", ["route"]),
  gauge("tardigrade_sse_clients", "Clients of the event stream."),
  counter("tardigrade_sse_events_total", "Events written to clients of the event stream."),
  counter("tardigrade_sse_closed_total", "Event streams ended, by reason.", ["reason"]),

  // Ourselves.
  counter(
    "tardigrade_metric_series_refused_total",
    "Samples that were dropped or counted under `other` because a metric had too many series.",
  ),
  gauge("tardigrade_build_info", "Always 1. The labels give the versions of Tardigrade and Node.js.", [
    "version",
    "node",
  ]),
  gauge(
    "tardigrade_machine_processor_ratio",
    "CPU load as a fraction of the machine's cores, or of the container's quota.",
  ),
  gauge("tardigrade_machine_memory_ratio", "Fraction of the machine's or container's memory that is in use."),
  gauge(
    "tardigrade_backup_time_seconds",
    "Time of the latest scheduled backup, in seconds since 1970, or 0 if there is none.",
  ),
  gauge("tardigrade_data_free_bytes", "Free space on the disk that holds the data folder."),
  gauge("tardigrade_data_size_bytes", "Size of the disk of the data folder."),
  gauge(
    "tardigrade_certificate_expiry_time_seconds",
    "Expiry time of a server certificate, in seconds since 1970.",
    ["server"],
  ),
  counter("process_cpu_seconds_total", "Total user and system CPU time spent in seconds."),
  gauge("process_resident_memory_bytes", "Resident memory size in bytes."),
  gauge("process_start_time_seconds", "Start time of the process since unix epoch in seconds."),
  gauge(
    "process_open_fds",
    "Number of open file descriptors, or 0 if the operating system does not report it.",
  ),
  gauge(
    "process_max_fds",
    "Maximum number of open file descriptors, or 0 if the operating system does not report it.",
  ),
  counter("tardigrade_process_cpu_seconds_total", "User and system CPU time of the process."),
  gauge("tardigrade_process_resident_memory_bytes", "Resident memory of the process."),
  gauge("tardigrade_process_heap_used_bytes", "Used JavaScript heap."),
  gauge(
    "tardigrade_process_event_loop_utilization_ratio",
    "Share of time the event loop was busy since the last scrape.",
  ),
  gauge(
    "tardigrade_process_event_loop_delay_p99_seconds",
    "99th percentile of timer lateness since the last scrape.",
  ),
  gauge("tardigrade_process_start_time_seconds", "Start of the process, seconds since 1970."),
];

const PREFIX = "tardigrade_";
const SUFFIX: Readonly<Record<MetricKind, string>> = {
  counter: "_total",
  gauge: "",
  duration: "_seconds",
  summary: "",
};

/** The name that rooms may use for short. */
export function shortName(row: MetricRow): string {
  if (/^(?:tardigrade_)?process_/.test(row.name)) return row.name;
  const suffix = SUFFIX[row.kind];
  const end = row.name.endsWith(suffix) ? row.name.length - suffix.length : row.name.length;
  return row.name.slice(PREFIX.length, end);
}

/** What is wrong with a row, for the table's own test and for rows given by a caller. */
export function problemOfRow(row: MetricRow): string | undefined {
  if (!/^(?:tardigrade|process)_[a-z][a-z0-9_]*$/.test(row.name))
    return `${row.name}: a name is tardigrade_ and lower case`;
  const suffix = SUFFIX[row.kind];
  if (!row.name.endsWith(suffix)) return `${row.name}: the name of a ${row.kind} ends in ${suffix}`;
  if ((row.kind === "gauge" || row.kind === "summary") && row.name.endsWith("_total"))
    return `${row.name}: only a counter ends in _total`;
  if (row.help.length < 10) return `${row.name}: a metric needs a help text`;
  for (const label of row.labels) {
    if (!/^[a-z][a-z0-9_]*$/.test(label) || label === "le" || label === "quantile") {
      return `${row.name}: no label may be called ${label}`;
    }
  }
  return undefined;
}

/** The value of every label in the series that takes up what exceeds a metric's limit. */
export const OTHER = "other";
