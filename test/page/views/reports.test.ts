// @module-tag own-process
/** Reports: their form, their tables, their log, and saving them. */
import "../../support/page/window.ts";
import { describe, expect, test } from "vitest";
import { Reports } from "../../../host/ui/pages/reports/reports.tsx";
import { all, click, fill, go, has, lacks, offered, shows, unfold } from "../../support/page/screen.ts";
import { device, given, metric, show, times } from "../../support/page/view.ts";
import {
  deeds,
  HOUR,
  hold,
  MINUTE,
  NOW_MS,
  reads,
  refusal,
  serve,
  writes,
} from "../../support/page/window.ts";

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

describe("a report", () => {
  async function report(...series: object[]): Promise<void> {
    serve({ "api/report": { series } });
    await go("#/reports?target=a&by=month");
    await show(Reports);
  }

  test("starts with this month, offers devices and metrics by name, and is asked for through the address", async () => {
    await given({
      devices: [
        device("a", {
          label: "Tank",
          tags: ["x"],
          metrics: [metric("t", 1), metric("o", 1, "", { label: "Oxygen" })],
        }),
        device("b", { metrics: [metric("other", 1)] }),
      ],
    });
    await show(Reports);
    has("Devices {All devices} Time {This month} A row for each {day}");
    expect([offered("Devices"), reads("api/report?")]).toEqual([
      ["All devices", "All with the tag x", "b", "Tank"],
      [],
    ]);
    await fill({ Devices: "All with the tag x", Time: "Last week", "A row for each": "week" });
    await unfold();
    lacks("Other ");
    await click("Oxygen");
    await click("t");
    const answer = hold("api/report");
    await click("Show");
    has("[Show] Calculating …");
    lacks("A report has");
    await answer({ series: [] });
    has("[Show] No device has readings");
    serve({ "api/report": refusal("X", "Too long.") });
    await click("Show");
    shows("Too long.", "p");
    expect(reads("api/report?")).toEqual(
      times(2, () => "api/report?target=tag%3Ax&metric=o%2Ct&from=last-week&to=last-week&by=week"),
    );
    await fill({ Time: "Other days" });
    has("First day {2026-03-01} Last day {}");
  });

  test("has its log in the site's time zone, and is saved with a mail", async () => {
    const entries = [
      {
        kind: "reading",
        fromMs: NOW_MS,
        devices: ["Tank"],
        text: "",
        metric: "nitrite",
        value: 0.2,
        unit: "mg/L",
        by: "ann",
      },
      { kind: "alert", fromMs: NOW_MS, isOpen: true, devices: [], text: "It was off.", severity: "error" },
    ];
    serve({
      "api/report/log": { timeZone: "Asia/Tokyo", entries, lacksAlertsUntilMs: NOW_MS - HOUR },
      "api/reports": {
        reports: [{ id: "tank-log", title: "Old", on: "last-month", version: 1 }],
        receivers: ["office"],
      },
      "POST api/reports": {},
    });
    await report(seriesOf([row("1")]));
    has("2026-03-01 21:00 Tank nitrite 0.2 mg/L ann Notes There are none in this time.");
    has("Alerts that ended before 2026-03-01 20:00 may be missing.");
    has("2026-03-01 21:00, not ended the site error · It was off.");
    await click("Save this report");
    await fill({ Title: "Tänk log", "It covers": "Last week", "Mail it to": "office" });
    await click("Save");
    const saved = {
      id: "tank-log-2",
      title: "Tänk log",
      on: "last-week",
      version: 0,
      target: "a",
      by: "month",
    };
    expect(writes()).toEqual([["POST api/reports", { ...saved, mail: { receiver: "office", hour: 6 } }]]);
  });

  test("is saved with the days that were chosen, and opens with them", async () => {
    const days = { from: "2026-02-10", to: "2026-02-12" };
    serve({
      "api/report": { series: [seriesOf([row("1")])] },
      "api/reports": { reports: [{ id: "old", title: "Old", ...days, version: 1 }], receivers: ["office"] },
      "POST api/reports": {},
    });
    await go("#/reports?from=2026-02-10&to=2026-02-12");
    await show(Reports);
    has("Old<#/reports?from=2026-02-10&to=2026-02-12&saved=old> 2026-02-10 to 2026-02-12");
    await click("Save this report");
    has("It covers {2026-02-10 to 2026-02-12} (primary)[Save]");
    await fill({ Title: "Frost" });
    await click("Save");
    expect(writes()).toEqual([["POST api/reports", { id: "frost", title: "Frost", ...days, version: 0 }]]);
    has("First day {2026-02-10} Last day {2026-02-12}");
  });

  test("can be downloaded and saved only while the form shows its choices", async () => {
    serve({ "api/reports": { reports: [], receivers: [] } });
    await report(seriesOf([row("1")]));
    has("[Save this report]");
    await fill({ Time: "Last week" });
    for (const offer of ["Excel", "CSV", "Print", "Save this report"]) lacks(offer);
    await click("Show");
    has("CSV<api/report.csv?target=a&from=last-week&to=last-week&by=month>");
  });

  test("has a row for each day, and sums them up with the mean over time", async () => {
    const first = row("1", {
      min: 1,
      max: 5,
      timeWeightedMean: 2,
      beyondMs: 59_001,
      consumption: 1,
      gapMs: HOUR,
      gaps: 2,
      coverage: 50,
      gapMinutes: 5,
    });
    const second = row("2", {
      min: 3,
      max: 9,
      timeWeightedMean: 6,
      coveredMs: 3 * HOUR,
      beyondMs: MINUTE,
      consumption: 2,
      gapMs: HOUR + MINUTE,
      gaps: 1,
      remarks: "Hm.",
    });
    await report(
      seriesOf([first, second, row("3", { count: 0, coveredMs: 0, coverage: 0 })], {
        place: "barn",
        below: 2,
        above: 8,
        isRemoved: true,
      }),
    );
    has(
      "(primary)[Show] Excel<api/report.xlsx?target=a&by=month&log=true> CSV<api/report.csv?target=a&by=month> [Print] s,",
    );
    shows(
      `s, Tank: Heat in °C a · removed since · barn · lower limit 2 °C · upper limit 8 °C · a pause of more than 5 to 15 min is a gap
      UTC Minimum Maximum Mean over time Consumption Beyond the limits Gaps Coverage Readings Remarks
      1 1 5 2 1 60 s 1 h in 2 50 % 10
      2 3 9 6 2 1 min 1 h 1 min 100 % 10 Hm.
      3 – – – – unknown none 0 % 0
      In all 1 9 5 3 2 min 2 h 1 min 66.4 % 20`,
      ".report",
    );
    shows("Remarks Hm.", ".remarks");
    await click("Print");
    expect(deeds()).toEqual(["print"]);
  });

  test("leaves out empty columns and the sum of one row, and weighs single readings by their count", async () => {
    const single = (count: number, timeWeightedMean: number) =>
      row(`${count}`, { count, timeWeightedMean, coveredMs: 0, beyondMs: 0 });
    await report(seriesOf([row("1")], { unit: "" }), seriesOf([single(1, 0), single(3, 8)], { metric: "u" }));
    has(
      "s, Tank: Heat a · a pause of more than 15 min is a gap UTC Gaps Coverage Readings 1 none 100 % 10 s, Tank",
    );
    shows("In all 6 none none 0 % 4", "tfoot");
  });

  test("shows its pages as they come, up to 200 metrics", async () => {
    const some = (from: number, count: number) =>
      times(count, (at) => seriesOf([], { metric: `m${from + at}` }));
    serve({ "api/report?target=a&by=month": { series: some(0, 1), next: "n" } });
    const answer = hold("api/report?target=a&by=month&after=n");
    await report();
    has("[Show] Calculating … s, Tank");
    await answer({ series: some(1, 200) });
    has("[Print] This page has only the first 200 metrics.", "form, .failure");
    expect(all(".report")).toHaveLength(200);
  });
});
