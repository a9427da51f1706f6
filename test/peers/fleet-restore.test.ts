// @needs postgresql
/** The fleet server notices by itself that its database has gone back, and fetches what is missing. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { writeMessages } from "../../host/fleet/ingest/write-messages.ts";
import { openPostgres } from "../../host/fleet/storage/database.ts";
import { sortMessages } from "../../host/fleet/storage/messages.ts";
import { migrate } from "../../host/fleet/storage/migrations.ts";
import { freePort } from "../../host/io/free-ports.ts";
import { health, startFleet, telemetry } from "../support/fleet/fleet.ts";
import { POSTGRES_BIN, startPostgres } from "../support/fleet/postgres.ts";
import { until } from "../support/until.ts";
import { startUplinkSite } from "../support/uplink/site.ts";

const postgres = await startPostgres(["fsync=off", "synchronous_commit=off", "wal_writer_delay=10s"]);
afterAll(() => postgres[Symbol.asyncDispose]());

test("after a restore from a dump, a site that takes no requests sends again", {
  timeout: 120_000,
}, async () => {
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
  await site.publish("s/d0", { door: "ajar" });
  await site.feed(30);
  const states = () =>
    fleet.column("select message->>'id' from fleet.events where type = 'state' order by 1");
  await until("50 readings", async () => (await count()) === 50);
  const before = await states();
  const messages = 50 + before.length;
  await until("all are confirmed", () => (site.gateway.info().forwarder?.forwarded ?? 0) >= messages);
  await fleet[Symbol.asyncDispose]();
  execFileSync(join(POSTGRES_BIN, "psql"), ["-q", "-v", "ON_ERROR_STOP=1", restored], { input: dump });
  fleet = await startFleet({ database: restored, mqtt });
  await until("50 readings", async () => (await count()) === 50);
  // The history does not bring a state back.
  expect(before).not.toEqual([]);
  expect(await states()).toEqual(expect.arrayContaining(before));
  expect((await fleet.ask("/api/fleet/jobs")).jobs).toEqual([]);
});

test("after a crash, each site goes back to what has survived, and those of 0.3.0 share a job", async () => {
  const database = await openPostgres(await postgres.create());
  await migrate(database);
  const dayAt = (day: number): number => Date.UTC(2025, 0, day);
  const report = async (day: number): Promise<unknown[]> => {
    const sites = {
      east: { requests: "off" },
      north: { requests: "viewer" },
      south: { requests: "viewer" },
      west: { requests: "viewer", compares: true, position: `day ${day}` },
    };
    for (const [site, more] of Object.entries(sites))
      await database.transaction((query) =>
        writeMessages(query, [sortMessages(site, [health(more), telemetry(`${day}`, 1, dayAt(day))])]),
      );
    return database.query("select job, site, from_ms as ms from fleet.job_sites order by site");
  };
  expect([await report(1), await report(2)]).toEqual([[], []]);
  await database.transaction((query) => query("update fleet.sites set resend_from = null"));
  await postgres.kill();
  await postgres.start();
  await report(3);
  expect(await report(4)).toEqual(
    ["north", "south"].map((site) => ({ job: 1, site, ms: dayAt(2) - 3_600_000 })),
  );
  expect(
    await database.query("select site, resend_from as at from fleet.sites where resend_from is not null"),
  ).toEqual([{ site: "west", at: "day 2" }]);
  await database.close();
});

test("what is confirmed survives a crash, although the database's default is not to wait for the disk", async () => {
  await using fleet = await startFleet({ database: await postgres.create() });
  await fleet.deliver("north", [telemetry("a", 7)]);
  await postgres.kill();
  await postgres.start();
  expect(await fleet.column("select value from fleet.readings")).toEqual([7]);
});
