/** What a wake-up of a virtual ESP32-C3 sends, and what a simulated year of it costs. */
import { join } from "node:path";
import { buildRelease, type Cost } from "../../host/exports/testing.ts";
import { powerBeside } from "../../host/simulation/tools/firmware/wiring-file.ts";
import { ROOT } from "../support/child.ts";
import type { SuiteOptions } from "../support/measure.ts";
import { type BenchRow, goalRow } from "../support/rows.ts";

const APP = join(ROOT, "bench/apps/battery/app.ts");
const YEAR_DAYS = 365;
const WAKE_UPS_A_DAY = 96;

type App = Awaited<ReturnType<typeof buildRelease>>;

export async function batterySuite({ scale }: SuiteOptions): Promise<BenchRow[]> {
  const app = await buildRelease(APP, { board: "virtual" });
  return [...(await idleRows(app)), ...(await yearRows(app, Math.ceil(YEAR_DAYS * scale)))];
}

async function idleRows(app: App): Promise<BenchRow[]> {
  const { board, clock, gateway } = await app.start();
  await gateway.setDesired({ idle: true });
  await clock.advance("7h");
  const cost = await board.measure(() => clock.advance("1d"));
  const wakeUps = cost.traffic.connecting?.timesPerDay ?? Number.NaN;
  const each = (cause: RegExp): number => bytesOf(cost, cause) / wakeUps;
  const kinds = Object.keys(cost.traffic).filter((cause) => /^(sent|received) /.test(cause));
  const exchangeMs = (1000 * (cost.energy["exchanging messages"]?.secondsPerDay ?? Number.NaN)) / wakeUps;
  // The last round trip of the exchange is that of MQTT's disconnection.
  const roundTrips = exchangeMs / (powerBeside(APP).link?.rttMs ?? Number.NaN) - 1;
  return [
    goalRow("MQTT for a wake-up with nothing to report", "bytes", each(/^(sent|received) /), 150, {
      note: `${kinds.map((cause) => `${cause} ${Math.round(each(new RegExp(`^${cause}$`)))}`).join(", ")}. Connecting and disconnecting take ${Math.round(each(/connecting$/))} more.`,
    }),
    goalRow("round trips of that wake-up after the connection", "round trips", Math.round(roundTrips), 1, {
      note: "Connecting takes three more, and disconnecting one.",
    }),
  ];
}

async function yearRows(app: App, days: number): Promise<BenchRow[]> {
  const { board, clock, gateway } = await app.start();
  board.setAnalog(0, 0.4321);
  await clock.advance("1h");
  const before = process.cpuUsage();
  const cost = await board.measure(() => clock.advance(`${days}d`));
  const { user, system } = process.cpuUsage(before);
  const { readings } = gateway.device().counts;
  if (readings < 0.99 * (days - 0.25) * WAKE_UPS_A_DAY)
    throw new Error(`Only ${readings} readings have arrived in ${days} days.`);
  return [
    goalRow(
      "MQTT for a reading in a batch",
      "bytes",
      bytesOf(cost, /telemetry|backlog|durableAck/) / WAKE_UPS_A_DAY,
      12,
      {
        note: "The board connects after 24 readings. The figure includes the acknowledgements.",
      },
    ),
    goalRow(
      "a simulated year with a wake-up every 15 minutes",
      "CPU s",
      ((user + system) / 1e6) * (YEAR_DAYS / days),
      10,
      {
        note: `The board would last ${Math.round(cost.lifeDays)} days on 2,500 mAh, with ${Math.round(cost.bytesPerDay)} bytes a day.`,
      },
    ),
  ];
}

function bytesOf({ traffic }: Cost, cause: RegExp): number {
  return Object.entries(traffic).reduce(
    (sum, [name, one]) => sum + (cause.test(name) ? one.bytesPerDay : 0),
    0,
  );
}
