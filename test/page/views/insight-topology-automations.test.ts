// @module-tag own-process
/** The view Insight with its drawing of the site and its forecasts, and the view Automations. */
import "../../support/page/window.ts";
import { describe, expect, test } from "vitest";
import { Automations } from "../../../host/ui/pages/automations/automations.tsx";
import { Outlooks } from "../../../host/ui/pages/device/outlook.tsx";
import { Insight } from "../../../host/ui/pages/insight/insight.tsx";
import { Inspections } from "../../../host/ui/pages/insight/inspection.tsx";
import { TopologyDrawing } from "../../../host/ui/pages/insight/topology.tsx";
import { all, attributes, click, fill, find, go, has, shows } from "../../support/page/screen.ts";
import { alert, logInAs, show, times } from "../../support/page/view.ts";
import {
  HOUR,
  hold,
  isReadEvery,
  NOW_MS,
  pass,
  reads,
  refusal,
  SECOND,
  serve,
  writes,
} from "../../support/page/window.ts";

describe("the drawing of the site", () => {
  const part = (id: string, needs: string[] = [], state = "ok") => ({ id, needs, state });
  const devices = (count: number, state = "ok") => times(count, (at) => part(`device:d${at}`, [], state));

  test("stacks blocks of devices, and joins each part to those in the next column", async () => {
    const parts = [
      part("device:b", ["link:usb"], "failed"),
      part("device:a", ["box:attic"]),
      part("device:c", ["link:usb"]),
      part("link:usb", ["box:attic", "service:broker"], "degraded"),
      part("place:barn"),
      part("box:attic", ["service:broker", "gone:x"]),
      part("service:broker", [], "failed"),
    ];
    await show(TopologyDrawing, { parts });
    shows("a 2 devices. With problems: b node attic ! usb place barn ✕ broker", "text");
    expect(attributes("svg", "aria-label")).toEqual(["3 devices. With problems: b, usb, broker"]);
    expect(attributes("svg", "viewBox")).toEqual(["0 0 1000 112"]);
    expect(attributes("g", "transform")).toEqual([
      "translate(640 50)",
      "translate(440 28)",
      "translate(440 72)",
      "translate(850 50)",
    ]);
    // A block has a line of text of 22, a row of squares of 15, and a gap of 12.
    expect(attributes("text", "y").slice(0, 2)).toEqual(["14", "63"]);
    expect([attributes("path.ok", "d"), attributes("path.failed", "d")]).toEqual([
      ["M0 20h12v12h-12z", "M15 69h12v12h-12z"],
      ["", "M0 69h12v12h-12z"],
    ]);
    expect(find(".edges").getAttribute("d")?.split("M").slice(1)).toEqual([
      "19 27.5C69 27.5 590 50 640 50",
      "34 76.5C84 76.5 390 28 440 28",
      "780 50C830 50 800 50 850 50",
      "580 28C630 28 590 50 640 50",
    ]);
    expect(Object.fromEntries(find("rect").attributes)).toMatchObject({
      y: "-14",
      width: "140",
      height: "28",
    });
  });

  test.each([
    [200, 12, 181],
    [201, 6, 112],
    [2000, 6, 406],
    [2001, 3, 138],
  ])("draws %i devices as squares of %i, in a height of %i", async (count, side, height) => {
    await show(TopologyDrawing, { parts: devices(count) });
    expect(find("path.ok").getAttribute("d")?.startsWith(`M0 20h${side}v${side}`)).toBe(true);
    expect([
      attributes("svg", "viewBox"),
      attributes("svg", "aria-label")[0]?.endsWith("All is well."),
    ]).toEqual([[`0 0 1000 ${height}`], true]);
  });

  test("wraps the squares, names three troubled devices, and shortens long names", async () => {
    await show(TopologyDrawing, {
      parts: [
        ...devices(25, "degraded"),
        ...[20, 21, 1].map((length) => part(`service:${"x".repeat(length)}`)),
      ],
    });
    shows(`25 devices. With problems: d0, d1, d2 and 22 more x ${"x".repeat(20)} ${"x".repeat(19)}…`, "text");
    expect(find("path.degraded").getAttribute("d")).toMatch(/M345 20h12v12h-12zM0 35h12v12h-12z$/);
    expect(attributes("svg", "viewBox")).toEqual(["0 0 1000 132"]);
    await show(TopologyDrawing, { parts: devices(1, "failed") });
    shows("1 device. With problems: d0");
  });
});

