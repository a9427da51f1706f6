// @module-tag hunt
// @module-tag release
// @needs postgresql
/** A month with a change of summer time and an outage, at a real gateway and at its fleet server. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import papaparse from "papaparse";
import { readSheet } from "read-excel-file/node";
import { expect, test } from "vitest";
import type { ReportPage } from "../../host/model/service/reports.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { scratchFolder, tardi } from "../support/command-line.ts";
import { startFleet, status } from "../support/fleet/fleet.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { byTier, seedOr } from "../support/tier.ts";
import { startUplinkSite } from "../support/uplink/site.ts";

const [MINUTE_MS, DAY_MS] = [60_000, 86_400_000];
const [ABOVE, BELOW, GAP_MINUTES] = [-15, -22, 30];
const RULE = {
  family: "f",
  topic: "f/{device}",
  fields: [
    { path: "t", metric: "t", unit: "Cel" },
    { path: "e", metric: "e", unit: "kW.h" },
    { path: "ms", time: true },
  ],
};
const folder = scratchFolder();

/** Readings every ten minutes or so, with two outages, and a thaw over midnight. */
function ledgerOf(fromMs: number) {
  const [random, ledger] = [seededRandom(seedOr(1)), [] as { ms: number; t: number; e: number }[]];
  for (
    let [ms, e] = [fromMs - DAY_MS, 100];
    ms < fromMs + 32 * DAY_MS;
    ms += (8 + (random.u32() % 5)) * MINUTE_MS
  ) {
    const day = (ms - fromMs) / DAY_MS;
    e += (2 + (random.u32() % 4)) / 8;
    const t = (day > 19.5 && day < 20.1 ? -10 : -19) + ((random.u32() % 27) - 13) / 4;
    if (!(day > 9.3 && day < 11.7) && !(day > 15.002 && day < 15.03)) ledger.push({ ms, t, e });
  }
  return ledger;
}

/** Goes through the month minute by minute, and asks Intl for each quarter hour's date. */
function expectedOf(
  ledger: ReturnType<typeof ledgerOf>,
  timeZone: string,
  month: string,
  nameLength: number,
) {
  const format = new Intl.DateTimeFormat("sv-SE", { timeZone });
  const periods = new Map<
    string,
    { values: number[]; gaps: Set<number>; gapMs: number; beyondMs: number; amount: number; held: number[] }
  >();
  let name = "";
  for (const [at, next] of ledger.slice(1).entries()) {
    const { ms: fromMs, t, e } = ledger[at] as typeof next;
    for (let ms = fromMs; ms < next.ms; ms += MINUTE_MS) {
      if (ms % (15 * MINUTE_MS) === 0) name = format.format(ms).slice(0, nameLength);
      const period = periods.get(name) ?? {
        values: [],
        gaps: new Set(),
        gapMs: 0,
        beyondMs: 0,
        amount: 0,
        held: [],
      };
      if (name.startsWith(month)) periods.set(name, period);
      if (ms === fromMs) period.values.push(t);
      period.amount += ((next.e - e) * MINUTE_MS) / (next.ms - fromMs);
      if (next.ms - fromMs > GAP_MINUTES * MINUTE_MS) {
        period.gaps.add(at);
        period.gapMs += MINUTE_MS;
      } else {
        period.held.push(t);
        if (t > ABOVE || t < BELOW) period.beyondMs += MINUTE_MS;
      }
    }
  }
  const rows = [...periods].map(([name, { values, gaps, gapMs, beyondMs, held }]) => ({
    name,
    count: values.length,
    gaps: gaps.size,
    gapMs,
    coveredMs: held.length * MINUTE_MS,
    beyondMs,
    ...(values.length > 0 && {
      min: Math.min(...values),
      max: Math.max(...values),
      timeWeightedMean: expect.closeTo(held.reduce((a, b) => a + b) / held.length, 4),
      mean: expect.closeTo(values.reduce((a, b) => a + b) / values.length, 4),
    }),
  }));
  return [
    {
      metric: "e",
      rows: [...periods.values()].map(({ amount }) => ({ consumption: expect.closeTo(amount, 4) })),
    },
    { deviceLabel: "Ice cream", metricLabel: "Air", unit: "Cel", timeZone, above: ABOVE, below: BELOW, rows },
  ] as const;
}

