import { expect, test } from "vitest";
import type { Limits } from "../../../host/model/service/reports.ts";
import { reportMail } from "../../../host/observe/report-mail.ts";

const PLACE = { site: "farm", timeZone: "UTC", device: "store", deviceLabel: "Store" };
const METRIC = { ...PLACE, metric: "air", metricLabel: "Air", unit: "Cel", gapMinutes: 15, rows: [] };
const REPORT = { id: "1", site: "farm", name: "week", title: "Week", period: "2026-W25" };

test.each<[Limits[], string]>([
  [[], "No device has readings."],
  [[{ above: 0 }, { below: 0 }], "No metric has a gap, or was beyond its limits."],
  [[{}], "No metric has a gap.\nThis report has no limits for Air of Store."],
  [
    [{ above: 5 }, {}, {}, {}, {}],
    "No metric has a gap, or was beyond its limits.\n" +
      "This report has no limits for Air of Store, Air of Store, Air of Store, and 1 more.",
  ],
])("a report's mail says which of the metrics %j have no limits", async (limits, summary) => {
  const series = limits.map((one) => ({ ...METRIC, ...one }));
  const { text } = await reportMail({ ...REPORT, series, log: { timeZone: "UTC", entries: [] } });
  expect(text.split("\n\n")[1]).toBe(summary);
});
