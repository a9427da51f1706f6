/** The figures of one metric in a report. */
import { coverageOf, type ReportRow, type ReportSeries } from "../../../model/service/reports.ts";
import { countText, numberText, unitText, valueText } from "../../format.ts";
import { siteName } from "../../store.ts";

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

export function Series({ series }: { readonly series: ReportSeries }) {
  const { site, device, deviceLabel, place, metricLabel, unit, timeZone, above, below, gapMinutes, rows } =
    series;
  const columns = COLUMNS.filter(([key]) => rows.some((row) => row[key] !== undefined));
  const gapRange = new Set([Math.min(...rows.map((row) => row.gapMinutes)), gapMinutes]);
  const facts = [
    device,
    series.isRemoved && "removed since",
    place,
    series.beganMs !== undefined && `no reading is stored before ${rows[0]?.name}`,
    below !== undefined && `lower limit ${valueText(below, unit)}`,
    above !== undefined && `upper limit ${valueText(above, unit)}`,
    `a pause of more than ${[...gapRange].join(" to ")} min is a gap`,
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
