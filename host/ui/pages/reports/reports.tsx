/** A report by day or month, at a gateway or a fleet server. Its address has all of its choices. */
import { useEffect, useState } from "preact/hooks";
import {
  allSeries,
  coverageOf,
  type ReportPage,
  type ReportRow,
  type ReportSeries,
} from "../../../model/service/reports.ts";
import { messageOf, submitTo } from "../../action.ts";
import { nowMs } from "../../clock.ts";
import { Failure } from "../../components/fields.tsx";
import { Empty } from "../../components/parts.tsx";
import { countText, dateTimeText, numberText, unitText, valueText } from "../../format.ts";
import { type Params, setParams, useRoute, withQuery } from "../../route.ts";
import { ask, siteName, store } from "../../store.ts";

const SHOWN_MAX = 200;
const FIELDS = [
  ["target", "Device or tag", "tag:freezer"],
  ["metric", "Metric", "all"],
  ["from", "From", "day, month or year"],
  ["to", "To", "now"],
  ["below", "Lower limit", "from the rules"],
  ["above", "Upper limit", "from the rules"],
] as const;

export function Reports() {
  const { params } = useRoute();
  const query = String(params);
  const { series, failure, isLoading, reload } = useReport(query);
  const devices = [...store.model.devices.values()];
  const suggestions: Readonly<Record<string, readonly string[]>> = {
    target: [
      ...devices.flatMap(({ tags = [] }) => tags.map((tag) => `tag:${tag}`)),
      ...devices.map(({ id }) => id),
    ],
    metric: devices.flatMap(({ metrics }) => metrics.map(({ name }) => name)),
  };
  const month = query === "" ? dateTimeText(nowMs()).slice(0, 7) : "";
  return (
    <>
      <h1>Report</h1>
      <form
        class="filters unprinted"
        onSubmit={submitTo((form) => {
          setParams(Object.fromEntries(new FormData(form)) as Params);
          reload();
        })}
      >
        {FIELDS.map(([name, label, hint]) => (
          <label key={name}>
            {label}
            <input
              name={name}
              size={14}
              list={`${name}s`}
              placeholder={hint}
              autocapitalize="none"
              defaultValue={params.get(name) ?? (name === "from" ? month : "")}
            />
            <datalist id={`${name}s`}>
              {[...new Set(suggestions[name])].slice(0, 100).map((one) => (
                <option key={one} value={one} />
              ))}
            </datalist>
          </label>
        ))}
        <label>
          A row for each
          <select name="by">
            {["day", "month"].map((by) => (
              <option key={by} selected={by === params.get("by")}>
                {by}
              </option>
            ))}
          </select>
        </label>
        <button type="submit" class="primary">
          Show
        </button>
        {series.length > 0 && (
          <a class="button" href={`api/report.xlsx?${query}`} download="report.xlsx">
            Excel
          </a>
        )}
        {series.length > 0 && (
          <a class="button" href={`api/report.csv?${query}`} download="report.csv">
            CSV
          </a>
        )}
        {series.length > 0 && (
          <button type="button" disabled={isLoading} onClick={() => print()}>
            Print
          </button>
        )}
      </form>
      <Failure text={failure} />
      {isLoading && <p role="status">Calculating …</p>}
      {!isLoading && failure === "" && series.length === 0 && (
        <Empty title={query === "" ? "Choose devices and a time" : "No device has readings"}>
          A report has the minimum, maximum and mean of each day or month, the time beyond the limits, the
          gaps and the consumption.
        </Empty>
      )}
      {series.map((one) => (
        <Series key={`${one.site} ${one.device} ${one.metric}`} series={one} />
      ))}
    </>
  );
}

function useReport(query: string) {
  const [state, setState] = useState({ series: [] as ReportSeries[], failure: "", isLoading: false });
  const [reloads, setReloads] = useState(0);
  useEffect(() => {
    const asking = new AbortController();
    const series: ReportSeries[] = [];
    const show = (isLoading: boolean, failure = ""): void =>
      void (asking.signal.aborted || setState({ series, failure, isLoading }));
    const read = (after = "") =>
      ask<ReportPage>(withQuery("api/report", { after }, new URLSearchParams(query)), {
        signal: asking.signal,
      });
    const load = async (): Promise<void> => {
      for await (const one of allSeries(read)) {
        if (series.length === SHOWN_MAX)
          throw new Error(`This page has only the first ${SHOWN_MAX} metrics. The downloads have all.`);
        series.push(one);
        show(true);
      }
      show(false);
    };
    show(query !== "");
    if (query !== "") load().catch((error: unknown) => show(false, messageOf(error)));
    return () => asking.abort();
  }, [query, reloads]);
  return { ...state, reload: () => setReloads(reloads + 1) };
}

