// @module-tag hunt
// @module-tag release
/** The two beds of the irrigation example share a pump, so one run must not stop the other's water. */
import { expect, test } from "vitest";
import { createSimulation, type Relay } from "../../host/exports/testing.ts";
import { byTier, seedOr } from "../support/tier.ts";

const GARDEN = "docs/examples/irrigation";

test("a run that a late clock has delayed does not stop the pump under the next bed", async () => {
  await using simulation = createSimulation({ seed: seedOr(1), at: "2026-07-01T04:45+02:00" });
  const site = await simulation.addSite(`${GARDEN}/tardigrade.yaml`, {
    nodes: byTier({ short: 1, hunt: 3 }),
  });
  const changes: string[] = [];
  for (const id of ["soil-1", "soil-2"])
    await site.addBoard(id, `${GARDEN}/soil/app.ts`, { hasBattery: true, analog: () => 0.25 });
  for (const id of ["pump", "valve-1", "valve-2"])
    await site.addBoard<{ relay: Relay }>(id, `${GARDEN}/${id.split("-")[0]}/app.ts`, {
      wire: ({ relay }) => {
        relay.onChange = (isOn) => {
          const time = new Date(simulation.nowMs).toLocaleTimeString("sv", { timeZone: "Europe/Berlin" });
          changes.push(`${time.slice(0, 5)} ${id} ${isOn ? "on" : "off"}`);
        };
      },
    });
  await simulation.pass("5m");
  const restorePower = site.inject("power cut");
  await simulation.pass("52m");
  // The nodes start at the time that they last saved, and their clocks are set during the first run.
  site.inject("wrong clock", { by: "-52m", for: "14m" });
  restorePower();
  await simulation.pass("1h");
  expect(changes.sort()).toEqual([
    "05:52 pump on",
    "05:52 valve-1 on",
    "06:00 valve-2 on",
    "06:12 valve-1 off",
    "06:20 pump off",
    "06:20 valve-2 off",
  ]);
  expect(site.notifications.filter(({ alert }) => alert.code.startsWith("OUTPUT_"))).toEqual([]);
});
