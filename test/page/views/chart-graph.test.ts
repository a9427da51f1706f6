// @module-tag own-process
/** A chart: what it reads, and what it says in words. */
import "../../support/page/window.ts";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { Graph, SmallGraph } from "../../../host/ui/graph/graph.tsx";
import { store } from "../../../host/ui/store.ts";
import { calls, drag, labels, point } from "../../support/page/canvas.ts";
import { click, download, fill, has, lacks, loaded, shows, unfold } from "../../support/page/screen.ts";
import { alert, device, given, hide, inFleet, metric, setStore, show } from "../../support/page/view.ts";
import {
  deeds,
  HOUR,
  hold,
  isReadEvery,
  MINUTE,
  NOW_MS,
  reads,
  refusal,
  SECOND,
  serve,
  server,
} from "../../support/page/window.ts";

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

  test("says when it loads and why a line has failed, and offers no CSV then", async () => {
    const answer = hold("api/devices/a/telemetry");
    await graph({ fixedRange: { from: "1h", to: "" } });
    has("(disabled)[CSV] (busy) Loading … Drag");
    lacks("[15 min]");
    await answer(refusal("DEVICE_UNKNOWN", "No such device."));
    has("(disabled)[CSV] No such device. The readings could not be loaded.");
    shows("Tank<#/device/a> t", ".legend");
  });

  test("offers no CSV of another range than the one that is typed or loading", async () => {
    await graph();
    await click("Dates");
    await fill({ From: "2026-03-01T11:00" });
    lacks("[CSV]");
    const answer = hold("api/devices/a/telemetry");
    await click("Show");
    has("(disabled)[CSV]");
    serve({ "api/devices/a/telemetry": { points: [] } });
    await answer({ points: [] });
    lacks("(disabled)[CSV]");
    has("No reading in this range.");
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
      [0.38, "– Tank t"],
      [0.395, "10 °C Tank t at 2026-03-01 11:51:00"],
      [0.54, "20 °C Tank t at 2026-03-01 11:53:00"],
      [0.55, "– Tank t"],
    ] as const) {
      await point("mousemove", share);
      has(
        `${value} (good) Tank: Batch (warned) Alert: Alert site.`,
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
