/**
 * The Meter by prom-client, in a registry of its own.
 *
 * prom-client builds a string of all labels at each increment and validates them; on the ingest path that is
 * most of the cost of counting. Counters and gauges are therefore plain cells here, found by one Map look-up,
 * and handed to prom-client when somebody scrapes. Durations go to prom-client's histogram through a child
 * that is kept, and to histograms of the core, over all labels, which tell the last minute.
 *
 * A metric holds at most SERIES_MAX label combinations. A further one is folded into the series whose labels
 * all say "other" and counted, so a label that grows by mistake costs accuracy and not memory.
 */
import { Counter, Gauge, Histogram, Registry, type Summary } from "prom-client";
import { TardigradeError } from "../../protocols/error.ts";
import type { Core } from "../core/core.ts";
import type { ProcessProbe } from "../io/machine/process-probe.ts";
import type { MetricKind, MetricRow } from "../io/metric-rows.ts";
import type { Clock, Dispose, Meter } from "../io/seams.ts";
import type { Visible } from "../model/visible.ts";
import { LatencyWindow } from "./latency-window.ts";
import { limitedText } from "./limited-metrics.ts";
import { METRICS, OTHER, problemOfRow, shortName } from "./metric-table.ts";

export const SERIES_MAX = 512;
const REFUSED = "tardigrade_metric_series_refused_total";
const LATENCY = "tardigrade_latency_last_minute_seconds";
const SHARES = [0.5, 0.9, 0.99];
/** Buckets from a fast sync to a stalled disk or a command's time-out. */
const BUCKETS_SECONDS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 30];

type Labels = Readonly<Record<string, string>>;

/** One series of a summary: quantiles of values that were counted elsewhere. */
export interface SummarySample {
  readonly labels: Labels;
  readonly quantiles: Readonly<Record<string, number>>;
  readonly sum: number;
  readonly count: number;
}

/** A metric as a scrape has it; a histogram's and a summary's series have names of their own. */
export interface MetricFamily {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge" | "histogram" | "summary";
  readonly values: readonly {
    readonly metricName?: string;
    readonly labels: Readonly<Record<string, string | number>>;
    readonly value: number;
  }[];
}

export interface Metrics {
  readonly meter: Meter;
  /** A scrape, as data. */
  families(): Promise<readonly MetricFamily[]>;
  /** Prometheus text format 0.0.4. A caller that is limited to tags gets only the series of its devices. */
  metricsText(visible?: Visible): Promise<string>;
  readonly contentType: string;
  /** Registers the source of a summary's series at each scrape; the first SERIES_MAX of them count. */
  summary(name: string, samples: () => readonly SummarySample[]): Dispose;
  /** These are all of a gauge's series from now on; those beyond the bound are left out and counted. */
  replaceGauge(name: string, series: readonly Cell[], seriesMax?: number): void;
  /** The same for a counter whose totals are kept elsewhere. The caller limits the number of series. */
  replaceCounter(name: string, series: readonly Cell[]): void;
  /**
   * Runs `sample` before each scrape, to set gauges of what is asked for and not told. The scrape of a caller that is
   * limited to tags runs only `sampleVisible`.
   */
  onScrape(sample: () => void, sampleVisible?: VisibleSampler): Dispose;
}

export type SeriesTaker = Pick<Metrics, "replaceGauge" | "replaceCounter">;
/** What it gives to `taker` counts only for this one scrape. */
type VisibleSampler = (taker: SeriesTaker, visible: Visible) => void;

interface Cell {
  readonly labels: Record<string, string>;
  value: number;
}

/** One metric: its cells by the values of its labels, joined. */
interface Instrument {
  readonly row: MetricRow;
  readonly cells: Map<string, Cell>;
  /** The cell without labels, where the metric has none. */
  readonly single: Cell | undefined;
  /** Samples of a summary; none for other kinds. */
  samples: () => readonly SummarySample[];
  readonly histogram: Histogram<string> | undefined;
  readonly children: Map<string, { observe(value: number): void }>;
  /** Recent durations, where there is a core. */
  readonly window: LatencyWindow | undefined;
}

