import { expect, test } from "vitest";
import { DeviceIndex } from "../../../host/model/device-index.ts";
import { EVERYTHING, visibleTo } from "../../../host/model/visible.ts";
import { observeFleet } from "../../../host/observe/fleet-metrics.ts";
import { createMetrics } from "../../../host/observe/metrics.ts";

test("a device brings no past into a group, another node's does not count, and readings are bounded", async () => {
  const device = (id: string, more: object) => ({
    ...{ id, state: "online", tags: ["old"], counts: { readings: 1000, errors: 0, dropped: 0 } },
    ...{ metrics: ["air/t", "rh"].map((name) => ({ name, unit: "", value: 1 })), ...more },
  });
  let devices = [device("a", {}), device("b", { servedBy: "other" }), device("c", {})];
  const metrics = createMetrics();
  observeFleet(metrics, { devices: () => devices as never }, { readings: ["*/air*t"], readingsMax: 1 });
  await metrics.metricsText();
  devices = devices.map((one) => ({ ...one, tags: ["new"], counts: { ...one.counts, readings: 1003 } }));
  const text = await metrics.metricsText();
  expect(text).toContain('tardigrade_group_readings_total{group="new"} 6\n');
  expect(text).not.toContain('tardigrade_group_devices{group="old"}');
  expect(text.match(/^tardigrade_reading\{.*/gm)).toEqual([
    'tardigrade_reading{device="a",metric="air/t",unit=""} 1',
  ]);
  expect(text).toContain("tardigrade_metric_series_refused_total 2\n");
});

test("the reading of a counter is a counter for Prometheus too", async () => {
  const own = ["counter", "total", "measurement"].map((kind) => ({ name: kind, unit: "L", value: 7, kind }));
  const devices = [
    { id: "a", state: "online", counts: { readings: 0, errors: 0, dropped: 0 }, metrics: own },
  ];
  const metrics = createMetrics();
  observeFleet(metrics, { devices: () => devices as never }, { readings: ["*"], readingsMax: 9 });
  await metrics.metricsText();
  expect((await metrics.metricsText()).match(/^(# TYPE )?tardigrade_meter_total.*/gm)).toEqual([
    "# TYPE tardigrade_meter_total counter",
    'tardigrade_meter_total{device="a",metric="counter",unit="L"} 7',
  ]);
});

test("a group's signal is that of its weakest online board, and a group without radios has none", async () => {
  const devices = [
    { state: "online", tags: ["near"], resources: { signalDbm: -50 } },
    { state: "online", resources: { signalDbm: -80 } },
    { state: "offline", tags: ["near"], resources: { signalDbm: -95 } },
    { state: "online", tags: ["wired"], resources: {} },
  ].map((one, id) => ({ ...one, id, counts: { readings: 0, errors: 0, dropped: 0 } }));
  const metrics = createMetrics();
  observeFleet(metrics, { devices: () => devices as never }, { readings: [], readingsMax: 1 });
  expect((await metrics.metricsText()).match(/^tardigrade_group_signal.*/gm)).toEqual([
    'tardigrade_group_signal_min_dbm{group="*"} -80',
    'tardigrade_group_signal_min_dbm{group="near"} -50',
  ]);
});

test("states have series, except for free text, and a device's name is a series of its own", async () => {
  const device = {
    id: "a",
    state: "online",
    label: "Ice cream",
    counts: { readings: 0, errors: 0, dropped: 0 },
    metrics: [],
    states: [
      { name: "mode", accepts: { choices: ["cool", "off"] } },
      { name: "note", kind: "text" },
    ],
    reported: { door: true, limit: -18.5, mode: "off", note: "anything" },
  };
  const metrics = createMetrics();
  const devices = () => [device, { ...device, id: "b" }] as never;
  observeFleet(metrics, { devices }, { readings: ["a/*"], readingsMax: 9, site: "shop" });
  expect((await metrics.metricsText()).match(/^tardigrade_(state|device_info)\{.*/gm)).toEqual([
    'tardigrade_state{device="a",state="door",choice=""} 1',
    'tardigrade_state{device="a",state="limit",choice=""} -18.5',
    'tardigrade_state{device="a",state="mode",choice="cool"} 0',
    'tardigrade_state{device="a",state="mode",choice="off"} 1',
    'tardigrade_device_info{device="a",name="Ice cream",place="",site="shop"} 1',
  ]);
});

test("a limited scrape has the lines of its devices from the whole one, and builds no other device", async () => {
  const [counts, own] = [
    { readings: 0, errors: 0, dropped: 0 },
    [{ name: "t", unit: "", value: 7, kind: "counter" }],
  ];
  const all = ["a", "b"].map((id) => ({ id, state: "online", counts, metrics: own, label: `"${id}"` }));
  const built: string[] = [];
  const devices = (_choice: unknown, visible = EVERYTHING) =>
    all.filter(({ id }) => visible.has(id) && built.push(id)) as never;
  const metrics = createMetrics();
  observeFleet(metrics, { devices }, { readings: ["*"], readingsMax: 9 });
  for (const device of ["a", "b"]) metrics.meter.count("serial_opens", { device });
  const whole = await metrics.metricsText();
  built.length = 0;
  const textFor = (tag: string) =>
    metrics.metricsText(visibleTo([tag], new DeviceIndex().set("a", { tags: ["own"] })));
  const limited = await textFor("own");
  expect(limited.match(/^\w.*/gm)).toEqual(whole.match(/^.*device="a".*/gm));
  expect(limited.match(/^#.*/gm)?.filter((line) => whole.includes(line))).toHaveLength(8);
  expect([built, await textFor("other")]).toEqual([["a"], ""]);
});
