/** Gives each reading to the checks of its metric: the built-in ones, and the rules that mean its device. */
import type { DeviceRow } from "../../../state/device-row.ts";
import { matches } from "../match.ts";
import type { Rule } from "../settings.ts";
import { builtInChecks, type Check } from "./checks.ts";
import { nameOf, valuesOf } from "./findings.ts";
import { RuleCheck } from "./rule-check.ts";
import { PerDevice, type Watch, type WatchParts } from "./watch.ts";

interface Watched {
  readonly metrics: Map<string, readonly Check[]>;
  /** What decides on its checks; they are made anew when that changes. */
  madeFor?: string;
}

export function readingsWatch({ host, findings, settings }: WatchParts): Watch {
  const devices = new PerDevice<Watched>(() => ({ metrics: new Map() }));
  let rules = settings().rules;
  let rulesVersion = 0;

  const rulesOf = (row: DeviceRow, metric: string): readonly Rule[] =>
    rules.filter(
      (rule) =>
        rule.metric.toLowerCase() === metric.toLowerCase() && matches(rule, { ...row, device: row.id }),
    );

  const basisOf = ({ app, version, tags, place }: DeviceRow): string =>
    `${rulesVersion} ${app} ${version} ${tags} ${place}`;

  const begin = (row: DeviceRow, metric: string): readonly Check[] => {
    const unit = row.values[metric]?.unit ?? "";
    const checks = [
      ...builtInChecks(metric, unit),
      ...rulesOf(row, metric).map((rule) => new RuleCheck(rule, unit)),
    ];
    devices.of(row.id).madeFor ??= basisOf(row);
    devices.of(row.id).metrics.set(metric, checks);
    return checks;
  };

  const lookAt = (row: DeviceRow, nowMs: number): void => {
    const watched = devices.of(row.id);
    const madeFor = basisOf(row);
    if (watched.madeFor !== madeFor) watched.metrics.clear();
    watched.madeFor = madeFor;
    let newestMs = 0;
    for (const [metric, { value, timeMs }] of Object.entries(row.values)) {
      newestMs = Math.max(newestMs, timeMs);
      if (!watched.metrics.has(metric)) for (const check of begin(row, metric)) check.add(value, timeMs);
    }
    for (const [metric, checks] of watched.metrics)
      for (const check of checks) {
        const [id, verdict] = [`${check.name} ${row.id} ${metric}`, check.verdict({ newestMs, nowMs })];
        if (verdict === "well") findings.clear(id);
        else if (verdict !== undefined)
          findings.ofDevice(id, row, {
            ...{ ...verdict, group: check.name, values: valuesOf(row, metric) },
            summary: `${metric} of ${nameOf(row)} ${verdict.summary}`,
            ...(check instanceof RuleCheck && {
              follows: [`sensor ${row.id} ${metric}`, `silent ${row.id}`],
            }),
          });
      }
  };

  /** Their rule, or their metric, is no more. */
  const dropOrphans = (served: readonly DeviceRow[]): void => {
    const ids = new Set(served.map(({ id }) => id));
    for (const [key, { group, device = "" }] of findings.conditions.all()) {
      if (!ids.has(device) || !/^(sensor$|battery$|rule )/.test(group)) continue;
      const checks = devices.of(device).metrics.get(key.slice(`${group} ${device} `.length));
      if (!checks?.some(({ name }) => name === group)) findings.clear(key);
    }
  };

  return {
    applied: (applied) => {
      for (const one of applied) {
        if (one.type !== "readings") continue;
        const { metrics } = devices.of(one.row.id);
        for (const { metric, value, timeMs } of one.readings)
          for (const check of metrics.get(metric) ?? begin(one.row, metric)) check.add(value, timeMs);
      }
    },
    look: (served) => {
      const wanted = settings().rules;
      if (wanted !== rules && JSON.stringify(wanted) !== JSON.stringify(rules)) rulesVersion += 1;
      rules = wanted;
      devices.keepOnly(served);
      for (const row of served) lookAt(row, host.clock.wallMs());
      dropOrphans(served);
    },
  };
}