describe("a forecast", () => {
  const chart = { past: [0, 2, 4], values: [5, 6], low: [4, 4], high: [6, 8], nowMs: NOW_MS, stepMs: HOUR };
  async function outlook(more: object): Promise<void> {
    serve({
      "api/outlook": {
        outlook: [
          {
            part: "box:attic",
            metric: "level",
            verdict: "Full soon.",
            method: "A line.",
            unit: "m",
            chart,
            ...more,
          },
        ],
      },
    });
    await show(Outlooks);
  }

  test("draws the past, the future and its band between the extremes", async () => {
    await outlook({ limit: 99 });
    shows(
      `node attic, level Full soon. 0 m to 8 m; 80 % of future values are expected in the shaded band
      2026-03-01 09:00:00 2026-03-01 14:00:00 A line.`,
      ".outlooks",
    );
    expect(attributes("polyline", "points")).toEqual(["0,98 100,74 200,50", "200,50 300,38 400,26"]);
    expect(attributes("polygon", "points")).toEqual(["200,50 300,26 400,2 400,50 300,50 200,50"]);
  });

  test.each([
    [{ limit: 99 }, []],
    [{ limit: -1 }, []],
    [{ limit: 0 }, ["M0 98H400"]],
    [{ limit: 16, earliestMs: 1 }, ["M0 2H400"]],
  ])("with %j draws the limit %j", async (more, lines) => {
    await outlook(more);
    expect(attributes("path", "d")).toEqual(lines);
  });

  test("puts a flat course in the middle, and no size below zero", async () => {
    await outlook({ unit: "By", chart: { ...chart, past: [-5], values: [-5], low: [-5], high: [-5] } });
    has("0 B to 0 B");
    expect(attributes(".ahead", "points")).toEqual(["0,50 400,50"]);
  });

  test("is asked for any metric", async () => {
    await show(Outlooks);
    shows("Calculating the forecast … Device {} Metric {} Rises to {} Falls to {} [Forecast]");
    expect([all("[required]").length, all('[type="number"]').length]).toEqual([2, 2]);
    serve({
      "api/devices/a/forecast?metric=t&above=9": { part: "device:a", metric: "t", verdict: "Never." },
      "api/devices/a/forecast": refusal("X", "Too few."),
    });
    await fill({ Device: " a ", "Rises to": "9" });
    await click("Forecast");
    expect(reads("forecast")).toEqual([]);
    await fill({ Metric: "t" });
    await click("Forecast");
    shows("a, t Never.", "figure");
    await go("#/?device=a&metric=u");
    has("Too few.");
  });
});

