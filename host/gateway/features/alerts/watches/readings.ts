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
  madeFor?: Basis;
}

interface Basis {
  /** Another has other habits: all is learnt anew. */
  readonly firmware: string;
  /** These alone change; what is known of the sensors stays. */
  readonly rules: string;
}

export function readingsWatch({ host, findings, settings }: WatchParts): Watch {
  const devices = new PerDevice<Watched>(() => ({ metrics: new Map() }));
  let rules = settings().rules;
  let rulesVersion = 0;
  const batteryLowPercent = (): number => settings().batteryLowPercent;

  const rulesOf = (row: DeviceRow, metric: string): readonly Rule[] =>
    rules.filter(
      (rule) =>
        rule.metric?.toLowerCase() === metric.toLowerCase() && matches(rule, { ...row, device: row.id }),
    );

  const basisOf = ({ app, version, tags, place }: DeviceRow): Basis => ({
    firmware: `${app} ${version}`,
    rules: `${rulesVersion} ${tags} ${place}`,
  });

  const ruleChecks = (row: DeviceRow, metric: string): readonly Check[] =>
    rulesOf(row, metric).map((rule) => new RuleCheck(rule, row.values[metric]?.unit ?? ""));

  const renewRules = (row: DeviceRow, { metrics }: Watched): void => {
    for (const [metric, checks] of metrics) {
      const [renewed, last] = [ruleChecks(row, metric), row.values[metric]];
      if (last !== undefined) for (const check of renewed) check.add(last.value, last.timeMs);
      metrics.set(metric, [...checks.filter((check) => !(check instanceof RuleCheck)), ...renewed]);
    }
  };

  const begin = (row: DeviceRow, metric: string): readonly Check[] => {
    const described = {
      ...host.meanings.ofMetric(row, metric),
      name: metric,
      unit: row.values[metric]?.unit ?? "",
    };
    const checks = [...builtInChecks(described, batteryLowPercent), ...ruleChecks(row, metric)];
    devices.of(row.id).madeFor ??= basisOf(row);
    devices.of(row.id).metrics.set(metric, checks);
    return checks;
  };

  const lookAt = (row: DeviceRow, nowMs: number): void => {
    const watched = devices.of(row.id);
    const madeFor = basisOf(row);
    if (watched.madeFor?.firmware !== madeFor.firmware) watched.metrics.clear();
    else if (watched.madeFor.rules !== madeFor.rules) renewRules(row, watched);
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
            ...(check.name === "battery" && { follows: [`low battery ${row.id}`] }),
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
