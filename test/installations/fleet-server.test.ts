// @module-tag slow
// @needs postgresql
/** The simulated fleet server judges only while something changes, which must not hide an alert. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createSimulation } from "../../host/exports/testing.ts";
import { scratchFolder } from "../support/command-line.ts";
import { startPostgres } from "../support/fleet/postgres.ts";

const file = join(scratchFolder(), "tardigrade.yaml");

test("a silent site is reported even if nothing has happened before, and not again at its return", async () => {
  await using postgres = await startPostgres(["fsync=off"]);
  await using simulation = createSimulation({ seed: 1 });
  writeFileSync(file, 'site: north\nforward: { preset: fleet, url: "mqtt://127.0.0.1:1884" }\n');
  const rules = [{ name: "off", state: "power", equals: true }];
  const site = await simulation.addSite(file, {
    set: { "plain.families": ["tasmota"], "alerts.rules": rules },
  });
  site.addTasmotaPlug("pump");
  const office = await simulation.addFleetServer("docs/examples/cold-chain/fleet.yaml", {
    database: await postgres.create(),
  });
  const codes: string[] = [];
  office.onNotification = ({ status, alert }) => void codes.push(`${status} ${alert.code}`);
  await simulation.pass("5m");
  const restorePower = site.inject("power cut");
  await simulation.pass("6m");
  expect(codes).toEqual(["firing SITE_SILENT"]);
  restorePower();
  await simulation.pass("3m");
  const [absence] = site.gateway.alerts();
  expect(absence).toMatchObject({ code: "GATEWAY_ABSENT", severity: "error" });
  // That ends the alert, which must not be sent as a past one either.
  await site.request("alert/acknowledge", { id: absence?.id });
  await simulation.pass("3m");
  expect(site.gateway.alerts()).toMatchObject([{ state: "resolved" }]);
  expect(codes).toEqual(["firing SITE_SILENT", "resolved SITE_SILENT"]);
});
