// @needs postgresql
/** Today's fleet server opens the database of every release, and understands the sites from 0.7.0 on. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import pg from "pg";
import { afterAll, describe, expect, test } from "vitest";
import { loadFleetConfig } from "../../host/fleet/settings/config.ts";
import { startFleet } from "../support/fleet/fleet.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { SITE } from "../support/uplink/site.ts";
import { type FleetFixture, fleetFixturePath, RETENTION } from "./fleet-database.ts";
import { releasedSince } from "./versions.ts";

const postgres = await startPostgres(["fsync=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());

describe.each(releasedSince("0.3.0"))("version %s", (version) => {
  const readFixture = (): FleetFixture =>
    JSON.parse(gunzipSync(readFileSync(fleetFixturePath(version))).toString());
  const { sql, batches, answers } = readFixture();
  const paths = Object.keys(answers);
  /** These answers depend on nothing but the site's messages. */
  const ofMessages = paths.filter((path) => /devices|alerts/.test(path));
  const isUnderstood = releasedSince("0.7.0").includes(version);
  async function expectAnswers(ask: (path: string) => Promise<object>, asked: readonly string[]) {
    for (const path of asked) expect(await ask(path), path).toMatchObject(answers[path] as object);
  }

  test("its database gives the same answers, and a repeated batch adds nothing", async () => {
    const database = await postgres.create();
    const client = new pg.Client(database);
    await client.connect();
    await client.query(sql);
    // Otherwise the site would count as silent by now.
    await client.query("update fleet.sites set last_seen = now(), probed = now()");
    await client.end();
    for (const site of Object(answers["/api/fleet/sites"]).sites) site.lastSeenMs = expect.any(Number);
    await using fleet = await startFleet({ database, retention: RETENTION });
    await expectAnswers(fleet.ask, paths);
    for (const batch of isUnderstood ? batches : []) await fleet.deliver(SITE, batch);
    await expectAnswers(fleet.ask, ofMessages);
    expect(await fleet.ask("POST /api/fleet/jobs", { resend: { fromMs: 0 } })).toMatchObject({ id: 2 });
  });

  if (!isUnderstood) return;
  test("the batches of its site are confirmed, and fill a new database", async () => {
    await using fleet = await startFleet({ database: await postgres.create(), retention: RETENTION });
    for (const batch of batches) await fleet.deliver(SITE, batch);
    // A server adds the steps of an alert a moment later, with the time of its own clock.
    const expected = readFixture().answers;
    for (const { history = [] } of Object(expected["/api/fleet/alerts"]).alerts)
      for (const step of history) step.timeMs = expect.any(Number);
    for (const path of ofMessages)
      await expect.poll(() => fleet.ask(path), { message: path }).toMatchObject(expected[path] as object);
    expect((await fleet.ask("/api/fleet/sites")).sites).toMatchObject([{ site: SITE, rejected: 0 }]);
  });
});

test("a fleet.yaml of 0.3.0 is accepted", () => {
  const config = {
    data: "fleet-data",
    databaseEnv: "DATABASE",
    mqtt: { url: "mqtts://broker.example.com", username: "fleet", passwordEnv: "SECRET" },
    http: { host: "127.0.0.1", port: 8090 },
    users: [{ name: "ana", role: "operator", sites: ["north"], tokenEnv: "SECRET" }],
    retention: { rawDays: 30, hourDays: 365 },
    readings: { url: "https://influx.example.com/write", tokenEnv: "SECRET" },
  };
  const environment = { DATABASE: "postgres://db.example.com/fleet", SECRET: "x".repeat(40) };
  expect(loadFleetConfig(JSON.stringify(config), "fleet.yaml", environment)).toMatchObject(config);
});
