/** A simulation skips the routine work for which nothing is due. Nobody may be able to tell that from the results. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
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
  let events = 0;
  simulation.always("this is asked after each event", () => {
    events += 1;
    return true;
  });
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
  events = 0;
  await simulation.pass("30m");
  const quietEvents = events;
  for (const fault of [{ celsius: 35 }, { hasHumidity: false }, { isOn: false }]) {
    const well = { ...room };
    Object.assign(room, fault);
    await simulation.pass("25m");
    Object.assign(room, well);
    await simulation.pass("15m");
  }
  site.inject("crash", { for: "6m" });
  await simulation.pass("8m");
  return { quietEvents, alerts: site.gateway.alerts(), timeline: simulation.timeline };
}

test("a site raises and clears the same alerts at the same times, with less than half of the events", {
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
  expect(skipping.quietEvents).toBeLessThan(visiting.quietEvents / 2);
});