// Adelaide's days also begin at half past the hour. In October, it has a day of 23 hours, and Berlin one of
// 25.
test.each(byTier({ short: ["Australia/Adelaide"], hunt: ["Australia/Adelaide", "Europe/Berlin"] }))(
  "an October in %s equals the ledger",
  { timeout: 300_000 },
  async (timeZone) => {
    const month = `${new Date(Date.now() - 310 * DAY_MS).getUTCFullYear()}-10`;
    const [ledger, data] = [ledgerOf(Date.parse(month)), join(folder, timeZone)];
    await using postgres = await startPostgres(["fsync=off"]);
    await using fleet = await startFleet({ database: await postgres.create(), retention: { rawDays: 500 } });
    await using site = await startUplinkSite(
      { preset: "fleet", url: fleet.brokerUrl },
      {
        data,
        timeZone,
        plain: { rules: [RULE] },
        meanings: [{ metric: "e", kind: "counter" }],
        store: { segmentMb: 1, history: { rawDays: 500, minuteDays: 500 } },
        alerts: { rules: [{ name: "Range", metric: "t", tag: "cold", above: ABOVE, below: BELOW }] },
      },
    );
    for (let at = 0; at < ledger.length; at += 50)
      await Promise.all(ledger.slice(at, at + 50).map((one) => site.publish("f/chest", one)));
    await site.gateway.note("f-chest", { label: "Ice cream", tags: ["cold"], valueLabels: { t: "Air" } });
    const arrived = "select count(*)::int from fleet.readings, fleet.devices where status ? 'label'";
    await expect
      .poll(() => fleet.column(arrived), { timeout: 60_000, interval: 200 })
      .toEqual([2 * ledger.length]);

    const query = `target=tag:cold&from=${month}&to=${month}&gapMinutes=${GAP_MINUTES}`;
    const command = `report tag:cold --on ${month} --gap-minutes ${GAP_MINUTES} --site north --url mqtt://127.0.0.1:${site.port}`;
    const days = expectedOf(ledger, timeZone, month, 10);
    for (const [by, expected] of Object.entries({
      day: days,
      month: expectedOf(ledger, timeZone, month, 7),
    })) {
      const { series }: ReportPage = JSON.parse(await tardi(`${command} --by ${by} --json`));
      expect(series).toMatchObject(expected);
      expect((await fleet.ask(`/api/report?${query}&by=${by}`)).series).toEqual(series);
      expect(
        series[1]?.rows.filter(({ fromMs, toMs, remarks }) => remarks || (toMs - fromMs) % DAY_MS !== 0),
      ).toHaveLength(1);
    }
    // Both begin with the device, and count the same weeks.
    const weeks = {
      target: "tag:cold",
      metric: "e,t",
      by: "week",
      from: month.slice(0, 4),
      to: month,
    } as const;
    const weekly = await site.gateway.report(weeks);
    expect(weekly.series.map(({ rows }) => rows.length < 8 && rows[0]?.count !== 0)).toEqual([true, true]);
    expect((await fleet.ask(`/api/report?${new URLSearchParams(weeks)}`)).series).toEqual(weekly.series);
    const parse = (text: string) => papaparse.parse(text.trim(), { header: true, dynamicTyping: true }).data;
    const csv = parse(await (await fetch(`${fleet.httpUrl}/api/report.csv?${query}`)).text());
    expect(csv.slice(31)).toMatchObject(
      days[1].rows.map((row) => ({
        period: row.name,
        unit: "°C",
        max: row.max ?? null,
        minutes_beyond_limits: row.beyondMs / MINUTE_MS,
      })),
    );
    expect(parse(await tardi(`${command} --csv`))).toEqual(csv);
    expect(await tardi(command)).toContain("Ice cream: Air, °C, at least -22, at most -15");
    const workbook = join(folder, "report.xlsx");
    await tardi(`${command} --xlsx ${workbook}`);
    const download = await fetch(`${fleet.httpUrl}/api/report.xlsx?${query}`);
    const sheet = await readSheet(workbook);
    expect(sheet).toHaveLength(csv.length + 1);
    expect(await readSheet(Buffer.from(await download.arrayBuffer()))).toEqual(sheet);
    const [config, file] = [join(folder, "site.yaml"), join(folder, "days.csv")];
    writeFileSync(config, JSON.stringify({ data, timeZone }));
    expect(
      await tardi(
        `export ${file} --config ${config} --device tag:cold --metric t --on ${month} --resolution day --threads 1`,
      ),
    ).toMatch(/Wrote/);
    expect(parse(readFileSync(file, "utf8"))).toMatchObject(
      days[1].rows.flatMap(({ name, count, min, max, mean }) =>
        count > 0 ? { time: name, count, min, max, mean } : [],
      ),
    );

    // Both learn the same usual interval, and both keep a removed device.
    await site.gateway.remove("f-chest");
    const removed = await site.gateway.report({ target: "tag:cold", from: month, to: month });
    expect(removed.series[1]).toMatchObject({ deviceLabel: "Ice cream", isRemoved: true });
    await expect
      .poll(() => fleet.ask(`/api/report?target=tag:cold&from=${month}&to=${month}`), {
        timeout: 60_000,
        interval: 500,
      })
      .toEqual({ ...removed, status: 200 });

    // Once the raw readings have expired, the figures are close, and say that they are estimates.
    await fleet.column("delete from fleet.readings");
    const [exact] = expectedOf(ledger, timeZone, month, 7)[1].rows;
    const [rough] = (await fleet.ask(`/api/report?${query}&by=month&metric=t`)).series[0].rows;
    expect(rough).toMatchObject({ max: exact?.max, remarks: "estimated from roll-ups" });
    expect(rough.gapMs / (exact?.gapMs ?? 0)).toBeCloseTo(1, 1);
    // The CSV has every page.
    const values = Object.fromEntries(
      Array.from({ length: 45 }, (_, n) => [`m ${n}`, { unit: "", timeMs: 1, value: n }]),
    );
    await fleet.deliver("south", [status("many", { values })]);
    expect(
      parse(await (await fetch(`${fleet.httpUrl}/sites/south/api/report.csv?by=month`)).text()),
    ).toHaveLength(45 * 12);
  },
);
