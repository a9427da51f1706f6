// @module-tag slow
// @module-tag own-process
/** A device's page: its facts, readings, states and their timeline, health, names and raw messages. */
import "../../support/page/window.ts";
import { describe, expect, test } from "vitest";
import { BoardHealth } from "../../../host/ui/components/health.tsx";
import { Recovery } from "../../../host/ui/components/recovery.tsx";
import { Consumption, Periods } from "../../../host/ui/pages/device/consumption.tsx";
import { Daily } from "../../../host/ui/pages/device/daily.tsx";
import { Device } from "../../../host/ui/pages/device/device.tsx";
import { Histograms } from "../../../host/ui/pages/device/histograms.tsx";
import { Naming } from "../../../host/ui/pages/device/naming.tsx";
import { RawMessages, UnmatchedTopics } from "../../../host/ui/pages/device/raw-messages.tsx";
import { Timeline } from "../../../host/ui/pages/device/timeline.tsx";
import { store } from "../../../host/ui/store.ts";
import { stateText } from "../../../host/ui/values.ts";
import {
  all,
  attributes,
  click,
  download,
  fill,
  find,
  fire,
  has,
  lacks,
  shows,
  styles,
  unfold,
} from "../../support/page/screen.ts";
import {
  ADAPTER_BOOT,
  alert,
  device,
  given,
  logInAs,
  metric,
  setStore,
  show,
  times,
} from "../../support/page/view.ts";
import {
  HOUR,
  hold,
  isReadEvery,
  location,
  MINUTE,
  NOW_MS,
  pass,
  reads,
  refusal,
  SECOND,
  serve,
  writes,
} from "../../support/page/window.ts";

describe("the page", () => {
  async function page(more: object): Promise<void> {
    await given({ devices: [device("a", more)] });
    await show(Device, { id: "a" });
  }

  test("says when the device is unknown", async () => {
    await show(Device, { id: "a" });
    has("No device a No device with this id");
    await setStore({ connection: "connecting" });
    shows("Loading …");
  });

  test("shortens the lists of a device with many values, and finds the rest", async () => {
    const names = Array.from({ length: 40 }, (_, at) => `n${at}`);
    const metrics = names.map((name) => metric(name, 1));
    await page({ metrics, commands: names, commandLabels: { n39: "Test cellar" } });
    expect(all("[data-metric]")).toHaveLength(6);
    lacks("Test cellar");
    await click("Show all 40 readings");
    expect(all("[data-metric]")).toHaveLength(40);
    await fill({ "Find a value, setting or command": "CELLAR test" });
    has("Test cellar");
    has("No readings match.");
  });

  test("shows a stopped app's states as unknown, and offers only its restart", async () => {
    const states = [{ name: "level" }, { name: "pump" }];
    await page({ stopped: "APP_ISOLATED", commands: ["flush"], states, reported: { pump: false } });
    has("■ stopped");
    has("[Pump off] [Level unknown]");
    has("Restart app");
    lacks("Flush");
  });

  test("follows a total, of which no event tells", async () => {
    const totals = (value: number) => ({ totals: [{ name: "starts", value, unit: "" }] });
    await page(totals(40));
    has("starts 40 stored on the board");
    serve({ "api/devices/a": device("a", totals(47)) });
    await pass(10 * SECOND);
    has("starts 47 stored on the board");
  });

  test("has a board's facts and pins", async () => {
    const counts = { readings: 1200, dropped: 1, possibleGaps: 1 };
    const pins = [
      { pin: 127, mode: 2, value: 1 },
      { pin: 128, mode: 4, value: 0 },
      { pin: 130, mode: 9 },
    ];
    await page({
      label: "Tank",
      place: "barn",
      tags: ["x", "y"],
      chipId: "c1",
      isOutOfService: true,
      lastSeenMs: NOW_MS - 5000,
      counts,
      pins,
    });
    shows(
      `Id a Service Out of service Place barn Tags x, y Last seen 5 s ago Firmware greenhouse 1.0 on pico, chip c1 Boot 3
      Readings 1,200 Dropped 1 because its outbox was full Possibly lost 1 at most, in power failures`,
      "dl",
    );
    shows("Tank ● online out of service", "h1");
    shows("127 output 1 ADC 0 analog ADC 2 9", ".pins");
    lacks("Raw messages");
    has("No readings This device's firmware declares no metric.");
  });

  test("of a third-party device has its raw messages, and its command set further down", async () => {
    await page({
      board: "shelly",
      app: "shelly",
      boot: ADAPTER_BOOT,
      commands: ["set", "reboot"],
      reported: {},
    });
    shows("Last seen now Firmware shelly 1.0 Readings 100 Dropped 0 Possibly lost 0", "dl");
    has("a ● online [Reboot] About this device");
    has("Raw messages");
    has("[Add] [Set] Log");
    lacks("Pins");
  });

  test("counts the device's own open alerts, and can leave out all that operates it", async () => {
    const own = (id: string) => alert(id, { devices: ["a"] });
    await given({ alerts: [own("1"), alert("2", { devices: ["b"] })] });
    serve({
      "api/devices/a/notes": { notes: [] },
      "api/devices/a/shadow": { reported: { fan: true }, delta: {} },
    });
    const props = { device: device("a", { commands: ["set"] }) };
    await show(Daily, props);
    shows("a ● online (bad) 1 alert Alert 1. Controls Notes", "h1, h2");
    has("[Set]");
    await given({ alerts: [own("1"), own("2")] });
    await show(Daily, { ...props, mayOperate: false });
    shows("a ● online (bad) 2 alerts Alert 1. Alert 2.", "h1, h2, .commands");
  });

  test("draws the metrics and states whose cards are pressed", async () => {
    const more = {
      metrics: [metric("temp", 5, "Cel"), metric("pH", 7)],
      reported: { fan: true, mode: "eco" },
    };
    await show(Daily, { device: device("a", more) });
    shows("(pressed)[Temp 5 °C now] [pH 7 now] (pressed)[Fan on] [Mode eco]", "fieldset.tiles");
    for (const at of [1, 0, 3, 2]) await fire(find("fieldset.tiles button", at), "click");
    expect(location.hash).toBe("#/?metric=pH&state=mode");
    has("Readings Compare with other devices<#/charts?state=mode&s=a.pH>");
    has("States Mode Waiting for the gateway …");
    await show(Daily, { device: device("a", { reported: { fan: true }, state: "offline" }) });
    has("offline (pressed)[Fan on before it went offline] States [15 min] [1 h] (pressed)[24 h]");
    shows("on", ".value.quiet");
  });
});

