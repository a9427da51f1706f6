/** Run in a network namespace of its own: a fleet server writes raw readings to a real InfluxDB. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { startFleet, telemetry } from "../fleet/fleet.ts";
import { becomeSwitch } from "../namespaces.ts";
import { background, folder, step } from "./lan-site.ts";

const INFLUX = "http://127.0.0.1:8086";
const ask = async (q: string) =>
  JSON.parse(
    await (
      await fetch(`${INFLUX}/query?db=sites`, { method: "POST", body: new URLSearchParams({ q }) })
    ).text(),
  ).results[0];

await becomeSwitch();
Object.assign(process.env, { HOME: folder, INFLUXDB_REPORTING_DISABLED: "true" });
for (const part of ["META", "DATA", "DATA_WAL"]) process.env[`INFLUXDB_${part}_DIR`] = join(folder, part);
background(["influxd", "run", "-config", "/dev/null"]);
await step("InfluxDB answers", () => ask("CREATE DATABASE sites").then(Boolean));
const fleet = await startFleet({
  data: join(folder, "fleet"),
  readings: { url: `${INFLUX}/write?db=sites` },
});
const burst = Array.from({ length: 200 }, (_, at) => telemetry(`m${at}`, at, 1_700_000_000_000));
// The second time is as after a crash between the write and the commit.
for (const _time of [1, 2]) {
  await fleet.deliver("north", burst);
  await fleet.column("delete from fleet.message_ids");
  assert.equal(
    (await ask("SELECT count(value) FROM reading WHERE site = 'north'")).series[0].values[0][1],
    burst.length,
  );
}
process.exit(0);
