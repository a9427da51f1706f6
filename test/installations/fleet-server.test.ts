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

test("a silent site is reported even if nothing has happened before", async () => {
  await using postgres = await startPostgres(["fsync=off"]);
  await using simulation = createSimulation({ seed: 1 });
  writeFileSync(file, 'site: north\nforward: { preset: fleet, url: "mqtt://127.0.0.1:1884" }\n');
  const site = await simulation.addSite(file);
  const office = await simulation.addFleetServer("docs/examples/cold-chain/fleet.yaml", {
    database: await postgres.create(),
  });
  const codes: string[] = [];
  office.onNotification = ({ alert }) => void codes.push(alert.code);
  await simulation.pass("5m");
  site.inject("power cut");
  await simulation.pass("6m");
  expect(codes).toEqual(["SITE_SILENT"]);
});
