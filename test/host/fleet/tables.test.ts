// @needs postgresql
/** What users have built on the fleet's tables, and the tables' own life, on a real PostgreSQL. */
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { Expiry } from "../../../host/fleet/background/expiry.ts";
import { keepPartitions } from "../../../host/fleet/background/retention.ts";
import { writeMessages } from "../../../host/fleet/ingest/write-messages.ts";
import { fleetReport } from "../../../host/fleet/queries/reports.ts";
import { openDatabase } from "../../../host/fleet/settings/open-database.ts";
import { openPostgres, type Query } from "../../../host/fleet/storage/database.ts";
import { sortMessages } from "../../../host/fleet/storage/messages.ts";
import { MIGRATIONS, type MigrationOptions, migrate } from "../../../host/fleet/storage/migrations.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { LongReads } from "../../../host/model/long-reads.ts";
import type { ReportQuery } from "../../../host/model/service/reports.ts";
import { silentLogger } from "../../../host/observe/logger.ts";
import { health, status, telemetry } from "../../support/fleet/fleet.ts";
import { startPostgres } from "../../support/fleet/postgres.ts";
import { until } from "../../support/until.ts";

const DAY_MS = 86_400_000;
const VERSIONS = { "0.3.0": 2, "0.4.0": 9, present: MIGRATIONS.length };
const COLUMNS = `select table_name, column_name, data_type from information_schema.columns
  where table_schema = 'fleet' order by 1, ordinal_position`;
const postgres = await startPostgres(["fsync=off", "wal_level=logical", "wal_retrieve_retry_interval=100"]);
afterAll(() => postgres[Symbol.asyncDispose]());

async function open(version: keyof typeof VERSIONS = "present") {
  const url = await postgres.create();
  const database = await openPostgres(url);
  onTestFinished(() => database.close());
  await migrate(database, { migrations: MIGRATIONS.slice(0, VERSIONS[version]) });
  return {
    ...database,
    url,
    write: (messages: object[], site = "north") =>
      database.transaction((query) => writeMessages(query, [sortMessages(site, messages)])),
    column: async (sql: string) => (await database.query(sql)).map((row) => Object.values(row)[0]),
    upgrade: async (options: MigrationOptions = {}) => {
      const effects: string[] = [];
      await migrate(database, { ...options, onEffect: (one) => effects.push(one) });
      return effects;
    },
  };
}

test.each([
  [
    "named",
    "table fleet.sites, fleet.latest where (series <> 0), fleet.hourly, fleet.readings",
    /alter table fleet.readings [^;]*;/,
  ],
  ["whole", "all tables", /create table if not exists fleet.records [^;]*PRIMARY KEY \(kind, key\)/],
])(
  "the publication %s of version 0.3.0 goes on after what the dry run advises",
  async (name, tables, advice) => {
    const [fleet, copy] = [await open("0.3.0"), await open("0.3.0")];
    await fleet.query(`create publication ${name} for ${tables} with (publish_via_partition_root)`);
    await fleet.query(`select pg_create_logical_replication_slot('${name}', 'pgoutput')`);
    await copy.query(
      `create subscription ${name} connection '${fleet.url}' publication ${name} with (create_slot = false, copy_data = false)`,
    );
    await fleet.query("insert into fleet.sites values ('north')");
    const before = await fleet.query(COLUMNS);
    const effects = await fleet.upgrade({ isDryRun: true });
    expect(await fleet.query(COLUMNS)).toEqual(before);
    const remedy = effects.map((one) => one.split("at each of them: ")[1] ?? "").join("");
    expect(remedy).toMatch(advice);
    await copy.query(remedy);
    expect(await fleet.upgrade()).toEqual(effects);
    for (const value of [1, 2]) await fleet.write([telemetry(`m${value}`, value, 1e12 + value)]);
    await until("the copy has both", async () => (await copy.column("table fleet.readings")).length === 2);
    expect(await copy.query("select value, sum from fleet.latest, fleet.hourly")).toEqual([
      { value: 2, sum: 3 },
    ]);
  },
);

test("an upgrade from version 0.4.0 changes no table that a publication can have", async () => {
  const fleet = await open("0.4.0");
  await fleet.query("create publication whole for all tables");
  const before = await fleet.query(COLUMNS);
  expect([await fleet.upgrade(), await fleet.query(COLUMNS)]).toEqual([[], before]);
  await expect(fleet.upgrade({ hourly: "table" })).rejects.toThrow("the publication whole");
});

test("the views of version 0.3.0 on hourly have the current hour, and the layout can be changed", async () => {
  const fleet = await open("0.3.0");
  await fleet.query(`create materialized view report as select sum from fleet.hourly;
    create view other as select sum from fleet.hourly; create role reader; grant select on fleet.hourly to reader`);
  const mayRead = () => fleet.column("select has_table_privilege('reader', 'fleet.hourly', 'select')");
  expect(await fleet.upgrade()).toEqual([]);
  await fleet.write([telemetry("a", 1, 1e12), telemetry("b", 2, 1e12 + 1)]);
  await fleet.query("refresh materialized view report");
  expect([await fleet.column("table report union all table other"), await mayRead()]).toEqual([
    [3, 3],
    [true],
  ]);
  await expect(fleet.upgrade({ hourly: "view" })).rejects.toThrow("the view report");
  await fleet.query("drop materialized view report; drop view other");
  await fleet.upgrade({ hourly: "view" });
  await fleet.write([telemetry("c", 4, 1e12 + 2)]);
  expect([
    await fleet.query("select sum, open_sum from fleet.hourly, fleet.latest"),
    await mayRead(),
  ]).toEqual([[{ sum: 7, open_sum: 7 }], [true]]);
  await fleet.query("create view present as select open_sum from fleet.latest");
  await expect(fleet.upgrade({ hourly: "table" })).rejects.toThrow("the view present");
  await fleet.query("drop view present; create view past as select sum from fleet.closed_hours");
  await fleet.upgrade({ hourly: "table" });
  expect([await fleet.column("table past"), await mayRead()]).toEqual([[7], [true]]);
});

