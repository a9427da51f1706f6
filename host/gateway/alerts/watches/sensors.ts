/** Finds sensors that have failed: their metric has stopped, is stuck, or has impossible values. */

import type { Finding } from "../../../model/alerts/records.ts";
import { isNatural } from "../../../model/impossible-values.ts";
import { unlessFull } from "../../../model/ports.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { presentMetrics } from "../../data/state/unit-changes.ts";
import { titleOf, valuesOf } from "../findings.ts";
import { SensorCheck } from "../rules/sensor-check.ts";
import { type Evidence, earliestAbsenceMs, judgeAbsence, shortestAbsenceMs } from "./missing-readings.ts";
import { PerDevice, type Watch, type WatchParts } from "./watch.ts";

const GROUP = "sensor";
/** One look reads the history of at most this many metrics. The others wait for the next. */
const READS_MAX = 300;

/** The times of these two types are monotonic, so that a device's wrong clock does not make it look dead. */
interface Sensor {
  check: SensorCheck | undefined;
  /** When its last good reading arrived. */
  goodMs: number;
  /** How long that reading had waited on its board. */
  lagMs: number;
  /** A good reading has arrived since the last look. */
  isFresh: boolean;
  /** No reading has arrived since the start, so `goodMs` follows from the wall clock. */
  isInferred: boolean;
  evidence?: Evidence;
}

interface Watched {
  readonly sensors: Map<string, Sensor>;
  presentSinceMs: number;
  app?: string;
  version?: string;
}

export function sensorsWatch(parts: WatchParts): Watch {
  const { host, findings, alerting } = parts;
  const { clock } = host;
  const devices = new PerDevice<Watched>(() => ({ sensors: new Map(), presentSinceMs: clock.monotonicMs() }));
  const takeStep = host.time.follow();
  let reads = 0;

  const sensorOf = (row: DeviceRow, { sensors }: Watched, metric: string): Sensor => {
    const known = sensors.get(metric);
    if (known !== undefined) return known;
    const lastMs = row.values[metric]?.timeMs ?? bootOf(row)?.originMs ?? clock.wallMs();
    const goodMs = clock.monotonicMs() - Math.max(clock.wallMs() - lastMs, 0);
    const sensor = { check: checkOf(row, metric), goodMs, lagMs: 0, isFresh: false, isInferred: true };
    sensors.set(metric, sensor);
    return sensor;
  };

  const follow = (applied: readonly Applied[]): void => {
    const nowMs = clock.monotonicMs();
    for (const one of applied) {
      if (one.type !== "readings" || !host.ownership.serves(one.row.id)) continue;
      const watched = devices.of(one.row.id);
      for (const { metric, value, timeMs } of one.readings) {
        if (one.isBacklog && timeMs < (one.row.values[metric]?.timeMs ?? 0)) continue;
        const sensor = sensorOf(one.row, watched, metric);
        sensor.check?.add(value, timeMs);
        if (Number.isNaN(value)) continue;
        sensor.goodMs = nowMs;
        sensor.lagMs = one.row.model === undefined ? Math.max(clock.wallMs() - timeMs, 0) : 0;
        sensor.isFresh = true;
        sensor.isInferred = false;
      }
    }
  };

  const lookAt = (row: DeviceRow, nowMs: number, isTroubled: boolean): void => {
    const watched = devices.of(row.id);
    renewChecks(row, watched);
    if (isTroubled && findings.has(`silent ${row.id}`)) watched.presentSinceMs = nowMs;
    const stopped: string[] = [];
    for (const { name: metric } of presentMetrics(row)) {
      const sensor = sensorOf(row, watched, metric);
      const { isFresh, evidence, goodMs, lagMs } = sensor;
      sensor.isFresh = false;
      let verdict = sensor.check?.verdict();
      const standing = isTroubled ? findings.conditions.get(`${GROUP} ${row.id} ${metric}`) : undefined;
      if (standing?.code === "READING_STALE" && !isFresh) {
        if (!standing.isOutOfService) stopped.push(metric);
        continue;
      }
      if (typeof verdict !== "object" && nowMs - goodMs >= shortestAbsenceMs(row) && reads < READS_MAX) {
        const presentMs = nowMs - watched.presentSinceMs;
        verdict =
          judgeAbsence(parts, { row, metric, ageMs: nowMs - goodMs, lagMs, presentMs, cache: sensor }) ??
          verdict;
        if (sensor.evidence !== evidence) reads += 1;
      }
      if (typeof verdict === "object") raise(parts, row, metric, verdict);
      else if (standing && (verdict === "well" || standing.code === "READING_STALE"))
        findings.clear(standing.id);
    }
    if (stopped.length > 0) noteLapses(parts, row, stopped);
  };

  const dueMsOf = (row: DeviceRow): number => {
    const timesMs = devices
      .of(row.id)
      .sensors.values()
      .map(
        (sensor) =>
          sensor.goodMs + Math.max(shortestAbsenceMs(row), earliestAbsenceMs(row, sensor.lagMs, sensor)),
      );
    return Math.min(...timesMs);
  };

  return {
    applied: follow,
    copied: follow,
    dueMs: () => devices.earliest(dueMsOf),
    look: (served, due) => {
      devices.keepOnly(served);
      if (!alerting.site.records.isLoaded) return;
      const [nowMs, troubled] = [clock.monotonicMs(), findings.devices()];
      reads = 0;
      if (takeStep().hasMoved) for (const { id } of served) forgetInferred(devices.of(id));
      for (const row of due) lookAt(row, nowMs, troubled.has(row.id));
      clearUndeclared(parts);
    },
  };
}