describe("a state's timeline", () => {
  const PATH = "api/devices/a/states";
  const change = (minutes: number, value: unknown) => ({ timeMs: NOW_MS - minutes * MINUTE, value });
  function timeline(changes: object[], more: object = {}, answer: object = {}, to = "") {
    serve({ [PATH]: { changes, ...answer } });
    return show(Timeline, {
      device: device("a", more),
      name: "fan",
      range: { from: to ? String(NOW_MS - HOUR) : "1h", to },
    });
  }

  test("has a stretch for each value within the range, and sums them up", async () => {
    await timeline(
      [change(90, true), change(70, false), change(45, true), change(30, null), change(15, false)],
      {},
      { olderMs: NOW_MS - HOUR },
    );
    shows(
      "11:00 now off for 30 min unknown for 15 min on for 15 min 4 values in this range [Save all as CSV]",
    );
    expect(styles(".band span")).toEqual([
      { left: "min(0%, 100% - 2px)", width: "25%", background: "var(--line)", zIndex: 0 },
      { left: "min(25%, 100% - 2px)", width: "25%", background: "var(--series-1)", zIndex: 1 },
      { left: "min(50%, 100% - 2px)", width: "25%", background: "transparent", zIndex: 0 },
      { left: "min(75%, 100% - 2px)", width: "25%", background: "var(--line)", zIndex: 0 },
    ]);
    await unfold();
    has("2026-03-01 11:15:00 on for 15 min 2026-03-01 10:50:00 off for 25 min [Save");
    expect((await download("Save all as CSV")).slice(0, 3)).toEqual([
      "a-fan-2026-03-01-1100-to-2026-03-01-1200.csv",
      "time,value,meaning",
      "2026-03-01T11:00:00.000Z,false,off",
    ]);
    expect(reads()).toEqual([`${PATH}?state=fan&from=${NOW_MS - HOUR}`]);
    expect(await isReadEvery(MINUTE, PATH)).toBe(true);
  });

  test("is unknown since the device went offline, and gives other values their own colours", async () => {
    const changes = [change(1, "a"), { timeMs: NOW_MS - MINUTE + 1900, value: "b" }];
    await timeline(
      changes,
      { state: "offline", lastSeenMs: NOW_MS - MINUTE + 3900 },
      { olderMs: NOW_MS },
      String(NOW_MS),
    );
    has("11:00 12:00 a for 1.9 s b for 2 s unknown for 56 s 3 values in this range; zoom in for older ones");
    expect(styles(".swatch")).toEqual(
      ["var(--series-0)", "var(--series-1)", "transparent"].map((background) => ({ background })),
    );
    expect((await download("Save all as CSV"))[4]).toBe("2026-03-01T11:59:03.900Z,,unknown");
  });

  test("lists only the last hundred changes, and sums up eight values", async () => {
    await timeline(times(101, (at) => change(50 - at / 10, at)));
    await unfold();
    expect([all("li").length, all(".swatch").length, find("li strong", -1).textContent]).toEqual([
      100,
      8,
      "1",
    ]);
  });
});

