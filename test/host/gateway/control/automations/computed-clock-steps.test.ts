// @module-tag slow
/** A step of the clock moves a computed value's results away from the times at which they are computed. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createSimulation } from "../../../../../host/exports/testing.ts";
import { scratchFolder } from "../../../../support/command-line.ts";

const file = join(scratchFolder(), "tardigrade.yaml");
const SETTINGS = `
plain:
  rules: [{ family: h, topic: "h/{device}", silentSeconds: 1h, fields: [{ metric: level }] }]
computed:
  - { name: both, device: h-1, formula: level + device("h-2").level }
  - { name: twice, device: h-1, formula: 2 * both }
automations:
  - { name: full, device: h-1, when: twice > 10, forSeconds: 15m, steps: [{ notify: It is full. }] }
alerts:
  receivers: [{ name: phone, type: ntfy, urlEnv: PHONE }]
`;

test.each([601_000, 604_000, 607_000, 609_999, -601_000, -605_000, -609_000])(
  "a result from slow sensors still starts a run after the clock was set by %i ms",
  async (by) => {
    const simulation = createSimulation({ seed: 1, at: "2026-01-01T00:00Z" });
    onTestFinished(() => simulation.close());
    writeFileSync(file, SETTINGS);
    const site = await simulation.addSite(file);
    const radio = site.addMqttDevice("radio");
    await simulation.pass("8s");
    for (const level of ["1", "5"]) {
      for (const topic of ["h/1", "h/2"]) radio.publish(topic, level);
      await simulation.pass("5m");
    }
    site.inject("wrong clock", { by });
    await simulation.pass("12m");
    const { points } = await site.request<{ points: { value: number }[] }>("history", {
      device: "h-1",
      metric: "twice",
      fromMs: simulation.nowMs - 3_600_000,
      resolution: "raw",
    });
    expect(points.map(({ value }) => value)).toEqual([4, 20]);
    const told = site.notifications.map(({ alert }) => alert).filter(({ code }) => code !== "CLOCK_SET");
    expect(told.map(({ summary }) => summary)).toEqual([expect.stringContaining("It is full")]);
  },
);
