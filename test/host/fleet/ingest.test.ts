// @needs postgresql
/** The ranges of message ids and the open hours, against a ledger. */

import { afterAll, expect, onTestFinished, test } from "vitest";
import { keepPartitions, LARGE_SERIES } from "../../../host/fleet/background/retention.ts";
import { writeMessages } from "../../../host/fleet/ingest/write-messages.ts";
import { findDevices } from "../../../host/fleet/queries/devices.ts";
import { readHistory } from "../../../host/fleet/queries/queries.ts";
import { fleetReport } from "../../../host/fleet/queries/reports.ts";
import { openEmbedded, openPostgres } from "../../../host/fleet/storage/database.ts";
import { sortMessages } from "../../../host/fleet/storage/messages.ts";
import { migrate } from "../../../host/fleet/storage/migrations.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { LongReads } from "../../../host/model/long-reads.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { status, telemetry } from "../../support/fleet/fleet.ts";
import { startPostgres } from "../../support/fleet/postgres.ts";
import { IS_HUNT, seedsByTier } from "../../support/tier.ts";

const HOUR_MS = 3_600_000;
const START_MS = Date.UTC(2025, 2, 1);
const folder = scratchFolder();
const postgres = await startPostgres(["fsync=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());

async function open(hourly?: "table") {
  const database = await openPostgres(await postgres.create());
  onTestFinished(() => database.close());
  await migrate(database, { hourly });
  const write = (messages: object[]) =>
    database.transaction((query) => writeMessages(query, [sortMessages("north", messages)]));
  return { ...database, write };
}

test.each(seedsByTier({ short: [0, 1], hunt: 30 }))(
  "late, repeated and concurrent messages count once, also with numbers that are used again (seed %i)",
  async (seed) => {
    const [{ write, query }, random] = [await open(seed % 2 === 1 ? "table" : undefined), seededRandom(seed)];
    const below = (limit: number): number => random.u32() % limit;
    // The board is erased after 200 messages, and only the checksums differ.
    const ledger = Array.from({ length: 400 }, (_, n) => ({
      id: `pump/1/${n % 200}/${random.u32().toString(36)}.a`,
      ms: START_MS + n * 300_000 + below(8000) / 2000,
      value: below(100) - 50,
    }));
    const slice = (from: number, count: number) =>
      ledger.slice(from, from + count).map(({ id, value, ms }) => telemetry(id, value, ms));
    const late: object[][] = [];
    for (let at = 0; at < ledger.length;) {
      const batch: object[] = slice(at, 1 + below(below(5) === 0 ? 30 : 3));
      at += batch.length;
      const ahead = slice(at + below(20), 1)[0]?.readings[0];
      if (below(8) === 0 && ahead) batch.push(status("pump", { values: { flow: ahead } }));
      if (below(4) === 0) late.push(batch);
      else
        await Promise.all([write([...batch, ...batch]), write(below(3) === 0 ? slice(below(at), 9) : batch)]);
    }
    await Promise.all(late.map(write));
    const stored =
      "select value from fleet.readings join unnest($1::float8[]) ms on time = to_timestamp(ms / 1000) order by ms";
    expect(await query(stored, [ledger.map(({ ms }) => ms)])).toEqual(ledger.map(({ value }) => ({ value })));
    const hours = [...Map.groupBy(ledger, ({ ms }) => Math.floor(ms / HOUR_MS)).values()].map((own) =>
      own.map(({ value }) => value),
    );
    expect(
      await query(`select h.count, h.sum, h.min, h.max, coalesce(c.last, open_last) as last
        from fleet.hourly h join fleet.latest using (series) left join fleet.closed_hours c using (series, hour) order by hour`),
    ).toEqual(
      hours.map((all) => ({
        count: all.length,
        sum: all.reduce((a, b) => a + b),
        min: Math.min(...all),
        max: Math.max(...all),
        last: all.at(-1),
      })),
    );
    expect(await query("select value from fleet.latest")).toEqual([{ value: ledger.at(-1)?.value }]);
    expect(
      await query("select from fleet.message_ranges union all select from fleet.message_ids"),
    ).toHaveLength(4);
  },
);

test("a reading that begins an hour joins the roll-up that the hour already has", async () => {
  const { write, query } = await open();
  await write([telemetry("a", 1, START_MS)]);
  await query(
    "insert into fleet.closed_hours select series, open_hour + '1 hour', 1, 2, 2, 2, 2, 0 from fleet.latest",
  );
  await write([telemetry("b", 4, START_MS + HOUR_MS)]);
  expect(await query("select sum from fleet.hourly order by hour")).toEqual([{ sum: 1 }, { sum: 6 }]);
});

test("a report's row says that it has estimated times", async () => {
  const { write, query } = await open();
  const late = { ...telemetry("b", 2, START_MS + 24 * HOUR_MS), isTimeEstimated: true };
  await write([telemetry("a", 1, START_MS), late]);
  const clock = { ...systemClock(), wallMs: () => START_MS + 25 * HOUR_MS };
  const request = { from: "2025-03-01", to: "2025-03-02" };
  const { series } = await new LongReads(clock).run(fleetReport(query, null, request, clock));
  expect(series[0]?.rows.map(({ remarks }) => remarks)).toEqual([undefined, "some times are estimates"]);
});

const NAMES = [
  "cpu-cpu0-raspberr-2fedf7",
  "cpu-cpu0-raspberrypi-usage-idle",
  "cpu-cpu0-raspberrypi-usage-user",
];

test.each(NAMES.slice(0, 2))(
  "%s also finds the devices that have the metric's other name",
  async (metric) => {
    const { write, query } = await open();
    for (const [value, name] of NAMES.entries()) {
      const [device, readings] = [`pi-${value}`, [{ metric: name, unit: "1", timeMs: START_MS, value }]];
      await write([status(device), { ...telemetry(device, value), device, readings }]);
    }
    const clock = { ...systemClock(), wallMs: () => START_MS + HOUR_MS };
    const report = await new LongReads(clock).run(
      fleetReport(query, null, { from: "2025-03-01", metric }, clock),
    );
    const sorted = await findDevices(query, null, { sort: metric });
    expect([report.series.length, sorted.map(({ id }) => id)]).toEqual([2, ["pi-1", "pi-0"]]);
    for (const device of ["pi-0", "pi-1"])
      expect((await readHistory(query, "north", { device, metric })).points).toHaveLength(1);
  },
);

test.runIf(IS_HUNT)(
  "the embedded database takes the same statements",
  async () => {
    const database = await openEmbedded(folder);
    onTestFinished(() => database.close());
    await migrate(database);
    for (const n of [0, 1, 1, 2, 3])
      await writeMessages(database.query, [
        sortMessages("north", [telemetry(`pump/1/${n}/a`, n, START_MS + (n * HOUR_MS) / 2)]),
      ]);
    const clock = { ...systemClock(), wallMs: () => START_MS + 2 * HOUR_MS };
    const { series } = await new LongReads(clock).run(
      fleetReport(database.query, null, { from: "2025-03-01", above: 2 }, clock),
    );
    expect(series[0]?.rows).toMatchObject([{ count: 4, timeWeightedMean: 1.5, beyondMs: HOUR_MS / 2 }]);
  },
  120_000,
);

test("the days of a large fleet are divided, unless they have readings already", async () => {
  const database = await open();
  const keep = (days: number) =>
    keepPartitions(database, { rawDays: 2, hourDays: 9 }, START_MS + days * 24 * HOUR_MS);
  const tables = async () =>
    (await database.query("select tableoid::regclass::text as name from fleet.readings order by time")).map(
      ({ name }) => name,
    );
  await keep(0);
  await database.write([telemetry("a", 1, START_MS)]);
  await database.query(
    `insert into fleet.latest select generate_series(1, ${LARGE_SERIES}), '', '', '', '', now()`,
  );
  await keep(0);
  await database.write([telemetry("b", 2, START_MS + 47 * HOUR_MS)]);
  expect(await tables()).toEqual(["fleet.readings_20250301", "fleet.readings_20250302_22"]);
  await keep(4);
  expect(await tables()).toEqual([]);
});

test("a probe's mark of failure is a failed reading, which no roll-up counts", async () => {
  const { write, query } = await open();
  await write(
    [4, -127, 5].map((value, n) => ({
      ...telemetry(`pump/1/${n}/a.a`, value, START_MS + n),
      readings: [{ metric: "temperature", unit: "Cel", timeMs: START_MS + n, value }],
    })),
  );
  const values = await query("select value from fleet.readings order by time");
  expect(values).toEqual([{ value: 4 }, { value: null }, { value: 5 }]);
  expect(await query("select count, min from fleet.hourly")).toEqual([{ count: 2, min: 4 }]);
});
