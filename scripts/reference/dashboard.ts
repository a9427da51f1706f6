/**
 * The Grafana dashboard: the golden signals first, then RED and USE of each part. It needs no recording
 * rules.
 */

type Panel = readonly [title: string, unit: string, expr: string, legend: string];

const now = (name: string, more = "") => `tardigrade_${name}{instance=~"$instance"${more}}`;
const rate = (name: string, more = "") => `rate(${now(name, more)}[$__rate_interval])`;
const sum = (label: string, of: string) => `sum by (${label}) (${of})`;
const p99 = (label: string, name: string) =>
  `histogram_quantile(0.99, ${sum(`le, ${label}`, rate(`${name}_seconds_bucket`))})`;

const named = (of: string) => `${of} * on (instance, device) group_left (name, place) ${now("device_info")}`;

const ROWS: Readonly<Record<string, readonly Panel[]>> = {
  "Golden signals": [
    ["Traffic: readings a second", "short", rate("readings_total"), "instance"],
    ["Errors a second", "short", sum("code", rate("errors_total")), "code"],
    ["Latency: sync to disk, p99", "s", p99("instance", "log_sync"), "instance"],
    ["Saturation: event loop", "percentunit", now("process_event_loop_utilization_ratio"), "instance"],
  ],
  "Values (those in the setting prometheus.readings)": [
    ["Readings", "none", named(now("reading", ',metric=~"$metric"')), "name place metric unit"],
    ["States", "none", named(now("state")), "name place state choice"],
  ],
  "Device groups (* is all devices)": [
    [
      "Online",
      "percentunit",
      `${sum("group", now("group_devices_online"))} / ${sum("group", now("group_devices"))}`,
      "group",
    ],
    ["Readings a second", "short", sum("group", rate("group_readings_total")), "group"],
    ["Errors a second", "short", sum("group", rate("group_errors_total")), "group"],
    ["Dropped readings a second", "short", sum("group", rate("group_dropped_readings_total")), "group"],
    ["Busiest processor", "percentunit", `max by (group) (${now("group_processor_max_ratio")})`, "group"],
    ["Fullest outbox", "percentunit", `max by (group) (${now("group_outbox_max_ratio")})`, "group"],
    ["Commands a second", "short", sum("state", rate("commands_total")), "state"],
    ["Command to answer, p99", "s", p99("instance", "command"), "instance"],
  ],
  Gateways: [
    ["Processor", "percentunit", now("machine_processor_ratio"), "instance"],
    ["Memory", "percentunit", now("machine_memory_ratio"), "instance"],
    ["Disk space", "percentunit", `1 - ${now("data_free_bytes")} / ${now("data_size_bytes")}`, "instance"],
    ["Disk busy syncing", "percentunit", rate("log_sync_seconds_sum"), "instance"],
  ],
  Links: [
    ["MQTT clients", "short", now("broker_clients"), "instance"],
    ["Serial failures a second", "short", sum("device", rate("serial_failures_total")), "device"],
    ["Not yet forwarded", "bytes", now("forwarder_backlog_bytes"), "instance"],
    [
      "Not yet on another box",
      "bytes",
      `max by (instance) (${now("copy_backlog_bytes")} or 0 * ${now("ready")})`,
      "instance",
    ],
  ],
  "HTTP endpoints": [
    ["Requests", "reqps", sum("route", rate("http_requests_total")), "route"],
    ["Refused or failed", "reqps", sum("status", rate("http_requests_total", ',status=~"[45].."')), "status"],
    ["Duration, p99", "s", p99("route", "http_request"), "route"],
    ["Event streams", "short", now("sse_clients"), "instance"],
  ],
};

const [ACROSS, WIDTH, HEIGHT] = [4, 6, 7];
const datasource = { type: "prometheus", uid: "$datasource" };

export function dashboardJson(): string {
  const panels: object[] = [];
  let y = 0;
  for (const [row, charts] of Object.entries(ROWS)) {
    panels.push({ type: "row", title: row, collapsed: false, gridPos: { x: 0, y, w: ACROSS * WIDTH, h: 1 } });
    const width = (WIDTH * ACROSS) / Math.min(charts.length, ACROSS);
    for (const [at, [title, unit, expr, legend]] of charts.entries())
      panels.push({
        ...{ type: "timeseries", title, datasource },
        gridPos: {
          x: (at % ACROSS) * width,
          y: y + 1 + Math.floor(at / ACROSS) * HEIGHT,
          w: width,
          h: HEIGHT,
        },
        fieldConfig: {
          defaults: { unit, ...(unit !== "none" && { min: 0 }), ...(unit === "percentunit" && { max: 1 }) },
          overrides: [],
        },
        targets: [{ refId: "A", expr, legendFormat: legend.replace(/\w+/g, "{{$&}}") }],
      });
    y += 1 + Math.ceil(charts.length / ACROSS) * HEIGHT;
  }
  const gateways = {
    name: "instance",
    label: "Gateway",
    type: "query",
    datasource,
    query: "label_values(tardigrade_ready, instance)",
  };
  const metrics = {
    ...gateways,
    name: "metric",
    label: "Reading",
    query: "label_values(tardigrade_reading, metric)",
  };
  const dashboard = {
    ...{ uid: "tardigrade", title: "Tardigrade", schemaVersion: 39, graphTooltip: 1, refresh: "1m" },
    time: { from: "now-6h", to: "now" },
    templating: {
      list: [
        { name: "datasource", label: "Prometheus", type: "datasource", query: "prometheus" },
        ...[gateways, metrics].map((one) => ({
          ...one,
          refresh: 2,
          multi: true,
          includeAll: true,
          allValue: ".*",
        })),
      ],
    },
    panels: panels.map((panel, at) => ({ id: at + 1, ...panel })),
  };
  return `${JSON.stringify(dashboard, undefined, 2)}\n`;
}
