/** The printable report of one period of a device, such as a batch. */

import { type AuditEntry, argumentsOf, deedOf, whoOf } from "../../../io/audit/entry.ts";
import type { PeriodReport } from "../../../model/schemas/notes.ts";
import type { ReportSeries } from "../../../model/service/reports.ts";
import { useAnswer } from "../../answer.ts";
import { DeviceLink } from "../../components/device-link.tsx";
import { CsvButton, Failure } from "../../components/fields.tsx";
import { Pending } from "../../components/loading.tsx";
import { Figure } from "../../components/parts.tsx";
import { ageText, dateTimeText, numberText, valueText } from "../../format.ts";
import { Graph } from "../../graph/graph.tsx";
import { noteText } from "../../notes/note-data.ts";
import { useRoute, withQuery } from "../../route.ts";
import { SERIES_MAX } from "../../series.ts";
import { useStore } from "../../store.ts";
import type { TimeRange } from "../../time-range.ts";
import { DIAGNOSTIC, rankedStates, titleOfValue } from "../../values.ts";
import { Timeline } from "../device/timeline.tsx";

const AGAIN_MS = 60_000;
const AUDITED_MAX = 500;

export function Period() {
  const { model, session, fleet } = useStore();
  const { params } = useRoute();
  const id = encodeURIComponent(params.get("device") ?? "");
  const path = withQuery(`api/devices/${id}/notes/report`, { note: params.get("note") ?? "" });
  const { answer, failure } = useAnswer<PeriodReport>(path, { againMs: AGAIN_MS });
  if (answer === undefined) return <Pending failure={failure} />;
  const { period, notes, series, alerts } = answer;
  const device = model.devices.get(id);
  const range = { from: String(period.fromMs), to: String(period.toMs ?? "") };
  const drawn = series.filter(({ metric }, at) => at === 0 || !DIAGNOSTIC.test(metric)).slice(0, SERIES_MAX);
  const rows = () => [
    ["time", "text", "metric", "value", "unit", "by"],
    ...notes.map(({ fromMs, text = "", metric = "", value = "", unit = "", by }) => [
      new Date(fromMs),
      text,
      metric,
      value,
      unit,
      by,
    ]),
  ];
  return (
    <div class="period">
      <h1>{period.text}</h1>
      <p>
        <DeviceLink id={id} />, from {dateTimeText(period.fromMs)}{" "}
        {period.toMs === undefined ? "and still running" : `to ${dateTimeText(period.toMs)}`}. Times are in{" "}
        {Intl.DateTimeFormat().resolvedOptions().timeZone}.
      </p>
      <div class="filters unprinted">
        <button type="button" onClick={() => print()}>
          Print
        </button>
      </div>
      <Failure text={failure} />
      {series.length > 0 && <Graph names={drawn} fixedRange={range} />}
      <section class="panel" aria-label="Figures">
        <h2>Figures</h2>
        {series.map((one) => (
          <Figures key={`${one.device} ${one.metric}`} {...one} />
        ))}
      </section>
      <section class="panel" aria-label="Notes">
        <div class="heading">
          <h2>Notes</h2>
          <CsvButton name="notes" file={`${id}-notes`} rows={rows} />
        </div>
        <Lines lines={notes.map((one) => [one.fromMs, `${noteText(one)} (${one.by})`])} />
      </section>
      <section class="panel" aria-label="Alerts">
        <h2>Alerts</h2>
        {answer.mayLackAlerts && (
          <p class="warned">There were too many alerts to keep, so some may be missing.</p>
        )}
        <Lines
          lines={alerts.map(({ fromMs, toMs, severity, text }) => [
            fromMs,
            `${text} (${severity}, ${toMs === undefined ? "still open" : `for ${ageText(toMs - fromMs)}`})`,
          ])}
        />
      </section>
      <section class="panel" aria-label="Changes">
        <h2>Changes</h2>
        {device &&
          rankedStates(device).map((name) => (
            <div key={name}>
              <h3>{titleOfValue(device, name)}</h3>
              <Timeline device={device} name={name} range={range} />
            </div>
          ))}
        {session?.role === "admin" && fleet === undefined && <Audited id={id} range={range} />}
      </section>
    </div>
  );
}

function Figures({ deviceLabel, metricLabel, unit, rows: [row] }: ReportSeries) {
  const figures = {
    Minimum: valueText(row?.min, unit),
    Maximum: valueText(row?.max, unit),
    "Mean over time": valueText(row?.timeWeightedMean, unit),
    Coverage: `${numberText(row?.coverage ?? 0)} %`,
    "Beyond the limits":
      row?.beyondMs === undefined ? undefined : row.beyondMs === 0 ? "never" : ageText(row.beyondMs),
    Remarks: row?.remarks,
  };
  return (
    <>
      <h3>
        {metricLabel} <small>{deviceLabel}</small>
      </h3>
      <dl class="summary">
        {Object.entries(figures).map(
          ([label, value]) => value && <Figure key={label} label={label} value={value} />,
        )}
      </dl>
    </>
  );
}

function Audited({ id, range }: { readonly id: string; readonly range: TimeRange }) {
  const { answer } = useAnswer<{ entries: AuditEntry[] }>(
    withQuery("api/audit", { device: id, ...range, limit: AUDITED_MAX }),
    { againMs: AGAIN_MS },
  );
  if (answer === undefined) return null;
  // The search also finds ids that contain this one. Notes name their authors themselves.
  const own = answer.entries
    .filter(({ target, action }) => target === id && !action.includes("notes"))
    .reverse();
  return (
    <>
      <h3>
        Who did what{answer.entries.length >= AUDITED_MAX && " (only the newest entries of the audit log)"}
      </h3>
      <Lines
        lines={own.map((one) => [one.timeMs, `${whoOf(one)}: ${wordsOf(one)} (${one.code ?? one.outcome})`])}
      />
    </>
  );
}

/** Says "set hold: 19" in the place of a route and its JSON. */
function wordsOf(entry: AuditEntry): string {
  const deed = deedOf(entry)
    .replace(/^[A-Z]+ \/api\/devices\/:id\/?/, "")
    .replace(/^shadow(\/set)?/, "set");
  const details = argumentsOf(entry)
    .replace(/"desired":|[{}]/g, "")
    .replace(/"([\w-]+)":/g, " $1: ");
  return `${deed || "changed"} ${details}`;
}

function Lines({ lines }: { readonly lines: readonly (readonly [timeMs: number, text: string])[] }) {
  if (lines.length === 0) return <p class="quiet">None are recorded.</p>;
  return (
    <ol class="past">
      {lines.map(([timeMs, text], at) => (
        <li key={at}>
          <time>{dateTimeText(timeMs)}</time> {text}
        </li>
      ))}
    </ol>
  );
}
