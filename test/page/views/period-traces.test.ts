// @module-tag own-process
/** The report of a period, charts, traces, and the gateway's own page. */
import "../../support/page/window.ts";
import { describe, expect, test } from "vitest";
import { DevicePlace, Nodes, SiteLine } from "../../../host/ui/components/site.tsx";
import { Charts } from "../../../host/ui/pages/charts/charts.tsx";
import { Errors, Gateway } from "../../../host/ui/pages/gateway/gateway.tsx";
import { Period } from "../../../host/ui/pages/period/period.tsx";
import { Traces } from "../../../host/ui/pages/traces/traces.tsx";
import { all, click, download, fill, go, has, lacks, offered, shows } from "../../support/page/screen.ts";
import { alert, device, given, logInAs, metric, show, times } from "../../support/page/view.ts";
import {
  HOUR,
  isReadEvery,
  location,
  MINUTE,
  NOW_MS,
  reads,
  refusal,
  SECOND,
  serve,
} from "../../support/page/window.ts";
import { siteNodes } from "../../support/site/some-nodes.ts";

const row = (name: string, more: object = {}) => ({
  name,
  count: 10,
  coveredMs: HOUR,
  gapMs: 0,
  gaps: 0,
  gapMinutes: 15,
  coverage: 100,
  ...more,
});
const seriesOf = (rows: object[], more: object = {}) => ({
  site: "s",
  device: "a",
  deviceLabel: "Tank",
  metric: "t",
  metricLabel: "Heat",
  unit: "Cel",
  timeZone: "UTC",
  gapMinutes: 15,
  rows,
  ...more,
});

describe("the report of a period", () => {
  const PATH = "api/devices/a/notes/report";
  const period = { text: "Batch 7", fromMs: NOW_MS - HOUR };
  async function report(answer: object): Promise<void> {
    serve({ [PATH]: answer });
    await go("#/period?device=a&note=n");
    await show(Period);
  }

  test("has its figures, notes, alerts and who did what", async () => {
    await given({ devices: [device("a", { reported: { fan: true } })] });
    const audited = (action: string, more = {}) => ({
      timeMs: NOW_MS,
      who: "ann",
      target: "a",
      action,
      outcome: "ok",
      ...more,
    });
    const entries = [
      audited("set", { args: { desired: { hold: 19 } } }),
      audited("POST /api/devices/:id/notes"),
      audited("set", { target: "ab" }),
      audited("PUT /api/devices/:id", { code: "NO" }),
    ];
    serve({
      "api/audit": { entries },
      "api/devices/a/telemetry": { points: [] },
      "api/logs": { entries: [] },
    });
    const series = [
      seriesOf([row("", { min: 1, max: 2, timeWeightedMean: 1.5, beyondMs: 0 })], { metric: "battery" }),
      seriesOf([row("", { beyondMs: 5000 })]),
      seriesOf([], { metric: "rssi" }),
    ];
    const alerts = [
      { fromMs: 0, toMs: 5000, severity: "error", text: "Hot" },
      { fromMs: 0, severity: "info", text: "Odd" },
    ];
    await report({
      period: { ...period, toMs: NOW_MS },
      series,
      alerts,
      mayLackAlerts: true,
      notes: [{ fromMs: NOW_MS, text: "Hops", by: "bob" }],
    });
    has("Batch 7 a<#/device/a>, from 2026-03-01 11:00:00 to 2026-03-01 12:00:00. Times are in UTC. [Print]");
    shows("a<#/device/a> battery a<#/device/a> t", ".legend");
    has(`Figures Heat Tank Minimum 1 °C Maximum 2 °C Mean over time 1.5 °C Coverage 100 % Beyond the limits never
      Heat Tank Minimum – Maximum – Mean over time – Coverage 100 % Beyond the limits 5 s
      Heat Tank Minimum – Maximum – Mean over time – Coverage 0 % Notes [CSV] 2026-03-01 12:00:00 Hops (bob)
      Alerts (warned) There were too many alerts to keep, so some may be missing.
      1970-01-01 00:00:00 Hot (error, for 5 s) 1970-01-01 00:00:00 Odd (info, still open) Changes Fan Waiting for the gateway …
      Who did what 2026-03-01 12:00:00 ann: changed (NO) 2026-03-01 12:00:00 ann: set hold: 19 (ok)`);
    expect(reads("api/audit")).toEqual([`api/audit?device=a&from=${NOW_MS - HOUR}&to=${NOW_MS}&limit=500`]);
    expect((await download("CSV of notes")).slice(1)).toEqual([
      "time,text,metric,value,unit,by",
      "2026-03-01T12:00:00.000Z,Hops,,,,bob",
    ]);
  });

  test("that still runs is read each minute, and only an admin sees the audit", async () => {
    serve({ "api/audit": { entries: times(500, () => ({})) } });
    await report(refusal("X", "No such period."));
    shows("No such period.");
    serve({ [PATH]: { period, series: [], alerts: [], notes: [] } });
    expect(await isReadEvery(MINUTE, `${PATH}?note=n`)).toBe(true);
    has(
      "and still running. Times are in UTC. [Print] Figures Notes [CSV] None are recorded. Alerts None are recorded. Changes Who did what (only the newest",
    );
    await logInAs("operator");
    lacks("Who did what");
  });
});

