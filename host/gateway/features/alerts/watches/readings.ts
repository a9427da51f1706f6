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
  /** Its count of readings at the last look, if only another reading can change a verdict. */
  calmAt?: number | undefined;
}

/** Other firmware has other habits, so everything is learnt again. The other fields only choose the rules. */
interface Basis {
  readonly app: string;
  readonly version: string;
  readonly tags: DeviceRow["tags"];
  readonly place: DeviceRow["place"];
  readonly rulesVersion: number;
}

const NO_CHECKS: readonly Check[] = [];

export function readingsWatch({ host, findings, settings }: WatchParts): Watch {
  const devices = new PerDevice<Watched>(() => ({ metrics: new Map() }));
  let rules = settings().rules;
  let rulesVersion = 0;
  const batteryLowPercent = (): number => settings().batteryLowPercent;
  let lowPercent = batteryLowPercent();

  const rulesOf = (row: DeviceRow, metric: string): readonly Rule[] =>
    rules.filter(
      (rule) =>
        rule.metric?.toLowerCase() === metric.toLowerCase() && matches(rule, { ...row, device: row.id }),
    );

  const basisOf = ({ app, version, tags, place }: DeviceRow): Basis => ({
    app,
    version,
    tags,
    place,
    rulesVersion,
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
    const all = builtInChecks(described, batteryLowPercent).concat(ruleChecks(row, metric));
    const checks = all.length === 0 ? NO_CHECKS : all;
    devices.of(row.id).madeFor ??= basisOf(row);
    devices.of(row.id).metrics.set(metric, checks);
    return checks;
  };

  /** Returns false if the device's checks are still the right ones. */
  const renew = (row: DeviceRow, watched: Watched): boolean => {
    const { madeFor } = watched;
    if (madeFor?.app !== row.app || madeFor.version !== row.version) watched.metrics.clear();
    else if (
      madeFor.rulesVersion !== rulesVersion ||
      madeFor.place !== row.place ||
      `${madeFor.tags}` !== `${row.tags}`
    )
      renewRules(row, watched);
    else return false;
    watched.madeFor = basisOf(row);
    return true;
  };

  /** `isDue`: the device has conditions that may have ended, or a setting has changed. */
  const lookAt = (row: DeviceRow, nowMs: number, isDue: boolean): void => {
    const watched = devices.of(row.id);
    if (!renew(row, watched) && !isDue && watched.calmAt === row.counts.readings) return;
    watched.calmAt = row.counts.readings;
    const times = { newestMs: 0, nowMs };
    for (const metric in row.values) {
      const { value, timeMs } = row.values[metric] as DeviceRow["values"][string];
      times.newestMs = Math.max(times.newestMs, timeMs);
      if (!watched.metrics.has(metric)) for (const check of begin(row, metric)) check.add(value, timeMs);
    }
    for (const [metric, checks] of watched.metrics)
      for (const check of checks) {
        const verdict = check.verdict(times);
        if (check instanceof RuleCheck || verdict !== "well") watched.calmAt = undefined;
        if (verdict === undefined || (verdict === "well" && !isDue)) continue;
        const id = `${check.name} ${row.id} ${metric}`;
        if (verdict === "well") findings.clear(id);
        else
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
        for (const { metric, value, timeMs } of one.readings) {
          // An old reading between current ones would end a breach, or look like a steep slope.
          if (one.isBacklog && timeMs < (one.row.values[metric]?.timeMs ?? 0)) continue;
          for (const check of metrics.get(metric) ?? begin(one.row, metric)) check.add(value, timeMs);
        }
      }
    },
    look: (served) => {
      const wanted = settings().rules;
      if (wanted !== rules && JSON.stringify(wanted) !== JSON.stringify(rules)) rulesVersion += 1;
      rules = wanted;
      devices.keepOnly(served);
      const [nowMs, troubled] = [host.clock.wallMs(), findings.devices()];
      const isChanged = lowPercent !== batteryLowPercent();
      lowPercent = batteryLowPercent();
      for (const row of served) lookAt(row, nowMs, isChanged || troubled.has(row.id));
      dropOrphans(served.filter(({ id }) => troubled.has(id)));
    },
  };
}
