/** Reports a sensor that has appeared while another of its device was missing. It may have replaced that one. */
import type { DeviceRow } from "../../data/state/device-row.ts";
import { nameOf } from "../../data/state/summary.ts";
import type { Findings } from "../findings.ts";
import { MINUTE_MS } from "./watch.ts";

/** The old sensor may be gone for good, so the alert ends this long after the last reading of its series. */
const SHOWN_MS = 7 * 1440 * MINUTE_MS;

export function lookAtSensors(findings: Findings, row: DeviceRow, nowMs: number): void {
  const metrics = row.model?.metrics.filter(({ sensor }) => sensor !== undefined) ?? [];
  if (metrics.length === 0) return;
  const key = `replaced sensors ${row.id}`;
  const lastMs = (name: string): number => row.values[name]?.timeMs ?? 0;
  const pairs = metrics.flatMap((added) =>
    metrics
      .filter(({ sensor = "" }) => added.mayReplace?.includes(sensor))
      .filter(
        ({ name, standIn }) =>
          (standIn === added.sensor || lastMs(name) < lastMs(added.name)) && nowMs - lastMs(name) < SHOWN_MS,
      )
      .map((old) => ({ added, old })),
  );
  const [first] = pairs;
  if (first === undefined) return findings.clear(key);
  const listed = (names: readonly (string | undefined)[]): string => [...new Set(names)].join(" and ");
  const [added, old] = [
    listed(pairs.map((one) => one.added.sensor)),
    listed(pairs.map((one) => one.old.name)),
  ];
  const standsIn = pairs.every((one) => lastMs(one.old.name) >= lastMs(one.added.name));
  const otherwise = standsIn
    ? `If not, add it with the metric ${first.added.name}, so that rules on the old one ignore it.`
    : "Until then, rules on that metric get no readings.";
  findings.ofDevice(key, row, {
    code: "SENSOR_REPLACED",
    group: "replaced sensors",
    summary: `${nameOf(row)} has the new sensor ${added}, ${standsIn ? "which stands in for the missing one of" : "and no longer measures"} ${old}`,
    advice:
      `If the new sensor has taken the old one's place, add { address: "${first.added.sensor}", metric: ${first.old.name} } ` +
      `to the setting plain.sensors. ${otherwise}`,
    ofMany: "have a new sensor, and lack an old one",
    version: `${added} ${old}`,
  });
}