export function createMetrics(
  options: {
    readonly clock?: Clock;
    /** With a clock, adds latencies of the last minute. */
    readonly core?: Core;
    readonly probe?: ProcessProbe;
    /** Rows beside those of the table, as an embedding program's own. */
    readonly rows?: readonly MetricRow[];
    /** Without the table's, for a process that is no gateway. */
    readonly isRowsOnly?: boolean;
  } = {},
): Metrics {
  const registry = new Registry();
  const instruments = new Map<string, Instrument>();
  const { core, clock, probe } = options;
  const windowOf = (row: MetricRow) =>
    row.kind === "duration" && core !== undefined && clock !== undefined
      ? new LatencyWindow(core, clock)
      : undefined;
  const table = options.isRowsOnly
    ? METRICS.filter(({ name }) => name === REFUSED || name === LATENCY)
    : METRICS;
  for (const row of [...table, ...(options.rows ?? [])])
    register(registry, instruments, { row, window: windowOf(row) });
  const samplers = new Map<() => void, VisibleSampler | undefined>();
  const refuse = (): void => addTo(find(instruments, REFUSED, "counter"), undefined, 1, refuse);

  const meter: Meter = {
    count: (name, labels, by = 1) => {
      if (!(by >= 0) || by === Number.POSITIVE_INFINITY) {
        throw programmerError(`${name}: a counter can only increase, so it cannot change by ${by}`);
      }
      addTo(find(instruments, name, "counter"), labels, by, refuse);
    },
    gauge: (name, value, labels) => {
      cellOf(find(instruments, name, "gauge"), labels, refuse).value = value;
    },
    duration: (name, ms, labels) => observe(find(instruments, name, "duration"), labels, ms, refuse),
  };

  if (clock !== undefined)
    for (const name of ["process_start_time_seconds", "tardigrade_process_start_time_seconds"])
      meter.gauge(name, clock.wallMs() / 1000);
  if (probe !== undefined) samplers.set(() => sampleProcess(meter, instruments, probe), undefined);

  const sampled = (): Registry => {
    for (const sample of samplers.keys()) sample();
    sampleLatencies(instruments);
    return registry;
  };

  const ofDevices = [...new Set(instruments.values())].filter(({ row }) => row.labels.includes("device"));
  const textFor = async (visible: Visible): Promise<string> => {
    const taken = new Map<Instrument | undefined, readonly Cell[]>();
    const take: SeriesTaker["replaceGauge"] = (name, series, seriesMax) =>
      void taken.set(instruments.get(name), series.slice(0, seriesMax));
    for (const sample of samplers.values()) sample?.({ replaceGauge: take, replaceCounter: take }, visible);
    const families = ofDevices.map((instrument) => {
      const { row, cells, histogram } = instrument;
      const values = taken.get(instrument) ?? [...cells.values()];
      return histogram?.get() ?? { name: row.name, help: row.help, type: row.kind, values };
    });
    return limitedText(await Promise.all(families), visible);
  };

  return {
    meter,
    contentType: registry.contentType,
    metricsText: (visible) => (visible?.tags === undefined ? sampled().metrics() : textFor(visible)),
    families: async () => (await sampled().getMetricsAsJSON()) as unknown as MetricFamily[],
    summary: (name, samples) => {
      const instrument = find(instruments, name, "summary");
      instrument.samples = samples;
      return () => {
        instrument.samples = noSamples;
      };
    },
    replaceGauge: (name, series, seriesMax = SERIES_MAX) => {
      const { row, cells } = find(instruments, name, "gauge");
      cells.clear();
      for (const cell of series.slice(0, seriesMax)) cells.set(keyOf(row, cell.labels), cell);
      meter.count(REFUSED, undefined, Math.max(0, series.length - seriesMax));
    },
    replaceCounter: (name, series) => {
      const { row, cells } = find(instruments, name, "counter");
      cells.clear();
      for (const cell of series) cells.set(keyOf(row, cell.labels), cell);
    },
    onScrape: (sample, sampleVisible) => {
      samplers.set(sample, sampleVisible);
      return () => samplers.delete(sample);
    },
  };
}