describe("consumption", () => {
  const PATH = "api/devices/a/consumption";
  const periods = [
    { name: "2026-02-27", fromMs: 1, amount: -1, isEstimated: true },
    { name: "2026-02-28", fromMs: 2 },
    { name: "2026-03-01", fromMs: 3, amount: 3, isUncertain: true },
  ];
  const answer = {
    device: "a",
    metric: "energy",
    unit: "kW.h",
    by: "day",
    timeZone: "Europe/Berlin",
    total: 2,
    periods,
  };
  const meters = device("a", {
    metrics: [
      metric("t", 1),
      metric("energy", 1, "", { kind: "counter" }),
      metric("water", 1, "", { kind: "total" }),
    ],
  });

  test("has a bar and a row for each period", async () => {
    serve({ [PATH]: answer });
    await show(Periods, { path: PATH });
    shows(`3 kWh today, 2 kWh in all, and at most 3 kWh in one day. Times are in Europe/Berlin.
      A striped bar is estimated, incomplete or uncertain. 27 28 01 Table Period Amount Remarks
      2026-03-01 3 kWh uncertain 2026-02-28 – no readings 2026-02-27 -1 kWh estimated [Save as CSV]`);
    expect(styles(".bars span")).toEqual([
      { bottom: "0%", height: "25%" },
      { bottom: "25%", height: "0%" },
      { bottom: "25%", height: "75%" },
    ]);
    expect(attributes(".bars span", "class")).toEqual(["doubtful", undefined, "doubtful"]);
    expect((await download("Save as CSV")).slice(0, 3)).toEqual([
      "a-energy-2026-03-01-1200.csv",
      "day,kWh,remarks",
      "2026-02-27,-1,estimated",
    ]);
    serve({ [PATH]: { ...answer, by: "hour", periods: [{ name: "2026-03-01 13:00" }] } });
    expect(await isReadEvery(MINUTE, PATH)).toBe(true);
    has("No reading this hour, 2 kWh in all, and at most 0 kWh in one hour.");
    shows("13", ".bars");
    expect(styles(".bars span")).toEqual([{ bottom: "0%", height: "0%" }]);
  });

  test("is read for the chosen meter and periods", async () => {
    await show(Consumption, { device: meters });
    shows("Consumption {energy} [24 hours] (pressed)[31 days] [12 months] Waiting for the gateway …");
    await fill({ Meter: "water" });
    await click("12 months");
    expect(reads().at(-1)).toBe(`${PATH}?metric=water&by=month`);
  });

  test("is corrected in the meter's own time zone, and read again afterwards", async () => {
    const route = "api/devices/a/corrections";
    const one = { metric: "energy", kind: "replaced", timeMs: NOW_MS, by: "bob" };
    const corrections = [
      { ...one, id: 1, timeMs: 0, undone: { by: "ann" } },
      { ...one, id: 2, comment: "New" },
      { ...one, metric: "water" },
    ];
    serve({
      [PATH]: { ...answer, doubts: [{ timeMs: NOW_MS, value: 0.1 + 0.2, verdict: "a glitch" }] },
      [route]: { corrections },
      [`POST ${route}`]: {},
      [`POST ${route}/undo`]: {},
    });
    await show(Consumption, { device: meters });
    shows(
      `1 doubtful reading and 2 corrections 2026-03-01 13:00:00 0.3 kWh a glitch [Correct]
      The meter was replaced at 2026-03-01 13:00:00. bob: New [Undo]
      The meter was replaced at 1970-01-01 01:00:00. bob (undone by ann) [Add a correction]`,
      ".corrections",
    );
    has("1970", "s");
    await click("Correct the reading at 2026-03-01 13:00:00");
    await click("Save");
    await click("Undo the correction at 2026-03-01 13:00:00");
    expect(writes()).toEqual([
      [`POST ${route}`, { kind: "exclude", at: "2026-03-01T12:00:00.000Z", metric: "energy" }],
      [`POST ${route}/undo`, { correction: 2 }],
    ]);
    expect([reads(PATH).length, all("form")]).toEqual([3, []]);
  });
});

