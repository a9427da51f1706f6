/** What a device measures: a card a metric, and the chosen one over time. */
import { useEffect, useRef, useState } from "preact/hooks";
import type { DeviceSummary, HistoryPoint } from "../../gateway/service.ts";
import type { Chart } from "./chart.ts";
import { nowMs } from "./clock.ts";
import { agoText, unitText, valueText } from "./format.ts";
import { Empty } from "./parts.tsx";
import { ask, store } from "./store.ts";

const RANGES = [
  { label: "15 min", resolution: "raw", spanMs: 900_000 },
  { label: "24 h", resolution: "minute", spanMs: 86_400_000 },
  { label: "30 d", resolution: "hour", spanMs: 2_592_000_000 },
] as const;
type Range = (typeof RANGES)[number];
const POINTS_MAX = 4000;

export function Readings({ device }: { readonly device: DeviceSummary }) {
  const [metric, setMetric] = useState(device.metrics[0]?.name);
  const [range, setRange] = useState<Range>(RANGES[0]);
  if (device.metrics.length === 0)
    return <Empty title="No readings">This device's firmware declares no metric.</Empty>;
  const chosen = device.metrics.find(({ name }) => name === metric) ?? device.metrics[0];
  if (chosen === undefined) return null;
  return (
    <section aria-labelledby="readings">
      <h2 id="readings">Readings</h2>
      <fieldset class="cards">
        <legend class="hidden">Metric to draw</legend>
        {device.metrics.map(({ name, unit, value, timeMs }) => (
          <label key={name} class="card" data-metric={name}>
            <input
              type="radio"
              name="metric"
              checked={name === chosen.name}
              onChange={() => setMetric(name)}
            />
            <span class="name">{name}</span>
            <span class="value">{valueText(value, unit)}</span>
            <span class="age">{timeMs === undefined ? "no reading yet" : agoText(nowMs() - timeMs)}</span>
          </label>
        ))}
      </fieldset>
      <fieldset class="ranges">
        <legend class="hidden">Range</legend>
        {RANGES.map((one) => (
          <label key={one.label}>
            <input type="radio" name="range" checked={one === range} onChange={() => setRange(one)} />
            {one.label}
          </label>
        ))}
      </fieldset>
      <Graph
        key={`${chosen.name} ${range.label}`}
        id={device.id}
        metric={chosen.name}
        unit={chosen.unit}
        range={range}
      />
    </section>
  );
}

interface GraphProps {
  readonly id: string;
  readonly metric: string;
  readonly unit: string;
  readonly range: Range;
}

function Graph({ id, metric, unit, range }: GraphProps) {
  const box = useRef<HTMLDivElement>(null);
  const [status, setStatus] = useState("Loading …");
  useEffect(() => {
    let chart: Chart | undefined;
    let gone = false;
    const series = { timesMs: [] as number[], values: [] as number[] };
    const draw = (): void => {
      const from = nowMs() - range.spanMs;
      while (series.timesMs.length > POINTS_MAX || (series.timesMs[0] ?? from) < from) {
        series.timesMs.shift();
        series.values.shift();
      }
      chart?.set(series);
      const low = Math.min(...series.values);
      const high = Math.max(...series.values);
      setStatus(
        series.values.length === 0
          ? `No reading in the last ${range.label}.`
          : `${series.values.length} points, ${valueText(low, unit)} to ${valueText(high, unit)}.`,
      );
    };
    const stop = store.onReadings((event) => {
      if (event.device !== id || range.resolution !== "raw") return;
      for (const reading of event.readings) {
        if (reading.metric !== metric || reading.timeMs <= (series.timesMs.at(-1) ?? 0)) continue;
        series.timesMs.push(reading.timeMs);
        series.values.push(reading.value);
      }
      draw();
    });
    const load = async (): Promise<void> => {
      const { openChart } = await import("./chart.ts");
      const query = `metric=${encodeURIComponent(metric)}&resolution=${range.resolution}&limit=${POINTS_MAX}&from=${nowMs() - range.spanMs}`;
      const { points } = await ask<{ points: readonly HistoryPoint[] }>(
        `api/devices/${id}/telemetry?${query}`,
      );
      if (gone || box.current === null) return;
      chart = openChart(box.current, unitText(unit) === "" ? metric : `${metric}, ${unitText(unit)}`);
      series.timesMs.splice(0, series.timesMs.length, ...points.map(({ timeMs }) => timeMs));
      series.values.splice(0, series.values.length, ...points.map(({ value }) => value));
      draw();
    };
    load().catch((error: unknown) => setStatus(error instanceof Error ? error.message : String(error)));
    return () => {
      gone = true;
      stop();
      chart?.destroy();
    };
  }, [id, metric, unit, range]);
  return (
    <figure class="chart">
      <div ref={box} aria-hidden="true" />
      <figcaption>
        {metric}, {range.resolution === "raw" ? "each reading" : `mean of each ${range.resolution}`}: {status}
      </figcaption>
    </figure>
  );
}
