// @module-tag own-process
/** A chart: what it reads, what it draws on its canvas, and what it says in words. */
import "../../support/page/window.ts";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { type Mark, openChart } from "../../../host/ui/graph/chart.ts";
import { Graph, SmallGraph } from "../../../host/ui/graph/graph.tsx";
import { store } from "../../../host/ui/store.ts";
import {
  all,
  download,
  find,
  fire,
  has,
  lacks,
  loaded,
  observe,
  shows,
  unfold,
} from "../../support/page/screen.ts";
import {
  alert,
  device,
  given,
  hide,
  inFleet,
  metric,
  setStore,
  show,
  times,
} from "../../support/page/view.ts";
import {
  DAY,
  darkTheme,
  deeds,
  document,
  drawn,
  HOUR,
  hold,
  isReadEvery,
  MINUTE,
  NOW_MS,
  observers,
  pass,
  reads,
  refusal,
  root,
  SECOND,
  serve,
  server,
} from "../../support/page/window.ts";

const calls = (name: string) => drawn.filter(({ call }) => call === name);
const labels = () => calls("fillText").map(({ args }) => args[0]);
const shapes = (call: string, color: string) =>
  calls(call)
    .filter((one) => one.color === color)
    .flatMap(({ args }) => Object(args[0]).steps ?? []);

async function point(type: string, share: number): Promise<void> {
  const over = find(".u-over");
  const clientX = share * Number(over.getBoundingClientRect().width);
  await fire(over, type, { button: 0, clientX, clientY: 50, movementX: 1, movementY: 0 });
}

async function drag(from: number, to: number): Promise<void> {
  for (const [type, share] of [
    ["mouseenter", from],
    ["mousedown", from],
    ["mousemove", to],
    ["mouseup", to],
  ] as const)
    await point(type, share);
}

