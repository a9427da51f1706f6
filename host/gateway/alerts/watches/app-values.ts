/** Reports the values that another version of a board's app, or another sensor, has left without their meaning. */

import { dueWhile } from "../../../io/every.ts";
import { spellingOf } from "../../../model/units.ts";
import { isAdapterBoot } from "../../data/ingest/adapter-boots.ts";
import { firmwareOf } from "../../data/state/device-firmware.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { nameOf } from "../../data/state/summary.ts";
import { unfitNamesOf } from "../../data/state/unfit-values.ts";
import { declaredMetrics, storedMetric } from "../../data/state/unit-changes.ts";
import { lookAtSensors } from "./replaced-sensors.ts";
import { MINUTE_MS, type Watch, type WatchParts } from "./watch.ts";

/** After its hello, a board has reported its errors and has taken the gateway's decisions within this time. */
const SETTLED_MS = 30_000;
/** An app may keep its new unit for good, so that alert ends by itself. */
const OTHER_UNIT_MS = 7 * 1440 * MINUTE_MS;

export function appValuesWatch({ host, findings }: WatchParts): Watch {
  const lookAtSaved = (row: DeviceRow): void => {
    const key = `saved values ${row.id}`;
    const greetedMs = row.boots.find(({ boot }) => boot === row.helloBoot)?.mappedMs ?? 0;
    // A trial ends in a rollback, of which the rollout tells.
    if (Math.abs(host.clock.wallMs() - greetedMs) < SETTLED_MS || firmwareOf(row)?.isOnTrial) return;
    const names = unfitNamesOf(row).join(", ");
    if (names === "") return findings.clear(key);
    findings.ofDevice(key, row, {
      code: "SAVED_VALUE_UNFIT",
      group: "saved values",
      summary: `${nameOf(row)} cannot use what was saved for ${names}`,
      ofMany: "cannot use a saved value",
      version: names,
    });
  };

  const lookAtMetrics = (row: DeviceRow): void => {
    const key = `metric units ${row.id}`;
    const moves = declaredMetrics(row).flatMap(({ name, unit }) => {
      const [stored, last] = [storedMetric(row, { name, unit }), row.values[name]];
      if (stored.name === name || !last || host.clock.wallMs() - last.timeMs > OTHER_UNIT_MS) return [];
      return `${name} in ${spellingOf(unit)} instead of ${spellingOf(last.unit)}, so its new readings are in ${stored.name}`;
    });
    if (moves.length === 0) return findings.clear(key);
    findings.ofDevice(key, row, {
      code: "METRIC_UNIT_CHANGED",
      group: "metric units",
      summary: `${nameOf(row)} now measures ${moves.join(", and ")}`,
      ofMany: "measure a metric in a unit that does not convert",
    });
  };

  return {
    dueMs: () => dueWhile(host.projection.rows.values().some(({ unfit }) => unfit !== undefined)),
    look: (_served, due) => {
      for (const row of due) {
        lookAtSensors(findings, row, host.clock.wallMs());
        if (isAdapterBoot(row.helloBoot)) continue;
        if (row.unfit !== undefined) lookAtSaved(row);
        if (row.metricUnits !== undefined) lookAtMetrics(row);
      }
    },
  };
}