describe("traces", () => {
  const trace = (id: string, reason: string, more = {}) => ({
    id,
    reason,
    device: "a",
    kind: "readings",
    startMs: NOW_MS,
    durationMs: 8,
    ...more,
  });
  const hops = [
    { hop: "batch", medianMs: 50, p99Ms: 90 },
    { hop: "store", medianMs: 1, p99Ms: 4, busyShare: 0.5 },
    { hop: "link", medianMs: 8, p99Ms: 8 },
  ];
  const bars = (selector: string) =>
    all(`${selector} i`).map(
      ({ style, classList }) =>
        `${style.left} ${style.width}${classList.contains("strong") ? " strong" : ""}`,
    );

  test("show each hop against the slowest, and list the failed ones first", async () => {
    serve({
      "api/traces": {
        verdict: "Fine.",
        hops,
        traces: [trace("1", "sampled"), trace("2", "failed", { error: "Lost" })],
      },
    });
    await show(Traces);
    shows("50 ms, p99 90 ms 1 ms, p99 4 ms, busy 50 % 8 ms, p99 8 ms", ".spans span");
    expect(bars("ol")).toEqual([
      "0% 100%",
      "0% 100%",
      "0% 50%",
      "0% 12.5% strong",
      "0% 100%",
      "0% 100% strong",
    ]);
    shows(
      "12:00 (bad) failed a<#/traces?id=2> readings, 8 ms: Lost 12:00 sampled a<#/traces?id=1> readings, 8 ms",
      ".log",
    );
    serve({ "api/traces": { verdict: "", hops, traces: times(41, (at) => trace(`${at}`, "slow")) } });
    expect([await isReadEvery(3 * SECOND, "api/traces"), all(".log li").length]).toEqual([true, 40]);
  });

  test("show one message's way as a waterfall", async () => {
    const spans = [
      { spanId: 1, hop: "link", startMs: NOW_MS, durationMs: 2, isCritical: true },
      { spanId: 2, hop: "store", startMs: NOW_MS + 2, durationMs: 6 },
    ];
    serve({
      "api/traces": { verdict: "", hops: [], traces: [] },
      "api/traces/1": trace("1", "slow", { seq: 5, boot: 2, error: "Lost", spans }),
      "api/traces/2": refusal("X", "Gone."),
    });
    await go("#/traces?id=1");
    await show(Traces);
    has("a<#/device/a>: readings 5 of boot 2 took 8 ms Failed: Lost. The solid bars");
    expect(bars("ol")).toEqual(["0% 25% strong", "25% 75%"]);
    await go("#/traces?id=2");
    shows("Traces Gone. Where is the time lost?");
  });
});