function register(
  registry: Registry,
  instruments: Map<string, Instrument>,
  { row, window }: { readonly row: MetricRow; readonly window: LatencyWindow | undefined },
): void {
  const problem = problemOfRow(row);
  if (problem !== undefined) throw programmerError(problem);
  const names = new Set([row.name, shortName(row)]);
  for (const name of names) {
    if (instruments.has(name)) throw programmerError(`${name} is listed twice in the table of metrics`);
  }
  const instrument: Instrument = { ...instrumentOf(row, registry), samples: noSamples, window };
  if (row.kind === "summary") registerSummary(registry, row, () => instrument.samples());
  for (const name of names) instruments.set(name, instrument);
}

const noSamples = () => [];

/**
 * prom-client's own summaries take single values only; its registry takes whatever has a name and a get().
 */
function registerSummary(registry: Registry, row: MetricRow, samples: () => readonly SummarySample[]): void {
  const { name, help } = row;
  const summary = {
    name,
    help,
    type: "summary",
    get: () => ({ name, help, type: "summary", values: samples().slice(0, SERIES_MAX).flatMap(valuesOf) }),
    reset: () => {},
  };
  const valuesOf = ({ labels, quantiles, sum, count }: SummarySample) => {
    keyOf(row, labels);
    return [
      ...Object.entries(quantiles).map(([quantile, value]) => ({ labels: { ...labels, quantile }, value })),
      { metricName: `${name}_sum`, labels, value: sum },
      { metricName: `${name}_count`, labels, value: count },
    ];
  };
  registry.registerMetric(summary as unknown as Summary);
}

function instrumentOf(row: MetricRow, registry: Registry): Omit<Instrument, "window" | "samples"> {
  const { name, help } = row;
  const labelNames = [...row.labels];
  const cells = new Map<string, Cell>();
  const single: Cell | undefined = labelNames.length === 0 ? { labels: {}, value: 0 } : undefined;
  if (single !== undefined && row.kind !== "duration" && row.kind !== "summary") cells.set("", single);
  const config = { name, help, labelNames, registers: [registry] };
  let histogram: Histogram<string> | undefined;
  switch (row.kind) {
    case "counter":
      new Counter({
        ...config,
        collect() {
          this.reset();
          for (const cell of cells.values()) this.inc(cell.labels, cell.value);
        },
      });
      break;
    case "gauge":
      new Gauge({
        ...config,
        collect() {
          this.reset();
          for (const cell of cells.values()) this.set(cell.labels, cell.value);
        },
      });
      break;
    case "duration":
      histogram = new Histogram({ ...config, buckets: BUCKETS_SECONDS });
      break;
  }
  return { row, cells, single, histogram, children: new Map() };
}

function find(instruments: Map<string, Instrument>, name: string, kind: MetricKind): Instrument {
  const instrument = instruments.get(name);
  if (instrument === undefined) {
    throw programmerError(`no metric is called ${name}; add a row to host/observe/metric-table.ts`);
  }
  if (instrument.row.kind !== kind)
    throw programmerError(`${name} is a ${instrument.row.kind}, not a ${kind}`);
  return instrument;
}

function addTo(instrument: Instrument, labels: Labels | undefined, by: number, refuse: () => void): void {
  cellOf(instrument, labels, refuse).value += by;
}

function cellOf(instrument: Instrument, labels: Labels | undefined, refuse: () => void): Cell {
  const { single, cells } = instrument;
  if (single !== undefined && (labels === undefined || isEmpty(labels))) return single;
  const key = keyOf(instrument.row, labels);
  const found = cells.get(key);
  if (found !== undefined) return found;
  const kept = admitted(instrument.row, labels, cells.size, refuse);
  const keptKey = kept === labels ? key : keyOf(instrument.row, kept);
  let cell = cells.get(keptKey);
  if (cell === undefined) {
    cell = { labels: { ...kept }, value: 0 };
    cells.set(keptKey, cell);
  }
  return cell;
}

