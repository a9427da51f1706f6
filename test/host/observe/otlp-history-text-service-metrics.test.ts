/** What other programs get: OpenTelemetry's records, exported history, Home Assistant's entities and gauges. */
import { describe, expect, test } from "vitest";
import { observeFleet } from "../../../host/observe/fleet-metrics.ts";
import { TEXT_FORMATS } from "../../../host/observe/history-text.ts";
import { controlOf, eventOf, sensorOf } from "../../../host/observe/home-assistant-entities.ts";
import { redact } from "../../../host/observe/logger.ts";
import { createMetrics, type Metrics } from "../../../host/observe/metrics.ts";
import { deviceRecord, ownRecord } from "../../../host/observe/otlp/logs.ts";
import { metricData } from "../../../host/observe/otlp/metrics.ts";
import { hrTime, Resources } from "../../../host/observe/otlp/resources.ts";
import { readableSpan } from "../../../host/observe/otlp/spans.ts";
import { observeService } from "../../../host/observe/service-metrics.ts";

describe("OpenTelemetry", () => {
  const resources = new Resources({ site: "s", gateway: "attic", version: "1" }, (id) =>
    id === "a" ? { app: "pump", version: "2" } : undefined,
  );
  const record = (said: object, traceId?: string) =>
    deviceRecord(Object({ type: "log", row: { id: "a" }, timeMs: 1500, name: "door", ...said }), {
      traceId,
      nowMs: 2000,
      resources,
    });

  test("gets the severity numbers of its data model", () => {
    const numbers = ["trace", "debug", "info", "warn", "warning", "error", "critical", "fatal", "other"].map(
      (severity) => record({ severity }).severityNumber,
    );
    expect(numbers).toEqual([1, 5, 9, 13, 13, 17, 19, 21, 0]);
  });

  test("gets a device's app as a service, and an event with its name and value", () => {
    const { resource, ...event } = record({ type: "event", value: false }, "t1");
    expect(event).toMatchObject({
      eventName: "door",
      body: "door",
      attributes: { "device.id": "a", value: false },
      hrTime: [1, 500_000_000],
      hrTimeObserved: [2, 0],
      spanContext: { traceId: "t1" },
      droppedAttributesCount: 0,
    });
    expect([
      record({ text: "Hi" }).eventName,
      resource === resources.device("a"),
      resource.attributes["service.name"],
      resources.device("b").attributes["service.name"],
    ]).toEqual([undefined, true, "pump", "device"]);
    const own = ownRecord(
      { timeMs: 0, level: "info", message: "Up", fields: { trace: "t1", port: 1 } },
      resource,
    );
    expect([Object.entries(own.attributes), own.spanContext?.traceId, hrTime(-5), hrTime(1000.0014)]).toEqual(
      [[["port", 1]], "t1", [0, 0], [1, 1000]],
    );
  });

  test("gets spans with their ends, their parents, their links and their errors", () => {
    const span = (more: object) =>
      readableSpan(
        Object({ traceId: "t", spanId: "s", startMs: 1000, durationMs: 2000, ...more }),
        Object({ device: "a", boot: 1, seq: 2 }),
        resources,
      );
    const rest = { ended: true, droppedAttributesCount: 0, droppedEventsCount: 0, droppedLinksCount: 0 };
    expect(span({ hop: "store", parentId: "p", linkId: "l", error: "Full" })).toMatchObject({
      ...rest,
      endTime: [3, 0],
      parentSpanContext: { spanId: "p" },
      links: [{ context: { spanId: "l" } }],
      status: { code: 2, message: "Full" },
      resource: resources.gateway,
    });
    const { links, status, resource, attributes } = span({ hop: "callback" });
    expect([links, status, resource === resources.device("a"), Object.values(attributes)]).toEqual([
      [],
      { code: 0 },
      true,
      ["a", "1/2"],
    ]);
  });

  test("gets the counts between a histogram's bounds, and a counter as a sum that only grows", () => {
    const bucket = (le: unknown, value: number) => ({
      metricName: "x_seconds_bucket",
      labels: { le },
      value,
    });
    const families = [
      {
        name: "x_seconds",
        type: "histogram",
        values: [
          bucket(1, 2),
          bucket(5, 3),
          bucket("+Inf", 7),
          { metricName: "x_seconds_sum", labels: {}, value: 40 },
        ],
      },
      { name: "y_bytes_total", type: "counter", values: [{ labels: {}, value: 1 }] },
      { name: "z", type: "histogram", values: [] },
    ];
    expect(metricData(Object(families), { fromMs: 0, toMs: 1 })).toMatchObject([
      {
        descriptor: { unit: "s" },
        dataPoints: [{ value: { buckets: { boundaries: [1, 5], counts: [2, 1, 4] }, sum: 40, count: 7 } }],
      },
      { descriptor: { unit: "By" }, isMonotonic: true },
    ]);
  });
});

