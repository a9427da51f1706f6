// @module-tag hunt
// @module-tag release
// @needs mosquitto postgresql
/** A fleet whose servers, broker and database are processes that are killed in turn. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { openPostgres } from "../../host/fleet/storage/database.ts";
import { freePort } from "../../host/io/free-ports.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { connectDevice } from "../support/mqtt/mqtt-device.ts";
import { MAIN, ROOT } from "../support/processes.ts";
import { byTier } from "../support/tier.ts";
import { until } from "../support/until.ts";
import { ServerProcess } from "../support/uplink/server-process.ts";
import { asFiles, doctor, startUplinkSite } from "../support/uplink/site.ts";

const LONG = { timeout: 900_000 };
const PATIENT = { limitMs: 180_000 };
const { rounds: ROUNDS, sites: SITES } = byTier({
  short: { rounds: 1, sites: ["a", "b"] },
  hunt: { rounds: 2, sites: ["a", "b", "c", "d", "e"] },
});
const READINGS_A_SECOND = 20 * SITES.length;

test("killing instances, the broker and the database loses and duplicates nothing", LONG, async () => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "tardigrade-fleet-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  const postgres = stack.use(await startPostgres());
  const [database, port] = [await postgres.create(), await freePort()];
  const url = `mqtt://127.0.0.1:${port}`;
  const { settings } = asFiles(folder, {
    settings: `user root\nallow_anonymous true\nlistener ${port} 127.0.0.1\nacl_file ${ROOT}/docs/examples/fleet/acl\n`,
  });
  const broker = stack.use(await new ServerProcess(["/usr/sbin/mosquitto", "-c", settings], port).start());
  const instances = await Promise.all(
    [0, 1].map(async () => {
      const http = { port: await freePort() };
      const { config } = asFiles(folder, {
        config: JSON.stringify({ database, http, mqtt: { url, username: "fleet" } }),
      });
      return stack
        .use(new ServerProcess([process.execPath, MAIN, "fleet", "run", "--config", config], http.port))
        .start();
    }),
  );
  let [produced, isMeasuring] = [0, true];
  for (const site of SITES) {
    const gateway = stack.use(
      await startUplinkSite({ preset: "fleet", url, username: site, requests: "viewer" }, { site }),
    );
    const { model } = stack.adopt(
      await connectDevice({ port: gateway.port, site, id: "pot", ringMax: 1e6 }),
      (one) => one.close(),
    );
    stack.use(setInterval(() => isMeasuring && model.telemetry([++produced]), 50));
  }
  const { query } = stack.adopt(await openPostgres(database), (one) => one.close());
  const count = async (what = "count(distinct value) from fleet.readings") =>
    Number((await query(`select (select ${what}) as n`))[0]?.n);
  const caughtUp = (goal = produced + READINGS_A_SECOND) =>
    until(
      `the first ${goal} readings arrive`,
      async () => (await count(`count(distinct value) from fleet.readings where value <= ${goal}`)) === goal,
      PATIENT,
    );
  await caughtUp();
  for (const instance of instances)
    expect((await fetch(`http://127.0.0.1:${instance.port}/sites/a/api/devices`)).status).toBe(200);
  // Site a pretends to be the site north.
  expect(await doctor({ preset: "fleet", url, username: "a" })).toMatch(/failed/);
  for (let round = 0; round < ROUNDS; round += 1)
    for (const victim of [...instances, broker, postgres]) {
      await victim.kill();
      const goal = produced + 2 * READINGS_A_SECOND;
      await (victim === broker || victim === postgres
        ? until("the sites go on", () => produced >= goal)
        : caughtUp());
      await victim.start();
      await caughtUp();
    }
  isMeasuring = false;
  await caughtUp(produced);
  const found = await Promise.all([
    count(),
    count("count(*) from fleet.readings"),
    count("sum(count) from fleet.hourly"),
    count("count(*) from fleet.sites"),
  ]);
  process.stdout.write(
    `${produced} readings produced; different, stored, rolled up, sites: ${found.join(", ")}\n`,
  );
  expect(found).toEqual([produced, produced, produced, SITES.length]);
});
