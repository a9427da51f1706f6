/** Reports a sensor that has appeared while another of its device was missing. It may have replaced that one. */
import { newSensorsOf } from "../../../model/new-sensors.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { nameOf } from "../../data/state/summary.ts";
import type { Findings } from "../findings.ts";
import { MINUTE_MS } from "./watch.ts";

/** The old sensor may be gone for good, so the alert ends this long after the last reading of its series. */
const SHOWN_MS = 7 * 1440 * MINUTE_MS;

export function lookAtSensors(findings: Findings, row: DeviceRow, nowMs: number): void {
  if (!row.model?.metrics.some(({ sensor }) => sensor !== undefined)) return;
  const key = `replaced sensors ${row.id}`;
  const pairs = newSensorsOf(row).filter(
    ({ metric }) => nowMs - (row.values[metric]?.timeMs ?? 0) < SHOWN_MS,
  );
  const [first] = pairs;
  if (first === undefined) return findings.clear(key);
  const listed = (names: readonly string[]): string => [...new Set(names)].join(" and ");
  const added = listed(pairs.map(({ address }) => address));
  const old = listed(pairs.map(({ metric }) => metric));
  findings.ofDevice(key, row, {
    code: "SENSOR_REPLACED",
    group: "replaced sensors",
    summary: `${nameOf(row)} has the new sensor ${added}, and no longer measures ${old}`,
    advice:
      "If the new sensor has taken the old one's place, confirm that with the button on this alert, or add " +
      `{ address: "${first.address}", metric: ${first.metric} } to the setting plain.sensors. ` +
      "Until then, that metric is unknown to every rule.",
    ofMany: "have a new sensor, and lack an old one",
    version: `${added} ${old}`,
  });
}