/** Stores that the last readings of these metrics count for no rule any more. A full disk only delays that. */
function noteLapses({ host }: WatchParts, row: DeviceRow, stopped: readonly string[]): void {
  const fromMs = Math.ceil(host.clock.wallMs());
  const begun = stopped.flatMap((metric) => {
    const lastMs = row.values[metric]?.timeMs;
    return lastMs === undefined || lastMs === row.lapses?.[metric]?.lastMs
      ? []
      : [[metric, { lastMs, fromMs }]];
  });
  if (begun.length === 0) return;
  const lapses = { ...row.lapses, ...Object.fromEntries(begun) };
  unlessFull(() => host.appender.append({ type: "edit", edit: { lapses } }, { device: row.id }));
}

/** A clock that was behind has made an old reading look new, so its age is worked out again. */
function forgetInferred({ sensors }: Watched): void {
  for (const [metric, { isInferred }] of sensors) if (isInferred) sensors.delete(metric);
}

function bootOf({ boots, helloBoot }: DeviceRow): DeviceRow["boots"][number] | undefined {
  return boots.find(({ boot }) => boot === helloBoot);
}

function checkOf(row: DeviceRow, metric: string): SensorCheck | undefined {
  const { unit = "" } = presentMetrics(row).find(({ name }) => name === metric) ?? row.values[metric] ?? {};
  return isNatural(metric, unit) ? new SensorCheck(unit) : undefined;
}

/** Other firmware may filter or round its readings differently, so what is usual is learnt again. */
function renewChecks(row: DeviceRow, watched: Watched): void {
  if (watched.app === row.app && watched.version === row.version) return;
  if (watched.app !== undefined)
    for (const [metric, sensor] of watched.sensors) sensor.check = checkOf(row, metric);
  watched.app = row.app;
  watched.version = row.version;
}

function raise({ host, findings }: WatchParts, row: DeviceRow, metric: string, finding: Finding): void {
  findings.ofDevice(`${GROUP} ${row.id} ${metric}`, row, {
    ...finding,
    group: GROUP,
    summary: `${titleOf(host.meanings, { row, subject: "metric", name: metric })} ${finding.summary}`,
    ofMany: "have failing sensors",
    values: valuesOf(host.meanings, row, metric),
    ...(finding.code === "READING_STALE" && {
      follows: [`silent ${row.id}`, `app ${row.id}`, ...findings.outagesOf(row), ...(finding.follows ?? [])],
      toldBy: [findings.own(`modbus-read ${row.id}`)],
    }),
  });
}

/** Ends the conditions of metrics that a device no longer has. A stopped app declares none. */
function clearUndeclared({ host, findings }: WatchParts): void {
  for (const [key, { group, device = "" }] of findings.conditions.all()) {
    const row = group === GROUP && host.ownership.serves(device) ? host.row(device) : undefined;
    const metrics = row && !row.stopped && bootOf(row) ? presentMetrics(row) : undefined;
    if (metrics?.every(({ name }) => key !== `${GROUP} ${device} ${name}`)) findings.clear(key);
  }
}