describe("the canvas", () => {
  type Line = readonly (number | null)[];
  /** Spreads each line's values evenly over the span, with a band of `spread` on each side. */
  async function draw({
    units = ["V"],
    lines = [[1, 2]] as Line[],
    marks = [] as Mark[],
    spanMs = HOUR,
    spread = 0,
    size = {},
  }) {
    const box = Object.assign(root.appendChild(document.createElement("div")), size);
    const heard: unknown[] = [];
    const chart = openChart(Object(box), {
      units,
      onZoom: (span) => heard.push(span),
      onPoint: (ms) => heard.push(ms),
    });
    const shifted = (line: Line, by: number) => line.map((value) => (value === null ? null : value + by));
    chart.set({
      span: { fromMs: NOW_MS, toMs: NOW_MS + spanMs },
      lines: lines.map((line) => [
        line.map((_, at) => NOW_MS + (at * spanMs) / (line.length - 1)),
        [...line],
        shifted(line, -spread),
        shifted(line, spread),
      ]),
      marks,
    });
    await pass();
    const { left, top, width, height } = find(".u-over").style;
    // The screen has two dots for each pixel.
    const [x = 0, y = 0, w = 0, h = 0] = [left, top, width, height].map(
      (px) => 2 * Number.parseFloat(String(px)),
    );
    const close = (): void => {
      chart.destroy();
      expect([box.childNodes, observers.size, darkTheme.onchange]).toEqual([[], 0, null]);
      box.remove();
    };
    return { box, heard, x, y, w, h, [Symbol.dispose]: close };
  }

  test.each([
    [2 * SECOND, ["12:00:00.0", "12:00:01.0", "12:00:02.0"]],
    [8 * SECOND, ["12:00:00", "12:00:01"]],
    [8 * MINUTE, ["12:00", "12:01"]],
    [DAY, ["12:00", "Mar 2", "03:00"]],
    [8 * DAY, ["Mar 2", "Mar 3"]],
    [240 * DAY, ["Apr 2026", "May 2026"]],
  ])("labels a span of %i ms with %j", async (spanMs, some) => {
    using _chart = await draw({ spanMs });
    expect(labels()).toEqual(expect.arrayContaining(some));
  });

  test.each([
    [
      [0, 0],
      ["-1.0 V", "-0.5 V", "0.0 V", "0.5 V", "1.0 V"],
    ],
    [
      [0, 4],
      ["0 V", "1 V", "2 V", "3 V", "4 V"],
    ],
    [
      [-4, 0],
      ["-4 V", "-3 V", "-2 V", "-1 V", "0 V"],
    ],
    [
      [0, 0.000_004],
      ["0.000000 V", "0.000001 V", "0.000002 V", "0.000003 V", "0.000004 V"],
    ],
    [[null, null], []],
  ])("gives the values %j an axis whose ticks have the same decimals", async (line, ticks) => {
    using _chart = await draw({ lines: [line] });
    expect(labels().filter((text) => String(text).endsWith("V"))).toEqual(ticks);
  });

  test("puts an axis for each unit on alternate sides, as far as there is room", async () => {
    const units = ["V", "V", "A", "W"];
    const sides = () =>
      Object.fromEntries(
        calls("fillText")
          .filter(({ args }) => / [VAW]$/.test(String(args[0])))
          .map(({ args: [text, x] }) => [String(text).at(-1), Number(x) < 280 ? "left" : "right"]),
      );
    const lines = times(4, () => [0, 4]);
    for (const [clientWidth, expected] of [
      [420, { V: "left", A: "right", W: "left" }],
      [419, { V: "left", A: "right" }],
      [100, { V: "left" }],
    ] as const) {
      using _chart = await draw({ units, lines, size: { clientWidth } });
      expect(sides()).toEqual(expected);
    }
  });

  test("makes an axis as wide as its labels, and follows the size of its box and the theme", async () => {
    using chart = await draw({ lines: [[0, 4]] });
    // "4 V" has 21 pixels, and the time axis takes 30.
    expect([chart.x, chart.y + chart.h]).toEqual([2 * (21 + 8), 2 * (300 - 30)]);
    expect(all(".u-legend, .u-cursor-y, .u-cursor-pt")).toEqual([]);
    chart.box.clientHeight = 199;
    await observe("ResizeObserver", []);
    expect(find(".u-wrap").style.height).toBe("199px");
    drawn.length = 0;
    darkTheme.onchange?.();
    await pass();
    expect(labels()).toContain("4 V");
  });

  test("draws each line in its colour, in a band between its extremes", async () => {
    using chart = await draw({
      units: ["V", "V"],
      lines: [
        [1, 1],
        [3, 3],
      ],
      spread: 1,
    });
    const heights = (steps: number[][]) => [...new Set(steps.map((step) => step[2]))];
    const [low] = heights(shapes("stroke", "rgb(--series-0, 1)"));
    const [high] = heights(shapes("stroke", "rgb(--series-1, 1)"));
    expect(Number(low)).toBeGreaterThan(Number(high));
    // The first band's upper edge, at 2, is midway between the lines.
    const edge = heights(shapes("fill", "rgb(--series-0, 0.16)"));
    expect(edge[0]).toBeCloseTo((Number(low) + Number(high)) / 2, -0.5);
    expect(heights(shapes("fill", "rgb(--series-1, 0.16)"))[0]).toBeLessThan(Number(high));
    // Only the first axis has a grid, and no axis has tick marks.
    const grid = calls("moveTo").map(({ args }) => args[0]);
    expect(grid).toEqual(times(5, () => chart.x));
  });

  test("draws a dot only for a reading between two gaps", async () => {
    using chart = await draw({ lines: [[1, null, 2, 2, null, 3, null, 2, 2]] });
    const dots = shapes("fill", "rgb(--series-0, 1)").filter(([step]) => step === "arc");
    expect(dots.map(([, x]) => Math.round((8 * (x - chart.x)) / chart.w))).toEqual([0, 5]);
  });

  test("shades an alert, flags an event, and marks only the start of a period", async () => {
    const mark = (mood: Mark["mood"], from: number, to: number) => ({
      mood,
      text: "",
      fromMs: NOW_MS + from * HOUR,
      toMs: NOW_MS + to * HOUR,
    });
    using chart = await draw({
      marks: [mark("bad", -1, 0.5), mark("warned", 0.5, 0.5), mark("good", 0.5, 2)],
    });
    const { x, y, w, h } = chart;
    const middle = x + w / 2;
    expect(shapes("fill", "rgb(--bad, 0.13)")).toEqual([["rect", x, y, w / 2, h]]);
    expect(shapes("fill", "rgb(--bad, 1)")).toEqual([["rect", x, y - 6, w / 2, 6]]);
    expect(shapes("fill", "rgb(--warn, 0.13)")).toEqual([["rect", middle, y, 4, h]]);
    expect(shapes("fill", "rgb(--warn, 1)")).toEqual([[`M${middle + 2} ${y}l-10 -16h20z`]]);
    expect(shapes("fill", "rgb(--good, 0.13)")).toEqual([["rect", middle, y, 4, h]]);
    expect(shapes("fill", "rgb(--good, 1)")).toEqual([["rect", middle, y - 6, w / 2, 6]]);
    expect(calls("save").length).toBe(calls("restore").length);
  });

  test("rings a reading by hand, and widens the axis of its line for it", async () => {
    const ring = (line: number, value: number): Mark => ({
      mood: "good",
      text: "",
      fromMs: NOW_MS,
      toMs: NOW_MS,
      reading: { line, value },
    });
    using chart = await draw({ lines: [[-8, 0]], marks: [ring(0, 8), ring(1, 99)] });
    expect(labels().filter((text) => String(text).endsWith("V"))).toEqual([
      "-10 V",
      "-5 V",
      "0 V",
      "5 V",
      "10 V",
    ]);
    const args = [chart.x, expect.closeTo(chart.y + chart.h / 10), 10, 0, 2 * Math.PI];
    expect(drawn.slice(-4).map(({ call }) => call)).toEqual(["beginPath", "arc", "stroke", "restore"]);
    expect(calls("arc")).toEqual([{ call: "arc", args, color: "rgb(--series-0, 1)" }]);
  });

  test("reports the time under the pointer, and a drag of eight pixels or more", async () => {
    using chart = await draw({});
    const pixel = 2 / chart.w;
    await drag(0, 0);
    expect(chart.heard.at(-1)).toBe(NOW_MS);
    await drag(0.25, 0.75);
    await drag(0, 7 * pixel);
    await drag(0, 8.001 * pixel);
    expect(chart.heard.filter((one) => typeof one === "object")).toEqual([
      { fromMs: NOW_MS + 15 * MINUTE, toMs: NOW_MS + 45 * MINUTE },
      { fromMs: NOW_MS, toMs: expect.any(Number) },
    ]);
    expect(find(".u-select").style).toMatchObject({ left: "0px", width: "0px" });
    await point("mouseleave", 0);
    expect(chart.heard.at(-1)).toBeUndefined();
  });
});