const figure = (value: number | undefined): string => numberText(value ?? Number.NaN);
const marked = (ms = 0, more = "") => (ms === 0 ? "none" : <strong>{spanText(ms) + more}</strong>);
const COLUMNS = [
  ["min", "Minimum", (row: ReportRow) => figure(row.min)],
  ["max", "Maximum", (row: ReportRow) => figure(row.max)],
  ["timeWeightedMean", "Mean over time", (row: ReportRow) => figure(row.timeWeightedMean)],
  ["consumption", "Consumption", (row: ReportRow) => figure(row.consumption)],
  [
    "beyondMs",
    "Beyond the limits",
    (row: ReportRow) => (row.count === 0 && !row.beyondMs ? "unknown" : marked(row.beyondMs)),
  ],
  ["gapMs", "Gaps", (row: ReportRow) => marked(row.gapMs, row.gaps > 1 ? ` in ${row.gaps}` : "")],
  ["coverage", "Coverage", (row: ReportRow) => `${figure(row.coverage)} %`],
  ["count", "Readings", (row: ReportRow) => countText(row.count)],
  ["remarks", "Remarks", (row: ReportRow) => row.remarks],
] as const;

function Series({ series }: { readonly series: ReportSeries }) {
  const { site, device, deviceLabel, place, metricLabel, unit, timeZone, above, below, gapMinutes, rows } =
    series;
  const columns = COLUMNS.filter(([key]) => rows.some((row) => row[key] !== undefined));
  const gapRange = new Set([Math.min(...rows.map((row) => row.gapMinutes)), gapMinutes]);
  const facts = [
    device,
    series.isRemoved && "removed since",
    place,
    below !== undefined && `lower limit ${valueText(below, unit)}`,
    above !== undefined && `upper limit ${valueText(above, unit)}`,
    `a gap is a pause of more than ${[...gapRange].join(" to ")} min`,
  ];
  const line = (row: ReportRow) => (
    <tr key={row.name}>
      <th scope="row" class="whole">
        {row.name}
      </th>
      {columns.map(([key, head, cellOf]) => (
        <td key={key} data-label={head} class={key === "remarks" ? key : ""}>
          {cellOf(row)}
        </td>
      ))}
    </tr>
  );
  return (
    <section class="panel report" aria-label={`${site} ${device} ${series.metric}`}>
      <h2>
        {siteName(site)}, {deviceLabel}: {metricLabel}
        {unitText(unit) && ` in ${unitText(unit)}`}
      </h2>
      <p class="quiet">{facts.filter(Boolean).join(" · ")}</p>
      <table class="plain cards">
        <thead>
          <tr>
            <th scope="col">{timeZone}</th>
            {columns.map(([key, head]) => (
              <th key={key} scope="col" class={key === "remarks" ? key : ""}>
                {head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{rows.map(line)}</tbody>
        {rows.length > 1 && <tfoot>{line(totalOf(rows))}</tfoot>}
      </table>
    </section>
  );
}

function totalOf(rows: readonly ReportRow[]): ReportRow {
  const sum = (figureOf: (row: ReportRow) => number | undefined): number =>
    rows.reduce((all, row) => all + (figureOf(row) ?? 0), 0);
  const count = sum((row) => row.count);
  const coveredMs = sum((row) => row.coveredMs);
  const gapMs = sum((row) => row.gapMs);
  const weightOf = (row: ReportRow): number => row.count && (coveredMs > 0 ? row.coveredMs : row.count);
  return {
    name: "In all",
    fromMs: 0,
    toMs: 0,
    gaps: 0,
    count,
    min: Math.min(...rows.flatMap((row) => row.min ?? [])),
    max: Math.max(...rows.flatMap((row) => row.max ?? [])),
    timeWeightedMean: sum((row) => weightOf(row) * (row.timeWeightedMean ?? 0)) / sum(weightOf),
    beyondMs: sum((row) => row.beyondMs),
    gapMs,
    gapMinutes: 0,
    coveredMs,
    coverage: coverageOf(coveredMs, gapMs),
    consumption: sum((row) => row.consumption),
  };
}

function spanText(ms: number): string {
  const minutes = Math.round(ms / 60_000);
  if (ms < 60_000) return `${Math.ceil(ms / 1000)} s`;
  return [minutes >= 60 && `${Math.floor(minutes / 60)} h`, minutes % 60 > 0 && `${minutes % 60} min`]
    .filter(Boolean)
    .join(" ");
}
