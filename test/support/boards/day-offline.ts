/** Runs the first apps that a new user meets through an outage, which lasts a day unless a test shortens it. */
import assert from "node:assert/strict";
import { expect } from "vitest";
import { Bme280 } from "../../../boards/parts/bme280.ts";
import { appFiles } from "../../../host/develop/project-template.ts";
import { buildFirmware } from "../../../host/exports/testing.ts";
import { blocks } from "../documents.ts";
import { appWriter } from "./written-app.ts";

const DAY_MS = 86_400_000;
const template = appFiles("new");

export const FIRST_APPS = [
  {
    name: "the README",
    source: blocks("README.md", "ts firmware")[0] ?? "",
    manifest: { language: "typescript", capabilities: ["telemetry", "i2c"] },
    parts: () => ({ air: new Bme280({ sda: 16, scl: 17 }) }),
    metric: "temperature",
    periodMs: 5000,
  },
  {
    name: "tardi init",
    source: template["app.ts"] ?? "",
    manifest: JSON.parse(template["app.json"] ?? "") as object,
    parts: () => ({}),
    metric: "switches",
    periodMs: 10_000,
  },
];

/** Returns a function that fails unless the gateway has each reading of the outage once, and at its own time. */
export function judgeOfDayOffline(
  board: "virtual" | "pico",
  outageMs = DAY_MS,
): (app: (typeof FIRST_APPS)[number]) => Promise<void> {
  const write = appWriter();
  return async ({ source, manifest, parts, metric, periodMs }) => {
    expect(source).not.toContain("keepOffline");
    const firmware = await buildFirmware(write([source], manifest), { board });
    const { board: unit, clock, gateway } = await firmware.start({ parts: parts() });
    await clock.advance("20s");
    const cutMs = clock.nowMs;
    await unit.cutLink();
    await clock.advance(outageMs);
    await unit.restoreLink();
    // The outage's last reading may still wait for its batch.
    await clock.advance(periodMs);
    const timesMs = gateway.readings(metric).map(({ timeMs }) => timeMs);
    expect(timesMs[0]).toBeLessThan(cutMs);
    expect(timesMs.at(-1)).toBeGreaterThan(cutMs + outageMs - periodMs);
    for (let at = 1; at < timesMs.length; at += 1) {
      const stepMs = (timesMs[at] as number) - (timesMs[at - 1] as number);
      assert.ok(Math.abs(stepMs - periodMs) < 500, `reading ${at} follows after ${stepMs} ms`);
    }
    expect(gateway.device().counts).toMatchObject({ dropped: 0, possibleGaps: 0 });
    expect(gateway.errors()).toEqual([]);
  };
}