describe("a graph", () => {
  const names = [{ device: "a", metric: "t" }];
  const ago = (minutes: number) => NOW_MS - minutes * MINUTE;
  const POINTS = [10, 30, 20].map((value, at) => ({ timeMs: ago(9 - at), value }));
  const byResolution =
    (points: Record<string, object[]>) =>
    ({ path }: { path: string }) => ({ points: points[/resolution=(\w+)/.exec(path)?.[1] ?? ""] ?? [] });

  async function graph(props: object = {}): Promise<void> {
    await show(Graph, { names, ...props });
    await loaded();
  }

  beforeEach(async () => {
    await given({
      devices: [device("a", { label: "Tank", metrics: [metric("u", 1), metric("t", 20, "Cel")] })],
    });
    serve({ "api/devices/a/telemetry": byResolution({ raw: POINTS }), "api/logs": { entries: [] } });
  });

  test("draws a line through the readings by hand of what no sensor measures", async () => {
    const byHand = (minutes: number, value: number, unit = "mg/L") => ({
      metric: "nh3",
      fromMs: ago(minutes),
      value,
      unit,
    });
    serve({
      "api/devices/a/telemetry": refusal("REQUEST_INVALID", 'a has no metric "nh3".'),
      "api/devices/a/notes": {
        notes: [byHand(2, 0.25), byHand(4, 900, "ug/L"), byHand(6, 0.75), byHand(99, 5)],
      },
    });
    await graph({ names: [{ device: "a", metric: "nh3" }] });
    shows("Tank<#/device/a> nh3 min 0.25 mg/L mean 0.5 mg/L max 0.75 mg/L last 0.25 mg/L", ".legend");
    lacks("has no metric");
    expect(calls("arc").length).toBeGreaterThanOrEqual(2);
  });

  test("says what it has read, and saves every point", async () => {
    const minute = [{ timeMs: ago(12), value: 5, min: 4, max: 6, count: 3 }];
    serve({ "api/devices/a/telemetry": byResolution({ raw: POINTS, minute }) });
    await graph();
    has("(pressed)[15 min] [1 h]");
    has("4 points: one-minute averages, single readings. Drag");
    shows("Tank<#/device/a> t min 4 °C mean 12.5 °C max 30 °C last 20 °C", ".legend, details");
    expect(reads()).toEqual(
      expect.arrayContaining([
        `api/devices/a/telemetry?metric=t&resolution=raw&from=${ago(15)}&to=${NOW_MS}&limit=10000`,
        `api/logs?device=a&type=error&from=${ago(15)}&to=${NOW_MS}&limit=100`,
      ]),
    );
    expect((await download("CSV of readings")).slice(1, 4)).toEqual([
      "time,device,metric,value,unit,resolution,min,max,count",
      "2026-03-01T11:48:00.000Z,a,t,5,Cel,minute,4,6,3",
      "2026-03-01T11:51:00.000Z,a,t,10,Cel,raw,10,10,1",
    ]);
    expect(labels()).toContain("20 °C");
  });

  test("opens far enough back for the oldest line, and words a meter's roll-ups differently", async () => {
    await given({
      devices: [
        device("a", { metrics: [metric("t", 1, "", { timeMs: ago(600), kind: "counter" }), metric("u", 1)] }),
      ],
    });
    serve({ "api/devices/a/telemetry": byResolution({ minute: POINTS.slice(2) }) });
    await graph({ names: [...names, { device: "a", metric: "u" }] });
    has("(pressed)[24 h]");
    has("2 points: the last reading of each minute, one-minute averages.");
  });

  test("says when it loads, when it has no reading, and why a line has failed", async () => {
    const answer = hold("api/devices/a/telemetry");
    await graph({ fixedRange: { from: "1h", to: "" } });
    has("[CSV] (busy) Loading … Drag");
    lacks("[15 min]");
    await answer(refusal("DEVICE_UNKNOWN", "No such device."));
    has("[CSV] No such device. No reading in this range.");
    shows("Tank<#/device/a> t", ".legend");
  });

  test.each([
    ["15m", 30 * SECOND],
    ["24h", 86.4 * SECOND],
    ["1y", HOUR],
  ])("of %s is read again every %i ms", async (from, everyMs) => {
    await graph({ fixedRange: { from, to: "" } });
    expect(await isReadEvery(everyMs, "telemetry")).toBe(true);
  });

  test("of a fixed span is read once, and only while the gateway answers", async () => {
    await setStore({ connection: "lost" });
    await graph({ fixedRange: { from: String(ago(10)), to: String(NOW_MS) } });
    expect(reads("telemetry")).toEqual([]);
    await setStore({ connection: "live" });
    expect(await isReadEvery(30 * SECOND, "telemetry")).toBe(false);
    has("3 points");
    const signal = server.requests.find(({ path }) => path.startsWith("api/logs"))?.signal;
    await hide();
    expect(signal?.aborted).toBe(true);
  });

  test("takes the readings of its own lines from the event stream", async () => {
    const listen = vi.spyOn(store, "onReadings");
    await graph();
    const readings = [
      { metric: "t", timeMs: ago(7), value: 1 },
      { metric: "t", timeMs: ago(6), value: 40 },
      { metric: "u", timeMs: NOW_MS, value: 2 },
    ];
    for (const id of ["b", "a"])
      listen.mock.lastCall?.[0]({
        type: "readings",
        offset: 1,
        device: id,
        readings: id === "a" ? readings : [{ metric: "t", timeMs: NOW_MS, value: 3 }],
      });
    await given({});
    has("4 points");
    has("min 10 °C mean 25 °C max 40 °C last 40 °C");
    listen.mockRestore();
  });

  test("lists the alerts, events and notes of its span, and shows those near the pointer", async () => {
    const event = {
      id: "1",
      device: "a",
      type: "event",
      level: "error",
      name: "door",
      value: 1,
      timeMs: ago(8),
    };
    const notes = [
      { fromMs: ago(8), metric: "t", value: 50, unit: "Cel" },
      { fromMs: ago(20), isPeriod: true, text: "Batch" },
      { fromMs: ago(16), text: "Too old" },
      { fromMs: ago(15), text: "At the start" },
      { fromMs: NOW_MS, text: "At the end" },
    ];
    serve({
      "api/logs": ({ path }: { path: string }) =>
        path.includes("type=event") ? { entries: [event] } : { entries: [], next: "x" },
      "api/devices/a/notes": { notes },
    });
    await given({
      alerts: [
        alert("site"),
        alert("own", { devices: ["a"], sinceMs: ago(4) }),
        alert("other", { devices: ["b"] }),
        alert("over", { clearedMs: ago(16) }),
      ],
    });
    await graph();
    expect(reads("type=error")).toHaveLength(3);
    shows("7 notes, alerts and events on the chart; zoom in for older ones", "details");
    await unfold();
    shows(
      `2026-03-01 12:00:00 (good) Tank: At the end 2026-03-01 11:56:00 (warned) Alert: Alert own.
      2026-03-01 11:52:00 (bad) Tank: door 1 2026-03-01 11:52:00 (good) Tank: t 50 °C by hand
      2026-03-01 11:45:00 (good) Tank: At the start 2026-03-01 11:40:00 (good) Tank: Batch
      2026-03-01 11:00:00 (warned) Alert: Alert site.`,
      "details ol",
    );
    expect(calls("arc")).toHaveLength(1);
    await point("mouseenter", 0);
    await point("mousemove", 0.47);
    shows(
      "2026-03-01 11:52:03 30 °C Tank t (bad) Tank: door 1 (good) Tank: t 50 °C by hand (good) Tank: Batch",
      ".tooltip.right",
    );
    for (const [share, value] of [
      [0.38, "– Tank"],
      [0.395, "10 °C"],
      [0.54, "20 °C"],
      [0.55, "– Tank"],
    ] as const) {
      await point("mousemove", share);
      has(`${value}`, ".tooltip");
      has(
        "t (good) Tank: Batch (warned) Alert: Alert site.",
        share < 0.5 ? ".tooltip.right" : ".tooltip.left",
      );
    }
    await drag(0.2, 0.6);
    expect(deeds()).toEqual([`pushState #/?from=${ago(12)}&to=${ago(6)}`]);
  });

  test("of a fleet marks only the alerts of its own sites", async () => {
    await inFleet(true);
    await given({ alerts: [alert("s1/x"), alert("s2/y")] });
    serve({ "api/devices/s1/a/telemetry": { points: [] }, "api/devices/s3/a/telemetry": { points: [] } });
    await graph({ names: ["s1/a", "s3/a"].map((id) => ({ device: id, metric: "t" })) });
    await unfold();
    shows("1 note, alert or event on the chart 2026-03-01 11:00:00 (warned) Alert: Alert s1/x.", "details");
  });

  test("on a card says why it is empty, and a drag opens the span under Charts", async () => {
    const small = async (answer: unknown) => {
      await hide();
      serve({ "api/devices/a/telemetry": answer });
      await show(SmallGraph, { names, range: { from: "1h", to: "" } });
      await loaded();
    };
    await small(undefined);
    shows("Waiting for the readings …");
    await small({ points: [] });
    shows("No reading in this range.");
    await small(refusal("INTERNAL", "Broken."));
    shows("Broken.");
    await small(byResolution({ raw: POINTS }));
    shows("");
    await drag(0.25, 0.5);
    expect(deeds()).toEqual([`assign #/charts?s=a.t&from=${ago(45)}&to=${ago(30)}`]);
  });
});