describe("health", () => {
  test("shows a board's resources, its checks and their history", async () => {
    const resources = {
      timeMs: NOW_MS - 5000,
      stackUsedBytes: 100,
      stackBytes: 400,
      heapUsedBytes: 500,
      heapBytes: 1000,
      outboxShare: 0.1,
      processorShare: 0.2,
      missedTimerCalls: 1,
      flashWrites: 7,
      temperatureC: 30,
      supplyV: 5,
      signalDbm: -60,
    };
    const checks = [
      { name: "link", ok: true, detail: "up" },
      { name: "app", ok: false, detail: "stopped" },
    ];
    serve({
      "api/devices/a/health": {
        state: "failed",
        ready: false,
        checks,
        history: [{ timeMs: NOW_MS, state: "failed", reasons: ["x", "y"] }],
      },
    });
    await show(BoardHealth, { device: device("a", { resources }) });
    shows(`Stack 25 % 100 B at most Heap 50 % 500 B alive Outbox 10 % at its fullest CPU 20 % busy
      Missed timer calls 1 since the app started Flash writes 7 since boot Chip 30 °C Supply 5 V Signal -60 dBm Measured 5 s ago
      Health failed started · live · not ready (good) ok link up (bad) not ok app stopped History 12:00 failed x; y`);
    expect(Object.fromEntries(find("meter").attributes)).toMatchObject({
      low: "0.8",
      high: "0.95",
      optimum: "0",
    });
    serve({
      "api/devices/a": { resources: { timeMs: NOW_MS, heapBytes: 10 } },
      "api/devices/a/health": { state: "unknown", checks: [] },
    });
    await pass(10 * SECOND);
    shows("Heap 0 % 0 B alive Measured 10 s ago Health unknown");
  });

  test("has the switches of automatic recovery, and an app's only at its device", async () => {
    const switches = [
      { kind: "link", enabled: true },
      { kind: "link", target: "usb", enabled: false },
      { kind: "app", target: "b", enabled: true },
    ];
    const action = { kind: "app", timeMs: 1, lastMs: NOW_MS, message: "Restarted." };
    const actions = [
      { ...action, target: "b", outcome: "done", count: 1 },
      { ...action, target: "c", outcome: "failed", count: 2 },
    ];
    serve({ "api/recovery": { switches, actions }, "PATCH api/recovery": { switches: [], actions: [] } });
    await show(Recovery);
    shows(`Automatic recovery (on)[Restart links that fail] [Restart the link usb when it fails]
      History 12:00 (good) done Restarted. 12:00 (bad) failed Restarted. (2 times)`);
    await show(Recovery, { device: "b" });
    expect([attributes("button", "aria-checked"), all("li").length]).toEqual([["true"], 1]);
    await show(Recovery, { device: "a" });
    has("[Restart this device's app automatically");
    has("Nothing was restarted so far.");
    await fire(find("button"), "click");
    expect(writes()).toEqual([["PATCH api/recovery", { kind: "app", target: "a", enabled: true }]]);
    await logInAs("viewer");
    await show(Recovery, { device: "b" });
    has("Automatic recovery (on) (disabled)[Restart");
  });
});