test("one device with a wrong clock does not make the others' readings expire", async () => {
  const database = await open();
  for (let at = 0; at < 10; at += 1)
    await database.write([telemetry("a", 1, Date.now() - (at === 0 ? 1 : 40) * DAY_MS)], `site-${at}`);
  await new Expiry({
    database,
    retention: { rawDays: 30, hourDays: 99 },
    logger: silentLogger,
    clock: systemClock(),
  }).deleteRows();
  expect(await database.column("table fleet.readings")).toHaveLength(10);
});

test("two instances share a role's few connections, and no query fails", async () => {
  const url = await postgres.create();
  await postgres.query(
    `create role few login connection limit 6; alter database ${url.split("/").at(-1)} owner to few`,
  );
  const instances = [];
  for (const _ of [1, 2]) {
    const database = await openDatabase({ database: url.replace("test@", "few@") }, silentLogger);
    onTestFinished(() => database.close());
    await database.query("select");
    instances.push(database);
  }
  const asked = instances.flatMap(({ pool }) =>
    (["ingest", "chores", "control", "pages", "history"] as const).flatMap((name) =>
      [1, 2, 3, 4].map(() => pool(name).query("select pg_sleep(0.01)")),
    ),
  );
  expect(await Promise.all(asked)).toHaveLength(40);
});

test.each([
  ["this instance's clock is ahead", 40, [0, 29.5], 2],
  ["the database's clock is ahead", -40, [0, 45], 2],
  ["both are ahead of the sites", 0, [40, 45], 2],
  ["all clocks agree", 0, [0, 45, 60], 1],
])("when %s, only what is old by all clocks is deleted", async (_, aheadDays, agesDays, left) => {
  const database = await open();
  const retention = { rawDays: 30, hourDays: 99 };
  await keepPartitions(database, retention, Date.now() - 45 * DAY_MS);
  await database.write(agesDays.map((days) => telemetry(`m${days}`, 1, Date.now() - days * DAY_MS - 1000)));
  const logger = { info: vi.fn(), warn: vi.fn() };
  const expiry = new Expiry({
    database,
    retention,
    logger,
    clock: { wallMs: () => Date.now() + aheadDays * DAY_MS },
  });
  await expiry.keepPartitions();
  await expiry.deleteRows();
  expect(await database.column("table fleet.readings")).toHaveLength(left);
  expect((Date.now() - expiry.keptMs()) / DAY_MS).toBeCloseTo(30, 1);
  expect(logger.warn.mock.calls.length > 0).toBe(aheadDays !== 0);
  if (left === 1)
    expect(logger.info.mock.calls.map(([, fields]) => fields)).toEqual([
      { partitions: expect.stringContaining("readings_2") },
      { readings_other: 1 },
    ]);
});

const NOW_MS = Date.UTC(2026, 4, 20, 2);

async function report(query: Query, request: ReportQuery) {
  const clock = { ...systemClock(), wallMs: () => NOW_MS, monotonicMs: () => 0 };
  return (await new LongReads(clock).run(fleetReport(query, null, request, clock))).series;
}

test("a report of today leaves out the sites where that day has not begun", async () => {
  const { write, query } = await open();
  for (const [site, timeZone] of Object.entries({ east: "Europe/Berlin", west: "America/Los_Angeles" }))
    await write([health({ timeZone }), telemetry("a", 1, NOW_MS - 1)], site);
  expect(await report(query, { from: "2026-05-20" })).toMatchObject([{ site: "east", rows: [{ count: 1 }] }]);
  await expect(report(query, { from: "2026-05-22" })).rejects.toThrow("in the future");
});

test("a meter's day takes as many rows after five years, and a long fault is still explained", async () => {
  const { write, query } = await open();
  await write([
    status("pump", { meanings: [{ name: "flow", kind: "counter" }] }),
    telemetry("a", 50_000, NOW_MS),
  ]);
  const addHours = (from: number, to: number) =>
    query(`insert into fleet.closed_hours select series, to_timestamp(ms / 1000), 1, v, v, v, v, ms from fleet.latest,
      (select 50000 - h as v, ${NOW_MS} - h * 3600000.0 as ms from generate_series(${from}, ${to}) h) hours`);
  const read = async (from: string, to = from) => {
    const spy = vi.fn(query);
    const [series] = await report(spy as Query, { from, to });
    return {
      amounts: series?.rows.map((row) => row.consumption),
      rows: spy.mock.settledResults.flatMap(({ value }) => value).length,
    };
  };
  await addHours(1, 4380);
  const young = await read("2026-05-10");
  await addHours(4381, 43_800);
  expect(await read("2026-05-10")).toEqual({ ...young, amounts: [24] });
  await query(
    "update fleet.closed_hours set (sum, min, max, last) = (0, 0, 0, 0) where hour between '2025-08-01' and '2026-04-02'",
  );
  expect((await read("2026-03-30", "2026-04-03")).amounts).toEqual([24, 24, 24, 24, 24]);
});
