// @module-tag debian
/** The fleet server notices by itself that its database has gone back, and fetches what is missing. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { openPostgres } from "../../host/fleet/database.ts";
import { sortMessages } from "../../host/fleet/messages.ts";
import { migrate } from "../../host/fleet/migrations.ts";
import { writeMessages } from "../../host/fleet/write-messages.ts";
import { freePort } from "../../host/io/free-ports.ts";
import { health, startFleet } from "../support/fleet/fleet.ts";
import { POSTGRES_BIN, startPostgres } from "../support/fleet/postgres.ts";
import { until } from "../support/until.ts";
import { startUplinkSite } from "../support/uplink/site.ts";

const postgres = await startPostgres(["fsync=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());

test("after a restore from a dump, a site sends again from its position", { timeout: 120_000 }, async () => {
  const [database, restored, mqtt] = [
    await postgres.create(),
    await postgres.create(),
    { port: await freePort() },
  ];
  let fleet = await startFleet({ database, mqtt });
  await using _fleet = { [Symbol.asyncDispose]: () => fleet[Symbol.asyncDispose]() };
  await using site = await startUplinkSite({
    preset: "fleet",
    url: fleet.brokerUrl,
    requests: "viewer",
    batch: { waitMs: 100 },
  });
  const count = async () => (await fleet.column("select value from fleet.readings")).length;
  await site.feed(20);
  await until("20 readings", async () => (await count()) === 20);
  await until(
    "a position",
    async () => (await fleet.column("select 1 from fleet.sites where health ? 'position'")).length > 0,
  );
  const dump = execFileSync(join(POSTGRES_BIN, "pg_dump"), [database]);
  await site.feed(30);
  await until("all are confirmed", () => (site.gateway.info().forwarder?.forwarded ?? 0) >= 50);
  await fleet[Symbol.asyncDispose]();
  // With this time, only the position can bring the readings back.
  const input = `${dump}update fleet.sites set last_seen = now() + interval '1 day';`;
  execFileSync(join(POSTGRES_BIN, "psql"), ["-q", "-v", "ON_ERROR_STOP=1", restored], { input });
  fleet = await startFleet({ database: restored, mqtt });
  await until("the job is done", async () => (await fleet.ask("/api/fleet/jobs")).jobs[0]?.state === "done");
  expect(await count()).toBe(50);
});

test("after a crash, each site that takes requests joins one job, with the position that has survived", async () => {
  const database = await openPostgres(await postgres.create());
  await migrate(database);
  const report = async (position: string): Promise<unknown[]> => {
    for (const [site, requests] of Object.entries({ east: "off", north: "viewer", south: "viewer" }))
      await database.transaction((query) =>
        writeMessages(query, [sortMessages(site, [health({ requests, position })])]),
      );
    return database.query("select job, site, cursor from fleet.job_sites order by site");
  };
  expect([await report("a"), await report("b")]).toEqual([[], []]);
  await postgres.kill();
  await postgres.start();
  await report("c");
  expect(await report("d")).toEqual(["north", "south"].map((site) => ({ job: 1, site, cursor: "b" })));
  await database.close();
});