test.each([
  ["csv", "day", "03-01,a,x y,3,2,4,2,false\r\n"],
  [
    "influx",
    "hour",
    'reading_hour,device=a,metric=x\\ y,site=s mean=3,min=2,max=4,count=2i,unit="V" 5000000\n',
  ],
  ["xlsx", "hour", '[5,"a","x y",3,2,4,2,false]\n'],
  ["xlsx", "raw", '[5,"a","x y",6,false]\n'],
] as const)("history as %s by %s", (format, resolution, line) => {
  const point = { timeMs: 5, sum: 6, count: 2, min: 2, max: 4, name: "03-01" };
  expect(
    TEXT_FORMATS[format].lines(
      { device: "a", metric: "x y", site: "s", unit: "V", estimated: [] },
      resolution,
      [point],
    ),
  ).toEqual([line]);
});

test("InfluxDB gets the readings of one millisecond a nanosecond apart, and none that is not finite", () => {
  const points = [
    [1, 1],
    [1.2, 2],
    [1, Number.NaN],
    [2, 3],
  ].map(([timeMs, sum]) => Object({ timeMs, sum }));
  expect(
    TEXT_FORMATS.influx.lines({ device: "a", metric: "t" }, "raw", points).map((line) => line.slice(26)),
  ).toEqual(["value=1 1000000\n", "value=2 1000001\n", "value=3 2000000\n"]);
});

describe("Home Assistant", () => {
  const entity = (state: object, value: boolean | number | string, isSettable = true) =>
    controlOf({ name: "x", kind: "state", ...state }, value, { unique: "u", set: "topic", isSettable });

  test("gets a control for what can be set, and otherwise a sensor", () => {
    expect(entity({ unit: "m3" }, 1)).toMatchObject({
      platform: "number",
      command_topic: "topic",
      min: -1e15,
      max: 1e15,
      step: 0.001,
      unit_of_measurement: "m³",
    });
    expect(entity({}, true)).toMatchObject({
      platform: "switch",
      payload_on: '{"x":true}',
      payload_off: '{"x":false}',
    });
    expect(entity({ class: "moisture" }, "a")).toMatchObject({
      platform: "text",
      value_template: expect.stringContaining("default('')"),
    });
    expect(
      [entity({ class: "moisture" }, true), entity({ isReadOnly: true }, 1), entity({}, 1, false)].map(
        ({ platform, command_topic }) => command_topic ?? platform,
      ),
    ).toEqual(["binary_sensor", "sensor", "sensor"]);
  });

  test("inverts a state only under a class, and gives money a class only as a total", () => {
    const isInverted = (state: object) =>
      String(entity(state, true, false).value_template).includes("true: 'OFF'");
    expect(
      [{ class: "door", isInverted: true }, { class: "door" }, { isInverted: true }].map(isInverted),
    ).toEqual([true, false, false]);
    const money = (kind: string) =>
      sensorOf(Object({ name: "x", unit: "EUR", class: "monetary", kind }), "u");
    expect(
      ["counter", "total", "measurement"]
        .map(money)
        .map(({ device_class, state_class }) => [device_class, state_class]),
    ).toEqual([
      ["monetary", "total"],
      ["monetary", "total"],
      [undefined, "measurement"],
    ]);
    expect(
      ["doorbell", "x"].map((named) => eventOf({ name: "e", class: named }, "u", "t").device_class),
    ).toEqual(["doorbell", undefined]);
  });
});

test("a log keeps 64 fields, 64 items, 4,096 characters and six levels", () => {
  const fields = (count: number) =>
    Object.fromEntries(Array.from({ length: count }, (_, at) => [`f${at}`, at]));
  const nested = (depth: number): unknown => (depth === 0 ? 1 : [nested(depth - 1)]);
  for (const whole of [fields(64), { a: Array(64).fill(1), b: "x".repeat(4096), c: nested(6) }])
    expect(redact(whole)).toEqual(whole);
  expect(redact(fields(65))).toEqual({ ...fields(64), more: "1 fields left out" });
  expect(redact({ a: Array(65).fill(1), b: "x".repeat(4097), c: nested(7) })).toEqual({
    a: [...Array(64).fill(1), "[1 more]"],
    b: `${"x".repeat(4096)}…`,
    c: [[[[[["[deeper]"]]]]]],
  });
});

