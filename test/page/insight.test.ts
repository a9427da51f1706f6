// @needs chromium
/** The view Insight, through the HTTP API. */
import { test } from "vitest";
import type { InsightService } from "../../host/model/service/insight.ts";
import { apiRig } from "../support/gateway/api-rig.ts";
import { largeTopology } from "../support/large-topology.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { expectUsable } from "../support/page/usable.ts";

const chart = { nowMs: 1e12, stepMs: 60_000, past: [9, 8, 7], values: [6, 5], low: [5, 3], high: [7, 7] };

test("each question has its answer, and any metric is forecast", async () => {
  await using rig = await apiRig();
  const alert = {
    id: "silent d7 & co",
    code: "DEVICE_SILENT",
    severity: "error",
    message: "d7 is silent",
    raisedMs: 1,
  };
  Object.assign(rig.service, { alerts: () => [alert] }, {
    topology: () => largeTopology(400),
    causes: (id) => [
      {
        part: "place:hall 7",
        cause: `A fuse, for ${id}.`,
        share: 0.7,
        evidence: "All are down.",
        disproof: "One works.",
      },
    ],
    outlook: async () => [
      { part: "box:b0", metric: "free disk", unit: "By", verdict: "Disk full in 41 days.", chart },
    ],
    forecast: async ({ device, metric, below }) => ({
      part: `device:${device}`,
      metric,
      unit: "%",
      verdict: `Down to ${below}.`,
      chart,
    }),
    oddities: async () => [
      {
        group: "tag:pumps",
        devices: 9,
        metrics: ["flow"],
        learnt: 99,
        odd: [{ device: "d3", oddity: 1, why: "flow is 0." }],
      },
    ],
  } satisfies Partial<InsightService>);
  await using browser = await launchBrowser();
  const page = await browser.newPage({ viewport: { width: 360, height: 900 } });
  await page.goto(`http://127.0.0.1:${rig.api.port}/#/insight`);
  for (const text of [
    "A fuse, for silent d7 & co.",
    "<b>x</b>",
    "Disk full in 41 days.",
    "flow is 0.",
    "No setting is being tuned",
  ])
    await page.getByText(text).waitFor();
  await page.getByRole("img", { name: "400 devices. With problems: d7, d47, d87 and 8 more" }).waitFor();
  for (const [label, value] of Object.entries({ Device: "d1", Metric: "level", "Falls to": "-2.5" }))
    await page.getByLabel(label, { exact: true }).fill(value);
  await page.getByRole("button", { name: "Forecast" }).click();
  await page.getByText("Down to -2.5.").waitFor();
  await expectUsable(page, "insight");
});