describe("the view", () => {
  test("says what it has nothing to say about", async () => {
    serve({
      "api/topology": { parts: [], changes: [] },
      "api/alerts": { alerts: [alert("x", { clearedMs: 1 })] },
      "api/oddities": { groups: [] },
      "api/tunings": { tunings: [] },
      "api/firmware": { releases: [] },
    });
    await show(Insight);
    for (const text of [
      "No alert is open.",
      "Nothing yet.",
      "No device has readings.",
      "No setting is being tuned.",
      "no firmware release to inspect",
    ])
      has(text);
    for (const path of ["api/topology", "api/alerts", "api/tunings"])
      expect(await isReadEvery(5 * SECOND, path)).toBe(true);
  });

  test("explains five alerts, and lists eight changes, the outliers and the tunings", async () => {
    const trial = { timeMs: NOW_MS, from: 1, to: 2, why: "Better." };
    const tuning = {
      device: "a",
      setting: "gain",
      min: 1,
      max: 3,
      better: "lower",
      metric: "error",
      state: "trying",
      trials: [
        { ...trial, isKept: true },
        { ...trial, timeMs: NOW_MS + 1 },
      ],
    };
    const group = { group: "g", devices: 3, metrics: ["t", "u"], learnt: 1, odd: [] };
    serve({
      "api/topology": {
        parts: [],
        changes: times(9, (at) => ({ timeMs: NOW_MS, parts: ["link:usb"], count: 1, what: `failed ${at}` })),
      },
      "api/alerts": { alerts: times(6, (at) => alert(`a/${at}`)) },
      "api/causes?alert=a%2F0": {
        causes: [{ cause: "The sun", share: 1, evidence: "It shines.", disproof: "Wait." }],
      },
      "api/oddities": {
        groups: [
          { ...group, odd: [{ device: "a", oddity: 0.999, why: "Hot." }] },
          { ...group, group: "h" },
          { ...group, group: "i", learnt: 0 },
        ],
      },
      "api/tunings": { tunings: [tuning] },
    });
    await show(Insight);
    has("Alert a/0. The sun It shines. How to rule it out: Wait. Alert a/1.");
    has("Alert a/4. What depends on what? What changed 12:00 usb failed 0");
    has("usb failed 7 When will");
    has(`g: 1 of 3 devices unusual. Learnt from 1 point of t, u. a<#/device/a>: Hot. More unusual than 99 % of those points.
      h: none of 3 devices unusual. Learnt from 1 point of t, u. i: too few readings yet. Could a setting be better?
      a<#/device/a>: gain from 1 to 3, for lower error. trying 12:00 1 → 2, kept. Better. 12:00 1 → 2, undone. Better.`);
    expect(all(".topology")).toHaveLength(1);
  });

  test("inspects the release that most devices run, or the chosen one", async () => {
    const releases = [
      { id: "1", name: "app", version: "1", devices: 1 },
      { id: "2", name: "app", version: "2", devices: 5 },
    ];
    const callbacks = [
      { name: "tick", touches: ["reads t", "sets fan"], stackBytes: 1200 },
      { name: "idle", touches: [], cycles: 9 },
    ];
    serve({ "api/firmware": { releases }, "api/releases/1/inspection": refusal("X", "Broken.") });
    const answer = hold("api/releases/2/inspection");
    await show(Inspections);
    shows("Release {app 2} Analysing the release …");
    await answer({ picture: "", callbacks, flows: [{ from: ["t"], to: "fan" }], doubts: [] });
    shows(
      `tick: reads t; sets fan. Stack: at most 1,200 bytes. Cycles: no upper limit found.
      idle: reads and controls nothing. Stack: no upper limit found. Cycles: at most 9. fan ← t`,
      "li",
    );
    await fill({ Release: "app 1" });
    serve({ "api/firmware": { releases: releases.slice(0, 1) } });
    await pass(10 * SECOND);
    shows("Broken.");
  });
});

test("an automation is paused, and shows its runs with their values", async () => {
  const one = { name: "dusk", trigger: "at 18:00", steps: ["a", "b"], isArmed: true, running: 0 };
  const steps = [
    { summary: "Wait", state: "done", endedMs: NOW_MS },
    { summary: "Set", state: "failed", note: "Gone." },
  ];
  const runs = [
    {
      device: "a",
      startedMs: NOW_MS,
      outcome: "failed",
      reason: "Why.",
      values: { t: 1.23456, u: null },
      steps,
    },
  ];
  serve({
    "api/automations": { automations: [] },
    "api/automations/dusk/runs": { runs },
    "api/automations/dawn/runs": { runs: [] },
    "PATCH api/automations/dusk": {},
  });
  await show(Automations);
  has("Add or edit<#/setup?part=automations> There are no automations");
  serve({
    "api/automations": {
      automations: [one, { ...one, name: "dawn", isPaused: true, running: 1, problem: "Stuck." }],
    },
  });
  expect(await isReadEvery(2 * SECOND, "api/automations")).toBe(true);
  await click("dusk is active");
  expect([writes(), reads()]).toEqual([
    [["PATCH api/automations/dusk", { isPaused: true }]],
    ["api/automations"],
  ]);
  await click("Runs");
  await logInAs("viewer");
  shows(`Automations dusk (on)(disabled)[active] It starts at 18:00. Its steps are: a; b. (open)[Runs]
    (bad) failed 2026-03-01 12:00:00 a<#/device/a> Why. t was 1.235 · u was unknown Wait: done 2026-03-01 12:00:00 Set: failed Gone.
    dawn (disabled)[paused] It starts at 18:00. Its steps are: a; b. (warned) Stuck. [Runs (1 running)]`);
  await click("Runs (1 running)");
  has("It has not run yet.");
});