test("a table's tile shows its contents, and not its digest", async () => {
  await given({
    shadows: new Map([["a", { tables: { calibration: { reported: { offset: 0.25, slope: 1 } } } }]]),
  });
  expect([
    stateText(device("a"), "calibration", "record (215d049)"),
    stateText(device("a"), "plan", "list of 3 (1f)"),
  ]).toEqual(["offset 0.25, slope 1", "3 rows"]);
});

test("a device is renamed, relabelled and taken out of service", async () => {
  const ROUTE = "PATCH api/devices/a";
  await given({
    devices: [
      device("a", { place: "barn", tags: ["x", "y"], metrics: [metric("t", 1)], reported: { fan: true } }),
    ],
  });
  const View = () => Naming({ device: store.model.devices.get("a") ?? device("") });
  await show(View);
  has(
    "Name {} Place {barn} Tags {x, y} (disabled)[Save] Value {t} Its label {} [Relabel] [Take out of service]",
  );
  const answer = hold(ROUTE);
  await fill({ Name: "Tank", Tags: "a;b, " });
  await click("Save");
  has("Saving …");
  await answer(device("a", { label: "Big tank", reported: { door: true, fan: true } }));
  has("Name {Big tank} Place {} Tags {} (disabled)[Save]");
  has("Saved.");
  serve({ [ROUTE]: device("a", { states: [{ name: "fan", label: "Blower" }], reported: { fan: true } }) });
  await fill({ Value: "fan", "Its label": "Blower" });
  await click("Relabel");
  has("Value {Blower} Its label {}");
  serve({ [ROUTE]: device("a", { isOutOfService: true }) });
  await click("Take out of service");
  has("[Put into service]");
  serve({ [ROUTE]: refusal("BAD", "Too long.") });
  await fill({ Place: "x" });
  await click("Save");
  has("Too long.");
  expect(writes().map(([, body]) => body)).toEqual([
    { label: "Tank", tags: ["a", "b"] },
    { valueLabels: { fan: "Blower" } },
    { isOutOfService: true },
    { place: "x" },
  ]);
  await logInAs("viewer");
  expect(all("[disabled]")).toEqual(all("input, button"));
});

test("raw messages and unmatched topics are read each time that they are opened", async () => {
  const ROUTE = "POST api/devices/a/inspect";
  const fields = [
    { path: "", became: "metric", name: "t", value: 5, unit: "Cel" },
    { path: "x", became: "nothing", note: "Unknown." },
  ];
  await show(RawMessages, { id: "a" });
  expect(writes()).toEqual([]);
  for (const [answer, shown] of [
    [
      { messages: [{ topic: "t/1", timeMs: NOW_MS, payload: "5", fields }] },
      "t/1 · 2026-03-01 12:00:00. 5 Field Became Value Note (payload) metric t 5 °C x nothing Unknown.",
    ],
    [{ messages: [] }, "No MQTT message has come from this device since the gateway started."],
    [refusal("X", "Not allowed."), "Not allowed."],
  ] as const) {
    serve({ [ROUTE]: answer });
    await unfold();
    shows(`Raw messages ${shown}`);
    await unfold("details", false);
    shows("Raw messages");
  }
  serve({
    "POST api/topics/inspect": {
      topics: [{ topic: "t", payload: "5", reason: "Why.", count: 2, timeMs: NOW_MS }],
    },
  });
  await show(UnmatchedTopics);
  await unfold();
  has("t · 2 messages, the last at 2026-03-01 12:00:00. Why. 5");
});

test("histograms appear as quantiles", async () => {
  await show(Histograms, { id: "a" });
  shows("");
  serve({
    "api/devices/a/histograms": {
      histograms: [{ metric: "read", unit: "ms", p50: 1, p90: 2, p99: 3, max: 4, count: 5, perSecond: 6 }],
    },
  });
  await pass(10 * SECOND);
  shows("Distributions Metric read Median 1 ms 90 % 2 ms 99 % 3 ms Highest 4 ms Values 5 A second 6");
});