function observe(instrument: Instrument, labels: Labels | undefined, ms: number, refuse: () => void): void {
  const { histogram, children, row } = instrument;
  // A clock that a caller reads twice may not go back; what is not a time is left out rather than made up.
  if (histogram === undefined || !(ms >= 0) || ms === Number.POSITIVE_INFINITY) return;
  const key = keyOf(row, labels);
  let child = children.get(key);
  if (child === undefined) {
    const kept = admitted(row, labels, children.size, refuse);
    const keptKey = kept === labels ? key : keyOf(row, kept);
    child = children.get(keptKey) ?? histogram.labels({ ...kept });
    children.set(keptKey, child);
  }
  child.observe(ms / 1000);
  instrument.window?.record(ms);
}

/** The labels, or "other" for each once the metric has all the series it may. */
function admitted(
  row: MetricRow,
  labels: Labels | undefined,
  seriesCount: number,
  refuse: () => void,
): Labels | undefined {
  if (seriesCount < SERIES_MAX || labels === undefined) return labels;
  refuse();
  return Object.fromEntries(row.labels.map((label) => [label, OTHER]));
}

function keyOf(row: MetricRow, labels: Labels | undefined): string {
  const names = row.labels;
  let key = "";
  for (let at = 0; at < names.length; at += 1) {
    const value = labels?.[names[at] as string];
    if (value === undefined) throw programmerError(`${row.name} needs the label ${names[at]}`);
    key = at === 0 ? value : `${key}\u0000${value}`;
  }
  if (labels !== undefined) {
    for (const name in labels) {
      if (!names.includes(name)) throw programmerError(`${row.name} has no label ${name}`);
    }
  }
  return key;
}

function isEmpty(labels: Labels): boolean {
  for (const _ in labels) return false;
  return true;
}

/** What was not measured in the last minute has no series. */
function sampleLatencies(instruments: Map<string, Instrument>): void {
  const { cells } = find(instruments, LATENCY, "gauge");
  cells.clear();
  for (const { row, window } of new Set(instruments.values())) {
    const seconds = window?.quantiles(SHARES);
    if (seconds === undefined) continue;
    for (const [index, share] of SHARES.entries()) {
      const labels = { of: shortName(row), share: String(share) };
      cells.set(`${labels.of}\u0000${labels.share}`, { labels, value: seconds[index] as number });
    }
  }
}

function sampleProcess(meter: Meter, instruments: Map<string, Instrument>, probe: ProcessProbe): void {
  const {
    residentBytes,
    heapUsedBytes,
    cpuSeconds,
    openFiles = 0,
    openFilesMax = 0,
    ...loop
  } = probe.sample();
  meter.gauge("tardigrade_process_heap_used_bytes", heapUsedBytes);
  meter.gauge("tardigrade_process_event_loop_utilization_ratio", loop.eventLoopUtilization);
  meter.gauge("tardigrade_process_event_loop_delay_p99_seconds", loop.eventLoopDelayP99Seconds);
  meter.gauge("process_open_fds", openFiles);
  meter.gauge("process_max_fds", openFilesMax);
  for (const prefix of ["tardigrade_", ""]) {
    meter.gauge(`${prefix}process_resident_memory_bytes`, residentBytes);
    // The probe tells the sum; a counter's cell takes it as it is.
    const cpu = find(instruments, `${prefix}process_cpu_seconds_total`, "counter").single;
    if (cpu !== undefined) cpu.value = Math.max(cpu.value, cpuSeconds);
  }
}

/** A bug of the caller: it fails the first test that passes there and never depends on input. */
function programmerError(message: string): TardigradeError {
  return new TardigradeError("INTERNAL", message, { context: { component: "metrics" } });
}