describe("the gateway's page", () => {
  const totals = { readings: 1200, duplicates: 2, commandsAcked: 3, commandsSent: 4 };
  const info = {
    site: "home",
    version: "0.5",
    startedMs: NOW_MS - 5000,
    totals,
    log: { startOffset: 1000, syncedOffset: 3000 },
  };
  const health = { state: "ok", checks: [] };

  test("has its figures, its machine, its latencies and its links", async () => {
    const resources = {
      residentBytes: 5e6,
      eventLoopDelayMs: 2,
      diskBytes: 400,
      diskFreeBytes: 100,
      memoryBytes: 100,
      memoryFreeBytes: 90,
      machineShare: 0.99,
      openFiles: 1,
      openFilesMax: 50,
    };
    const latency = (share: number, seconds: number) =>
      `tardigrade_latency_last_minute_seconds{of="log_sync",share="${share}"} ${seconds}`;
    const metrics = [
      latency(0.5, 0.002),
      latency(0.99, 0.5),
      'tardigrade_serial_opens_total{device="b"} 2',
      'tardigrade_serial_retries_total{device="a"} 7',
    ].join("\n");
    serve({ metrics: { text: () => metrics } });
    const forwarder = { target: "cloud", connected: true, forwarded: 9, backlogBytes: 7 };
    await given({
      devices: [device("a")],
      rates: new Map([
        ["a", 1],
        ["b", 2],
      ]),
      info: { ...info, forwarder },
      health: { ...health, summary: "1 alert", resources, cluster: health },
    });
    await show(Gateway);
    shows(`Gateway of home (warned) 1 alert Settings and their history<#/settings> Started 5 s ago version 0.5 Readings 3/s 1,200 in all
      Memory 5 MB Event loop delay 2 ms 99th percentile Log 2 kB synced up to 3,000 Duplicates 2 acknowledged again, stored only once
      Commands 3 of 4 answered Disk 75 % 100 B free Machine's memory 10 % 90 B free Machine's CPU 99 % of all cores File handles 2 % 1 open
      Health ok started · live · ready Cluster ok started · live · ready
      Latencies of the last minute What Median 99 % Writing the log to disk acknowledgements wait for this 2 ms 500 ms HTTP answer all routes – –
      Links Device State Opened Lost Damaged frames Sent again a<#/device/a> online 0 0 0 7 b<#/device/b> never connected 2 0 0 0
      Forwarding To cloud: connected, 9 messages forwarded, 7 B waiting. MQTT topics that nothing matched`);
    expect(await isReadEvery(5 * SECOND, "metrics")).toBe(true);
  });

  test("waits for both answers, and leaves out what it does not know", async () => {
    serve({ metrics: { text: () => "" } });
    await logInAs("operator");
    await given({ info });
    await show(Gateway);
    shows("Loading …");
    await given({ health });
    has("Gateway of home ok Started");
    has("Memory – Event loop delay –");
    shows("Health ok Latencies of the last minute", "h2");
  });

  test("has a row for each node of a site", async () => {
    for (const View of [Nodes, SiteLine]) {
      await show(View);
      shows("");
    }
    const site = siteNodes({
      names: ["attic", "barn", "cellar", "shed"],
      witness: "cellar",
      silent: ["shed"],
    });
    await given({ info: { shared: { gateway: "attic" } }, site });
    shows("(warned) No answer from shed: repair this before another node fails. See the nodes<#/gateway>");
    await show(Nodes);
    const column = (at: number) => all("tbody tr").map((one) => one.childNodes[at]?.textContent);
    expect([column(0)[0], column(1), column(3)[3]]).toEqual([
      "attic this node",
      ["leader, forwarding", "follower", "witness", "no answer"],
      "–",
    ]);
    await show(DevicePlace, { device: device("a") });
    has("Served by attic, replicated to barn");
  });

  test("describes gateways that only share a broker as this one sees them", async () => {
    const copies = [
      { gateway: "barn", isHeard: true, behindBytes: 0 },
      { gateway: "shed", isHeard: true, behindBytes: 0, differs: true },
    ];
    const shared = { gateway: "attic", gateways: ["attic"], serves: 2, copies };
    const alone = (more: object) => alert("x", { code: "ONE_COPY", ...more });
    await given({
      info: { site: "home", shared },
      site: { boxes: [] },
      alerts: [alert("y"), alone({ clearedMs: 1 })],
    });
    await show(Nodes);
    shows(`Nodes of home (warned) The history differs on shed: see the alerts. Node Role Replica Devices
      attic this node online – 2 barn online (good) in sync – shed online (warned) history differs – This node`);
    await given({ alerts: [alone({})] });
    has("attic this node online (warned) not replicated since 11:00 2");
  });

  test("lists the errors by their code", async () => {
    await show(Errors);
    has("No error");
    const last = [
      { timeMs: NOW_MS, message: "One.", device: "a" },
      { timeMs: NOW_MS, message: "Two." },
    ];
    await given({
      errors: [
        {
          code: "BAD",
          component: "link",
          severity: "error",
          count: 2,
          perMinute: 1,
          lastMs: NOW_MS - 5000,
          help: "Fix it.",
          last,
        },
      ],
    });
    shows(
      "Errors (bad) error BAD in link, 2 times 1 a minute, last 5 s ago Fix it. 2026-03-01 12:00:00 a<#/device/a> One. 2026-03-01 12:00:00 Two.",
    );
  });
});

test("a chart of several devices gains and loses lines, up to eight", async () => {
  await given({ devices: [device("a", { label: "Tank", metrics: [metric("u", 1), metric("t", 20)] })] });
  serve({
    "api/devices/a/telemetry": { points: [] },
    "api/devices/a/notes": { notes: [{ metric: "nitrite", value: 1, fromMs: 0 }] },
    "api/logs": { entries: [] },
  });
  await show(Charts);
  shows(`Charts Device {} Metric {} (primary)(disabled)[Add line] The chart is empty
      Choose a device and a metric, or compare the first devices<#/charts?s=a.u>. Bookmark a chart to keep it.`);
  await fill({ Device: "a", Metric: "t" });
  await click("Add line");
  expect(offered("Metric")).toEqual(["u", "nitrite"]);
  await click("Add line");
  await click("Remove t of Tank");
  expect(location.hash).toBe("#/?s=a.u");
  await go(`#/?${times(8, (at) => `s=b.m${at}`).join("&")}`);
  has("(primary)(disabled)[Add line] A chart can show at most 8 lines.");
});
