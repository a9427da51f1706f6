/**
 * How right and how fast the answers of host/insight are. Forecasts are judged on values that neither their
 * models nor their choice have seen. TARDIGRADE_NAB names a folder with other series of the anomaly
 * benchmark.
 */
import { IsolationForest } from "ml-isolation-forest";
import { anomalyMonitor } from "../../host/exports/stats.ts";
import { forecastBy } from "../../host/insight/forecast/forecast.ts";
import type { Model, Models } from "../../host/insight/forecast/model.ts";
import { modelsOf, seasonalNaive } from "../../host/insight/forecast/models.ts";
import { dice, mean } from "../../host/insight/numbers.ts";
import { isolationForest } from "../../host/insight/outliers/isolation-forest.ts";
import { loadForecastLibraries } from "../../host/io/models/forecast-libraries.ts";
import { interleave, median, type SuiteOptions, scaled, spread } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { NAB, type SampleSeries, sampleSeries } from "../support/sample-series.ts";
import { judge, labelledSeries, standardScore, type Verdict } from "./nab.ts";
import { topologyRow } from "./topology.ts";

/** A forecast from each, the newest first, while a quarter of the series lies before. */
const ORIGINS = 48;
const LEVELS = [0.5, 0.8, 0.9] as const;
const bound = (value: number): BenchRow["peer"] => ({ name: "bound", version: "", value });

export async function insightSuite(options: SuiteOptions): Promise<BenchRow[]> {
  return [
    ...anomalyRows(),
    await forestRow(options),
    await topologyRow(options),
    ...(await forecastRows(options)),
  ];
}

function anomalyRows(): BenchRow[] {
  const folder = process.env.TARDIGRADE_NAB;
  if (folder === undefined && !NAB.isThere) {
    console.error(`The anomaly rows are left out. ${NAB.advice}`);
    return [];
  }
  const verdicts = labelledSeries(folder ?? NAB.path).map((series) => {
    using monitor = anomalyMonitor();
    const isAlarm = (row: number): boolean =>
      monitor.update(series.values[row] as number, series.timesMs[row] as number) !== undefined;
    return judge(series, [...series.values.keys()].filter(isAlarm));
  });
  const sum = (key: keyof Verdict): number => verdicts.reduce((all, one) => all + one[key], 0);
  const common = { checksum: "", goal: 1 };
  return [
    benchRow({
      ...{ claim: "anomalies: score, standard profile", unit: "", better: "more", ...common },
      ...{ ours: standardScore(verdicts), peer: bound(60) },
      note: `${sum("found")} of ${sum("windows")} windows in ${verdicts.length} series`,
    }),
    benchRow({
      ...{ claim: "anomalies: false alarms", unit: "1/week", better: "less", ...common },
      ...{ ours: sum("falseAlarms") / sum("weeks"), peer: bound(0.5) },
      note: `at most ${Math.max(...verdicts.map(({ worstWeek }) => worstWeek))} in any seven days`,
    }),
  ];
}

async function forestRow({ rounds, scale }: SuiteOptions): Promise<BenchRow> {
  const unit = dice(7);
  const draw = (count: number): number[][] =>
    Array.from({ length: count }, () => [0, 1, 2, 3].map(() => unit() + unit() + unit()));
  const [learnt, asked] = [draw(scaled(10_000, scale, 256)), draw(scaled(5000, scale, 50))];
  const [ours, theirs] = [isolationForest(learnt), new IsolationForest({ nEstimators: 100 })];
  theirs.train(learnt);
  const timed = (work: () => unknown) => (): number => {
    const began = performance.now();
    work();
    return ((performance.now() - began) * 1000) / asked.length;
  };
  const times = await interleave(rounds, {
    ours: timed(() => asked.map(ours.score)),
    peer: timed(() => theirs.predict(asked)),
  });
  const [own = [], other = []] = times.values();
  return benchRow({
    ...{ claim: "isolation forest, a point", unit: "us", better: "less", goal: 50, checksum: "" },
    ...{ ours: median(own), peer: { name: "ml-isolation-forest", version: "0.1.0", value: median(other) } },
    note: `100 trees from the same ${learnt.length} points, of which ours samples 256 as the paper does; rounds ${spread(own)}, peer ${spread(other)}`,
  });
}

async function forecastRows({ scale, say }: SuiteOptions): Promise<BenchRow[]> {
  const models = modelsOf(await loadForecastLibraries());
  const all = sampleSeries();
  const results = all.slice(0, scaled(all.length, scale)).map((series) => {
    const result = backTest(series, models, scaled(ORIGINS, scale));
    say(
      `${series.name}: ${result.ratio.toFixed(2)} of seasonal naive's error; held ${result.held.map(percent).join(", ")} %`,
    );
    return result;
  });
  const ratios = results.map(({ ratio }) => ratio);
  const better = benchRow({
    ...{ claim: "forecasts: series on which seasonal naive errs more", unit: "%", better: "more", goal: 1 },
    ...{ ours: 100 * mean(ratios.map((ratio) => +(ratio < 1))), peer: bound(80), checksum: "" },
    note: `${ratios.length} series; the error is ${median(ratios).toFixed(2)} of that model's in the median`,
  });
  const intervals = LEVELS.map((level, at) => {
    const held = results.map((result) => result.held[at] as number);
    return benchRow({
      ...{
        claim: `forecasts: intervals of ${percent(level)} % are off by`,
        unit: "points",
        better: "less",
        goal: 1,
      },
      ...{ ours: 100 * Math.abs(mean(held) - level), peer: bound(5), checksum: "" },
      note: `they hold ${percent(mean(held))} %; single series ${spread(held.map(percent))}, ${held.filter((one) => Math.abs(one - level) <= 0.05).length} within 5 points`,
    });
  });
  return [better, ...intervals];
}

function backTest(series: SampleSeries, models: Models, origins: number): { ratio: number; held: number[] } {
  const { values, season, horizon } = series;
  const kept = Object.fromEntries(Object.entries(models).map(([name, model]) => [name, remembering(model)]));
  const cases = Array.from({ length: origins }, (_, count) => values.length - (count + 1) * horizon)
    .filter((origin) => origin >= values.length / 4)
    .flatMap((origin) => {
      const past = values.slice(0, origin);
      const naive = seasonalNaive(past, season, horizon);
      const told = LEVELS.map((level) => forecastBy(kept, past, { season, horizon, level }));
      return values.slice(origin, origin + horizon).map((value, at) => ({
        ours: Math.abs(value - (told[0]?.values[at] as number)),
        naive: Math.abs(value - (naive[at] as number)),
        held: told.map(({ low, high }) => +(value >= (low[at] as number) && value <= (high[at] as number))),
      }));
    });
  return {
    ratio: mean(cases.map(({ ours }) => ours)) / mean(cases.map(({ naive }) => naive)),
    held: LEVELS.map((_, at) => mean(cases.map(({ held }) => held[at] as number))),
  };
}

/** The back-tests of neighbouring origins are mostly the same. */
function remembering(model: Model): Model {
  const known = new Map<string, readonly number[]>();
  return (values, season, horizon) => {
    const key = `${horizon} ${values.length} ${values[0]} ${values.at(-1)} ${mean(values)}`;
    if (!known.has(key)) known.set(key, model(values, season, horizon));
    return known.get(key) ?? [];
  };
}

function percent(share: number): number {
  return Math.round(100 * share);
}
