/**
 * Finds for `tardi doctor` what version 0.7.0 has let through, and the gateway now stops: a probe that stands in for another,
 * and a desired value outside its range. The check of the rules finds such numbers in rules.
 */
import type { Config } from "../../config/load.ts";
import { outOfRange } from "../../gateway/control/outputs/refusals.ts";
import type { DeviceRow } from "../../gateway/data/state/device-row.ts";
import { Meanings } from "../../gateway/data/state/meanings.ts";
import { isSameMetric } from "../../model/metric-names.ts";
import { type Finding, finding } from "../finding.ts";

export function findGuesses(
  config: Pick<Config, "meanings" | "plain">,
  rows: Iterable<DeviceRow> = [],
): readonly Finding[] {
  const meanings = new Meanings(config.meanings);
  return [...rows]
    .filter(({ isRemoved }) => !isRemoved)
    .flatMap((row) => [...findStandIns(config, row), ...findRefusedValues(meanings, row)]);
}

function findStandIns(
  { plain }: Pick<Config, "plain">,
  { id, model, values }: DeviceRow,
): readonly Finding[] {
  return (model?.metrics ?? []).flatMap(({ name, standIn }) => {
    const isConfirmed = plain.sensors?.some(
      ({ address, metric, device = id }) =>
        device === id && address.toUpperCase() === standIn && isSameMetric(metric, name),
    );
    if (standIn === undefined || isConfirmed || !Number.isFinite(values[name]?.value)) return [];
    return finding(
      `device ${id}`,
      "warning",
      `the probe ${standIn} has stood in for the missing one of ${name}, which will be unknown to every rule`,
      `If it is the replacement, add { address: "${standIn}", metric: ${name} } to plain.sensors.`,
    );
  });
}

function findRefusedValues(meanings: Meanings, row: DeviceRow): readonly Finding[] {
  return Object.entries(row.desired.entries).flatMap(([state, value]) => {
    const problem = outOfRange(meanings, row, state, value);
    if (problem === undefined) return [];
    return finding(
      `device ${row.id}`,
      "warning",
      `the desired value ${value} of ${state} will not be sent again`,
      `Set another value, because ${problem}`,
    );
  });
}