describe("a scrape", () => {
  /** Returns the series whose names begin like this, without the common prefix. */
  async function scrape(metrics: Metrics, start: string): Promise<string[]> {
    return (await metrics.metricsText()).match(new RegExp(`(?<=^tardigrade_)(${start}).*`, "gm")) ?? [];
  }

  test("has the gateway's gauges", async () => {
    const metrics = createMetrics();
    const info = {
      totals: { devices: 3, online: 2 },
      log: { segments: 4, startOffset: 5, syncedOffset: 6 },
      shared: { copies: [{ gateway: "barn", behindBytes: 7 }] },
      forwarder: { connected: true, backlogBytes: 8 },
    };
    let health: object = {
      ready: true,
      resources: { machineShare: 0.5, memoryBytes: 8, memoryFreeBytes: 2 },
    };
    const stop = observeService(
      metrics,
      Object({
        info: () => info,
        health: () => health,
        histograms: () => [],
        alerts: () => [{}, {}, { clearedMs: 1 }],
        crashes: () => ({ releases: [], crashes: [] }),
      }),
    );
    expect(await scrape(metrics, "")).toEqual(
      expect.arrayContaining([
        "devices 3",
        "devices_online 2",
        "log_segments 4",
        "log_start_offset_bytes 5",
        "log_synced_offset_bytes 6",
        'copy_backlog_bytes{gateway="barn"} 7',
        "forwarder_backlog_bytes 8",
        "forwarder_connected 1",
        "ready 1",
        "machine_processor_ratio 0.5",
        "machine_memory_ratio 0.75",
        "alerts_active 2",
      ]),
    );
    health = {};
    info.forwarder.connected = false;
    expect(
      (await scrape(metrics, "ready|machine|forwarder_connected")).map((line) => line.slice(-2)),
    ).toEqual([" 0", " 0", " 0", " 0"]);
    stop();
    info.totals.devices = 9;
    expect(await scrape(metrics, "devices ")).toEqual(["devices 3"]);
  });

  test("has what each group has added, and its busiest online board", async () => {
    const device = (state: string, processorShare: number) => ({
      id: state,
      state,
      counts: { readings: 5, errors: 5, dropped: 5 },
      resources: { processorShare },
    });
    const devices = [device("online", 0.25), device("offline", 1)];
    const metrics = createMetrics();
    observeFleet(metrics, { devices: () => Object(devices) }, { readings: [], readingsMax: 1 });
    Object.assign(devices[0]?.counts ?? {}, { readings: 1, errors: 6, dropped: 7 });
    await metrics.metricsText();
    expect((await scrape(metrics, "group")).map((line) => line.replace('{group="*"}', "")).sort()).toEqual([
      "group_devices 2",
      "group_devices_online 1",
      "group_dropped_readings_total 2",
      "group_errors_total 1",
      "group_outbox_max_ratio 0",
      "group_processor_max_ratio 0.25",
      "group_readings_total 0",
    ]);
  });

  test.each([
    ["a/level", 1],
    ["a/lev", 0],
    ["*e*e*", 1],
    ["*l*l*l", 0],
    ["*x*", 0],
    ["b*", 0],
    ["a/level*l", 0],
  ])("with the pattern %s has %i readings", async (pattern, count) => {
    const devices = [
      {
        id: "a",
        state: "online",
        counts: { readings: 0, errors: 0, dropped: 0 },
        metrics: [{ name: "level", unit: "", value: 0, kind: "counter" }],
      },
    ];
    const metrics = createMetrics();
    observeFleet(metrics, { devices: () => Object(devices) }, { readings: [pattern], readingsMax: 1 });
    expect(await scrape(metrics, "reading{|meter_total{|device_info{")).toHaveLength(3 * count);
  });

  test("has a duration's buckets from half a millisecond to 30 s, and the figures of the process", async () => {
    const sample = {
      residentBytes: 1,
      heapUsedBytes: 2,
      cpuSeconds: 3,
      eventLoopUtilization: 0.5,
      eventLoopDelayP99Seconds: 0.25,
    };
    const metrics = createMetrics({
      probe: Object({ sample: () => sample }),
      clock: Object({ wallMs: () => 7000 }),
    });
    for (const ms of [0, 1000, -1, Number.POSITIVE_INFINITY]) metrics.meter.duration("log_sync", ms);
    expect(
      (await scrape(metrics, "log_sync_seconds")).map((line) => line.replace(/^\w+|\{le=|[}"]/g, "")).join(),
    ).toBe(
      "0.0005 1,0.001 1,0.0025 1,0.005 1,0.01 1,0.025 1,0.05 1,0.1 1,0.25 1,0.5 1,1 2,2.5 2,10 2,30 2,+Inf 2, 1, 2",
    );
    sample.cpuSeconds = 1;
    expect((await scrape(metrics, "process")).sort()).toEqual([
      "process_cpu_seconds_total 3",
      "process_event_loop_delay_p99_seconds 0.25",
      "process_event_loop_utilization_ratio 0.5",
      "process_heap_used_bytes 2",
      "process_resident_memory_bytes 1",
      "process_start_time_seconds 7",
    ]);
  });
});
