// @needs postgresql
/** A site's clock corrections at the fleet server, on a real PostgreSQL. */
import { afterAll, expect, test } from "vitest";
import { deleteExpired, keepPartitions } from "../../host/fleet/background/retention.ts";
import { writeMessages } from "../../host/fleet/ingest/write-messages.ts";
import { applyCorrections } from "../../host/fleet/storage/clocks.ts";
import { openPostgres } from "../../host/fleet/storage/database.ts";
import { sortMessages } from "../../host/fleet/storage/messages.ts";
import { migrate } from "../../host/fleet/storage/migrations.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { startFleet, telemetry } from "../support/fleet/fleet.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { until } from "../support/until.ts";

const RETENTION = { rawDays: 30, hourDays: 100 };
const postgres = await startPostgres(["fsync=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());

test("corrected readings end up as if they had come with true times, in any order of arrival", async () => {
  const database = await openPostgres(await postgres.create());
  const nowMs = Date.now();
  await migrate(database);
  await keepPartitions(database, RETENTION, nowMs);
  const write = (site: string, message: object) =>
    database.transaction((query) => writeMessages(query, [sortMessages(site, [message])]));
  const tablesOf = (site: string) =>
    Promise.all(
      [
        "select r.time, r.value from fleet.readings r join fleet.latest using (series)",
        "select hour, count, sum, min, max from fleet.hourly join fleet.latest using (series)",
        "select time, value from fleet.latest",
        "select time, message->'timeMs' as ms from fleet.events",
      ].map((sql) => database.query(`${sql} where site = $1 order by 1`, [site])),
    );
  // The clock starts in 1970, is set 100 minutes too far, and is then put right.
  const startMs = nowMs - 3 * 86_400_000;
  const clockAt = (revision: number) => ({
    id: 7,
    revision,
    correctionMs: [0, startMs + 6_000_000][revision] ?? startMs,
  });
  const messageAt = (at: number, timeMs: number) =>
    at % 7 === 0
      ? { type: "event", id: `${at}`, device: "pump", timeMs }
      : telemetry(`${at}`, (at * 37) % 50, timeMs);
  const timesMs = Array.from({ length: 40 }, (_, at) => at * 900_000 + (at > 30 ? 100_000_000 : 0));
  for (const [at, ms] of timesMs.entries()) await write("true", messageAt(at, startMs + ms));
  for (const seed of [1, 2, 3]) {
    const random = seededRandom(seed);
    const messages: object[] = timesMs.map((ms, at) => {
      const clock = clockAt(random.below(2));
      return at % 5 === 0
        ? messageAt(at, startMs + ms)
        : { ...messageAt(at, ms + clock.correctionMs), clock };
    });
    messages.push({ type: "clock", clocks: [clockAt(1)] }, { type: "clock", clocks: [clockAt(2)] });
    while (messages.length > 0) {
      const [message = {}] = messages.splice(random.below(messages.length), 1);
      await Promise.all([write(`site-${seed}`, message), random.chance(0.2) && applyCorrections(database)]);
    }
    await applyCorrections(database);
    expect(await tablesOf(`site-${seed}`)).toEqual(await tablesOf("true"));
  }
  await database.close();
});

test("a reading from 1970 outlives the retention until its own site corrects it", async () => {
  await using fleet = await startFleet({ database: await postgres.create() });
  const [clock, nowMs] = [{ id: 7, revision: 0, correctionMs: 0 }, Date.now()];
  for (const site of ["north", "south"])
    await fleet.deliver(site, [{ ...telemetry("a", 1, 5), clock, isTimeEstimated: true }]);
  await deleteExpired(fleet.database, RETENTION, nowMs);
  await fleet.deliver("north", [
    { type: "clock", clocks: [{ ...clock, revision: 1, correctionMs: nowMs - 5 }] },
  ]);
  const points = async (site: string) =>
    (await fleet.ask(`/sites/${site}/api/devices/pump/telemetry?metric=flow&from=0&resolution=raw`)).points;
  await until("the reading has moved", async () => (await points("north"))[0].timeMs > 5);
  expect(await points("north")).toEqual([{ timeMs: nowMs, value: 1, isTimeEstimated: true }]);
  expect(await points("south")).toMatchObject([{ timeMs: 5 }]);
  expect(await fleet.column("select count from fleet.hourly")).toEqual([1]);
});
