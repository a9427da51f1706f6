/** Gives a simulated site the devices that it lacks, and lets its gateway get to know them all. */
import { ignoring } from "../../../../protocols/dropped-errors.ts";
import { SITE_DEVICE } from "../../../gateway/control/expressions/functions.ts";
import { VIRTUAL_APP } from "../../../gateway/control/expressions/sources.ts";
import type { DeviceRow } from "../../../gateway/data/state/device-row.ts";
import type { StoredDevice } from "../../../server/export/stored-devices.ts";
import { modbusLines } from "../../../server/machine/modbus.ts";
import { modbusStandIn } from "./modbus-stand-in.ts";
import { cycleOf, usualPauseMs } from "./pace.ts";
import { ownMetricsOf, ZIGBEE } from "./stand-ins.ts";
import type { TrialSite } from "./trial-site.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/** The gateway knows a device's rhythm after three pauses, so a board that sleeps for long needs more time. */
const WARM_UP_MS = { least: 65 * MINUTE_MS, usualMost: 3 * HOUR_MS, most: 26 * HOUR_MS };
const PAUSES_READ = 16;
/** The gateway misses a single metric only after about 60 regular readings. */
const PAST_READINGS = 72;

export interface Population {
  /** The ids of the devices that stand-ins play. */
  readonly standIns: readonly string[];
  /** The Modbus devices among them of which no value is known. */
  readonly blank: readonly string[];
}

/** `cabled` are the ids of the boards at serial ports. */
export async function populate(
  site: TrialSite,
  known: readonly StoredDevice[],
  cabled: readonly string[],
): Promise<Population> {
  // The model of Zigbee2MQTT has another id than its device at the gateway.
  const isModelled = (id: string): boolean =>
    site.devices.some((device) => device.id === id || (device.id === ZIGBEE && id === `${ZIGBEE}-bridge`));
  const { modbus, serial } = site.config;
  const units = (modbus ? modbusLines(modbus) : []).flatMap(({ units }) => units);
  const polled = units.filter(({ device }) => !isModelled(device));
  const rowOf = (id: string): DeviceRow | undefined => known.find(({ row }) => row.id === id)?.row;
  for (const { device, registers } of polled)
    site.addModbusDevice(device, modbusStandIn(registers, rowOf(device)));
  for (const stored of known) {
    const { id, app, board } = stored.row;
    // A Modbus device that the settings no longer have is not polled, and a simulated port keeps its board's id.
    const isGone = board === "modbus" || serial.some(({ device }) => device === id);
    if (!isModelled(id) && !isGone && app !== VIRTUAL_APP && id !== SITE_DEVICE)
      site.standIns.add(stored, cabled.includes(id) || board === "firmata");
  }
  const standIns = [...polled.map(({ device }) => device), ...site.standIns.all.keys()];
  if (standIns.length > 0) await site.world.pass(MINUTE_MS);
  for (const row of standIns.flatMap((id) => rowOf(id) ?? [])) await copyNotes(site, row);
  // A variable of a tag exists only after its device has got that tag.
  if (standIns.length > 0) await site.world.pass(MINUTE_MS);
  for (const row of [...standIns, SITE_DEVICE].flatMap((id) => rowOf(id) ?? []))
    await copyVariables(site, row);
  return { standIns, blank: polled.flatMap(({ device }) => (rowOf(device) ? [] : device)) };
}

async function copyNotes(site: TrialSite, row: DeviceRow): Promise<void> {
  const { id: device, givenLabel, tags, place, valueLabels, isOutOfService } = row;
  const now = site.gateway.device(device);
  if (now === undefined) return;
  // What the settings declare is newer than what the data folder has.
  const notes = { label: givenLabel, tags, place, valueLabels, isOutOfService };
  const declared = site.config.devices?.find(({ id }) => id === device) ?? {};
  const given = Object.entries(notes).filter(([key, value]) => value && !(key in declared));
  if (given.length > 0) await site.request("device/note", { device, ...Object.fromEntries(given) });
}

