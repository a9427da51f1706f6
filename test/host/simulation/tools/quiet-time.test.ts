// @module-tag slow
/** A simulation skips the routine work for which nothing is due. Nobody may be able to tell that from the results. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { OpenFeatures } from "../../../../host/gateway/assembly/open-features.ts";
import { SiteSimulation } from "../../../../host/simulation/tools/site/simulation.ts";
import { timeoutFor } from "../../../support/timeout.ts";

const CONFIG = `site: farm
plain: { families: [zigbee2mqtt] }
alerts: { rules: [{ name: too warm, metric: temperature, above: 30, forSeconds: 315 }] }
`;

/** Each fault begins while all else is well, so that only its own due time can end the gateway's rest. */
async function play(options: { readonly visitsEachTick: boolean }) {
  await using simulation = new SiteSimulation();
  const file = join(simulation.folder, "tardigrade.yaml");
  writeFileSync(file, CONFIG);
  const site = await simulation.addSite(file);
  if (options.visitsEachTick) simulation.every("5s", () => undefined);
  const sensor = site.addMqttDevice("room");
  const room = { celsius: 20, hasHumidity: true, isOn: true };
  let count = 0;
  simulation.every("97s", () => {
    count += 1;
    const values = {
      temperature: room.celsius + (count % 9) / 10,
      ...(room.hasHumidity && { humidity: 40 + (count % 7) }),
    };
    if (room.isOn) sensor.publish("zigbee2mqtt/room", values);
  });
  await simulation.pass("40m");
  const tell = vi.spyOn(OpenFeatures.prototype, "tell");
  await simulation.pass("30m");
  const quietTicks = tell.mock.calls.filter(([hook]) => hook === "tick").length;
  tell.mockRestore();
  const lateMs: number[] = [];
  for (let round = 0; round < 8; round += 1) {
    const dueMs = simulation.nowMs + 41_000;
    await simulation.until(() => simulation.nowMs >= dueMs, "2m");
    lateMs.push(simulation.nowMs - dueMs);
  }
  // The gateway's shortest timer has 5 s, and a wait for a time ends at its next turn, skipped or not.
  expect(Math.max(...lateMs)).toBeLessThanOrEqual(5000);
  await simulation.pass(600_000 - 8 * 41_000 - lateMs.reduce((sum, ms) => sum + ms));
  for (const fault of [{ celsius: 35 }, { hasHumidity: false }, { isOn: false }]) {
    const well = { ...room };
    Object.assign(room, fault);
    await simulation.pass("25m");
    Object.assign(room, well);
    await simulation.pass("15m");
  }
  site.inject("crash", { for: "6m" });
  await simulation.pass("8m");
  return { quietTicks, alerts: site.gateway.alerts(), timeline: simulation.timeline };
}

test("a site raises and clears the same alerts at the same times, with less than half of the ticks", {
  timeout: timeoutFor(5, 30_000),
}, async () => {
  const skipping = await play({ visitsEachTick: false });
  const visiting = await play({ visitsEachTick: true });
  expect(skipping.alerts.map(({ code }) => code)).toEqual([
    "GATEWAY_ABSENT",
    "DEVICE_SILENT",
    "READING_STALE",
    "THRESHOLD",
  ]);
  expect(skipping.alerts).toEqual(visiting.alerts);
  expect(skipping.timeline).toEqual(visiting.timeline);
  expect(skipping.quietTicks).toBeLessThan(visiting.quietTicks / 2);
});
