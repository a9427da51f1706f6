/** The process that stored-devices.ts starts. It sends the devices to its parent. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { PatienceFile } from "../../gateway/alerts/patience-file.ts";
import { CADENCE_READINGS, cadenceOf } from "../../gateway/alerts/watches/cadence.ts";
import type { DeviceRow } from "../../gateway/data/state/device-row.ts";
import { nodeDisk } from "../../io/disk.ts";
import type { Patience } from "../../model/alerts/records.ts";
import { History } from "../../store/history/history.ts";
import { DATABASE } from "../../store/lmdb-state.ts";
import { memoryState } from "../../store/memory-state.ts";
import { openReadOnlyState, readBesideGateway } from "./read-only-state.ts";
import type { StoredDevice } from "./stored-devices.ts";
import { readUnsavedHistory } from "./unsaved-history.ts";
import { withUnsaved } from "./with-unsaved.ts";

type Readings = Parameters<typeof cadenceOf>[0];

const READINGS = 17;
/** The readings are read from the shortest of these spans that has enough readings. */
const SPANS_MS = [1, 24, 32 * 24].map((hours) => hours * 3_600_000);
/** Readings that are closer than this belong to one report. */
const ONE_REPORT_MS = 500;

const [data = "", depth] = process.argv.slice(2);
const path = join(data, "state");
const state = existsSync(join(path, DATABASE)) ? await openReadOnlyState(path) : memoryState();
const { rows, ...unsaved } = await readBesideGateway(state, () => readUnsavedHistory(data, state));
const devices: StoredDevice[] = [];
const reader = depth === "habits" ? withUnsaved(state, unsaved) : undefined;
const patience = patienceAmongAlerts();
await new PatienceFile(nodeDisk(data)).load(patience);
for (const row of rows.values())
  devices.push({
    row,
    patience: patience.get(row.id),
    ...(await readBesideGateway(state, () => habitsOf(row))),
  });
await state.close();
process.send?.(devices, () => process.disconnect?.());

function habitsOf({ id, values, formulas = [] }: DeviceRow): Pick<StoredDevice, "pausesMs" | "scheduled"> {
  const own = Object.entries(values)
    .filter(([name]) => !formulas.some(({ metric }) => metric === name))
    .map(([metric, { timeMs }]) => ({ metric, readings: readNewest(id, metric, timeMs) }));
  const meanOf = (all: readonly number[]): number => all.reduce((sum, ms) => sum + ms, 0) / all.length;
  const all = own.map(({ readings }) => pausesMsOf(readings)).filter(({ length }) => length > 0);
  return {
    pausesMs: all.sort((a, b) => meanOf(a) - meanOf(b))[0] ?? [],
    scheduled: own.flatMap(({ metric, readings }) => (cadenceOf(readings).isScheduled ? metric : [])),
  };
}

function readNewest(device: string, metric: string, newestMs: number): Readings {
  let readings: Readings = [];
  for (const spanMs of SPANS_MS) {
    if (reader === undefined || readings.length === CADENCE_READINGS) break;
    const span = { fromMs: Math.max(newestMs - spanMs, 0), toMs: newestMs + 1 };
    const query = { device, metric, ...span, resolution: "raw", limit: CADENCE_READINGS } as const;
    readings = new History().newest(reader(), query).points;
  }
  return readings;
}

function pausesMsOf(readings: Readings): readonly number[] {
  const timesMs = readings.slice(-READINGS).map(({ timeMs }) => timeMs);
  const pausesMs = timesMs.slice(1).map((timeMs, at) => timeMs - Number(timesMs[at]));
  const long = pausesMs.filter((ms) => ms >= ONE_REPORT_MS);
  return long.length > 0 ? long : pausesMs;
}

/** Version 0.6.0 and earlier kept it there. The gateway's own reader would move a damaged file aside. */
function patienceAmongAlerts(): Map<string, Patience> {
  try {
    const { tables } = JSON.parse(readFileSync(join(data, "alerts.json"), "utf8"));
    return new Map(new Map<string, [string, Patience][]>(tables).get("patience"));
  } catch {
    return new Map();
  }
}