async function copyVariables(site: TrialSite, { id: device, reported }: DeviceRow): Promise<void> {
  const declared = site.node.host?.row(device)?.reported.variables ?? [];
  for (const { name } of declared) {
    if (!reported.variables?.some((one) => one.name === name)) continue;
    // The settings may have changed the variable's type or range, and it then keeps its initial value.
    await site
      .request("shadow/set", { device, desired: { [name]: reported.entries[name] } })
      .catch(ignoring("SHADOW_INVALID"));
  }
}

/** Lets time pass until the gateway knows the rhythm of each board that has one. */
export async function warmUp(sites: readonly TrialSite[]): Promise<void> {
  const { world } = sites[0] as TrialSite;
  const startMs = world.nowMs;
  const isLearning = (site: TrialSite, id: string): boolean => {
    const host = site.ownerOf(id)?.host;
    const row = host?.row(id);
    const heard = host?.heard(id);
    const standIn = site.standIns.all.get(id);
    if (row === undefined || heard === undefined || heard.hasRhythm || heard.isAwake) return false;
    if (standIn === undefined)
      return !row.model && row.counts.readings > 0 && world.nowMs - startMs < WARM_UP_MS.usualMost;
    return standIn.isBoard && standIn.willMs === undefined && world.nowMs - startMs < WARM_UP_MS.most;
  };
  await world.pass(WARM_UP_MS.least);
  while (sites.some((site) => site.devices.some(({ id }) => isLearning(site, id)))) await world.pass("5m");
}

/** Returns the last pauses between the readings of a metric. */
export function pausesMsOf(site: TrialSite, device: string, metric: string): readonly number[] {
  const standIn = site.standIns.all.get(device);
  if (standIn !== undefined) return standIn.pausesMs;
  const timesMs = readingsOf(site, device, metric, PAUSES_READ + 1).map(({ timeMs }) => timeMs);
  return timesMs.slice(1).map((timeMs, at) => timeMs - Number(timesMs[at]));
}

/** Returns a device's metrics that have come more than once, with their usual pauses. The fastest is first. */
export function pacesOf(site: TrialSite, device: string): readonly { metric: string; pauseMs: number }[] {
  const row = site.node.host?.row(device);
  return (row ? ownMetricsOf(row) : [])
    .filter(({ name }) => row?.values[name] !== undefined)
    .map(({ name }) => ({ metric: name, pauseMs: usualPauseMs(pausesMsOf(site, device, name)) }))
    .filter(({ pauseMs }) => pauseMs > 0)
    .sort((a, b) => a.pauseMs - b.pauseMs);
}

/** Gives a metric a past from which the gateway knows its pace, unless the real gateway does not know that either. */
export async function preparePast(site: TrialSite, device: string, metric: string): Promise<void> {
  if (site.standIns.all.get(device)?.scheduled.includes(metric) !== false)
    return addPast(site, device, metric);
  const [oldest] = readingsOf(site, device, metric, PAUSES_READ);
  if (oldest !== undefined)
    await site.request("history/delete", { device, metric, fromMs: 0, toMs: oldest.timeMs });
}

/** Imports earlier readings at a metric's own pace, so that the gateway need not run for days. */
async function addPast(site: TrialSite, device: string, metric: string): Promise<void> {
  const readings = readingsOf(site, device, metric, PAST_READINGS);
  const pausesMs = pausesMsOf(site, device, metric);
  const [first] = readings;
  if (first === undefined || pausesMs.length === 0 || readings.length === PAST_READINGS) return;
  const nextPauseMs = cycleOf(pausesMs);
  let { timeMs } = first;
  const rows = Array.from({ length: PAST_READINGS }, () => {
    timeMs -= nextPauseMs();
    return [timeMs, first.value];
  });
  await site.request("history/import", { device, metric, rows: rows.reverse() });
}

function readingsOf({ gateway, world }: TrialSite, device: string, metric: string, limit: number) {
  const toMs = world.nowMs + 1;
  return gateway.history({
    device,
    metric,
    fromMs: toMs - 2 * WARM_UP_MS.most,
    toMs,
    resolution: "raw",
    limit,
  });
}
