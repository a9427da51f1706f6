/** A chart with its range, its legend and what happened. All that the canvas shows is also said in words. */

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { isMeter } from "../../model/service/consumption.ts";
import { nowMs } from "../clock.ts";
import { DeviceLink, nameOfDevice } from "../components/device-link.tsx";
import { CsvButton, Failure } from "../components/fields.tsx";
import { RangePicker, showSpan } from "../components/range-picker.tsx";
import { counted, dateTimeText, unitText, valueText } from "../format.ts";
import { entryText } from "../log-data.ts";
import { noteText } from "../notes/note-data.ts";
import { useRoute, withQuery } from "../route.ts";
import { columnsOf, merged, pointedIn, type SeriesName, seriesKey } from "../series.ts";
import { store, useStore } from "../store.ts";
import { fixed, rangeOf, recentRangeFor, type Span, spanOf, type TimeRange } from "../time-range.ts";
import { moodOf, titleOf } from "../triage.ts";
import { nameOfValue } from "../values.ts";
import type { Chart, ChartOptions, Mark, Picture } from "./chart.ts";
import { type GraphData, type Line, useGraphData } from "./graph-data.ts";
import { extentsOf, LimitWords, nearLimits, useLimits, useSharedScale } from "./scales.tsx";

const BUCKETS = 730;
/** Share of the chart's width within which the pointer is at something. */
const NEAR = 0.01;
const MARKS_POINTED_MAX = 3;
const RESOLUTION_WORDS = {
  raw: "single readings",
  minute: "one-minute averages",
  hour: "hourly averages",
} as const;

const METER_WORDS = {
  raw: "single readings",
  minute: "the last reading of each minute",
  hour: "the last reading of each hour",
} as const;

interface GraphProps {
  readonly names: readonly SeriesName[];
  /** With it, the user cannot choose another range. */
  readonly fixedRange?: TimeRange;
  readonly onRemove?: ((name: SeriesName) => void) | undefined;
}

export function Graph({ names, fixedRange, onRemove }: GraphProps) {
  useStore();
  // The chart of a board that died last night must not open empty.
  const [fitting] = useState(() =>
    recentRangeFor(Math.max(...names.map((name) => nowMs() - (metricOf(name)?.timeMs ?? nowMs())))),
  );
  const { params } = useRoute();
  const range = fixedRange ?? rangeOf(params, fitting);
  const data = useGraphData(names, range);
  const { lines, isLoading } = data;
  const span = spanOf(range, nowMs());
  const spanMs = span.toMs - span.fromMs;
  const parts = lines.flatMap((line) => line.parts).filter(({ points }) => points.length > 0);
  const count = parts.reduce((sum, { points }) => sum + points.length, 0);
  const columns = useMemo(
    () => lines.map((line) => columnsOf(line.parts, spanMs / BUCKETS, isAngle(line))),
    [lines, count],
  );
  const marks = marksOf(data, span);
  const limits = useLimits(lines);
  const fitted = nearLimits(
    limits,
    useMemo(() => extentsOf(columns, unitsOf(lines)), [columns]),
  );
  const words = lines.flatMap((line) =>
    line.parts
      .filter(({ points }) => points.length > 0)
      .map(({ resolution }) => (isMeter(metricOf(line) ?? {}) ? METER_WORDS : RESOLUTION_WORDS)[resolution]),
  );
  const hasFailed = lines.some((line) => line.failure !== undefined);
  const csv = (
    <CsvButton
      name="readings"
      file={fileNameOf(lines)}
      span={span}
      rows={() => csvOf(lines)}
      isDisabled={isLoading || hasFailed}
    />
  );
  const kinds = [...new Set(words)].join(", ");
  const nothing = hasFailed ? "The readings could not be loaded." : "No reading in this range.";
  const caption = count === 0 ? nothing : `${counted(count, "point")}: ${kinds}.`;
  return (
    <div class="panel">
      {fixedRange ? csv : <RangePicker range={range}>{csv}</RangePicker>}
      <Failure text={data.failure} />
      <figure class="chart" aria-busy={isLoading}>
        <Canvas lines={lines} picture={{ span, lines: columns, marks, limits, fitted }} />
        <figcaption>
          {isLoading ? "Loading …" : caption}{" "}
          <span class="pointer">Drag to zoom in. The browser's Back button undoes it.</span>
        </figcaption>
      </figure>
      <ul class="legend" aria-label="Lines">
        {lines.map((line, at) => (
          <Legend key={seriesKey(line)} line={line} index={at} onRemove={onRemove} />
        ))}
      </ul>
      {marks.length > 0 && <Marks marks={marks} isPartial={data.hasOlderEvents} />}
    </div>
  );
}

/** A chart for a card or a tile. Its scale always reaches the limits. Dragging over it opens that span under Charts. */
export function SmallGraph({ names, range }: Pick<GraphProps, "names"> & { readonly range: TimeRange }) {
  const data = useGraphData(names, range);
  const { lines } = data;
  const span = spanOf(range, nowMs());
  const columns = useMemo(
    () => lines.map((line) => columnsOf(line.parts, (span.toMs - span.fromMs) / BUCKETS, isAngle(line))),
    [lines],
  );
  const marks = marksOf(data, span);
  const limits = useLimits(lines);
  const units = unitsOf(lines);
  const byHand = marks.flatMap(({ reading }) =>
    reading ? { unit: units[reading.line] ?? "", value: reading.value } : [],
  );
  const own = [...useMemo(() => extentsOf(columns, units), [columns]), ...limits, ...byHand];
  const fitted = useSharedScale(names.map(seriesKey).join(), data.isLoading ? undefined : own);
  const onZoom = (zoomed: Span): void =>
    location.assign(withQuery("#/charts", { s: names.map(seriesKey), ...fixed(zoomed) }));
  return (
    <>
      <Failure text={data.failure} />
      {data.failure === "" && columns.every(([times]) => times.length === 0) && (
        <small class="no-lines">{emptyText(data.isLoading)}</small>
      )}
      <Canvas lines={lines} picture={{ span, lines: columns, marks, limits, fitted }} onZoom={onZoom} />
    </>
  );
}

const labelOf = ({ device, metric }: SeriesName): string =>
  nameOfValue(store.model.devices.get(device), metric);
const unitOf = (line: Line): string => metricOf(line)?.unit ?? line.unit ?? "";
const unitsOf = (lines: readonly Line[]): string[] => lines.map((line) => unitText(unitOf(line)));

function metricOf({ device, metric }: SeriesName) {
  return store.model.devices.get(device)?.metrics.find(({ name }) => name === metric);
}

/** Newest first. An alert that names no device is about the site, and may explain any line. */
function marksOf({ lines, events, notes = [] }: GraphData, span: Span): Mark[] {
  const alerts = store.model.alerts
    .filter(
      ({ id }) =>
        !store.fleet?.isAllSites || lines.some(({ device }) => device.split("/")[0] === id.split("/")[0]),
    )
    .filter(
      ({ devices = [] }) => devices.length === 0 || lines.some(({ device }) => devices.includes(device)),
    )
    .map((alert) => ({
      fromMs: alert.sinceMs ?? alert.raisedMs,
      toMs: alert.clearedMs ?? nowMs(),
      mood: moodOf(alert.severity),
      text: `Alert: ${titleOf(alert)}`,
    }));
  const moments = events.map((entry) => ({
    fromMs: entry.timeMs,
    toMs: entry.timeMs,
    mood: moodOf(entry.level),
    text: `${nameOfDevice(entry.device)}: ${entryText(entry)}`,
  }));
  const noted = notes.map((note): Mark => {
    const {
      fromMs,
      isPeriod,
      metric,
      value,
      unit = "",
      toMs = isPeriod ? Math.max(fromMs, nowMs()) : fromMs,
    } = note;
    const line = lines.findIndex((one) => one.metric === metric && unitText(unitOf(one)) === unitText(unit));
    const text = `${nameOfDevice(note.device)}: ${noteText(note)}`;
    return {
      fromMs,
      toMs,
      mood: "good",
      text,
      ...(value !== undefined && line >= 0 && { reading: { line, value } }),
    };
  });
  return [...alerts, ...moments, ...noted]
    .filter(({ fromMs, toMs }) => fromMs <= span.toMs && toMs >= span.fromMs)
    .sort((a, b) => b.fromMs - a.fromMs);
}

interface CanvasProps {
  readonly lines: readonly Line[];
  readonly picture: Picture;
}

function Canvas({ lines, picture, onZoom = showSpan }: CanvasProps & Partial<Pick<ChartOptions, "onZoom">>) {
  const box = useRef<HTMLDivElement>(null);
  const chart = useRef<Chart | undefined>(undefined);
  const [code, setCode] = useState<
    { openChart(box: HTMLElement, options: ChartOptions): Chart } | "failed"
  >();
  const [pointedMs, setPointedMs] = useState<number>();
  const units = unitsOf(lines);
  useEffect(() => void import("./chart.ts").then(setCode, () => setCode("failed")), []);
  useEffect(() => {
    if (box.current === null || typeof code !== "object" || units.length === 0) return;
    chart.current = code.openChart(box.current, { units, onZoom, onPoint: setPointedMs });
    return () => {
      chart.current?.destroy();
      chart.current = undefined;
    };
  }, [code, JSON.stringify(units)]);
  useEffect(() => chart.current?.set(picture), [code, picture]);
  if (code === "failed") return <Failure text="The chart's script did not load: reload the page." />;
  return (
    <div class="canvas" aria-hidden="true">
      <div ref={box} class="plot" />
      {pointedMs !== undefined && <Tooltip lines={lines} picture={picture} timeMs={pointedMs} />}
    </div>
  );
}

function Tooltip({ lines, picture, timeMs }: CanvasProps & { readonly timeMs: number }) {
  const { fromMs, toMs } = picture.span;
  const nearMs = NEAR * (toMs - fromMs);
  const marks = picture.marks.filter(
    (mark) => mark.fromMs - nearMs <= timeMs && timeMs <= mark.toMs + nearMs,
  );
  return (
    <div class={timeMs > (fromMs + toMs) / 2 ? "tooltip left" : "tooltip right"}>
      <time>{dateTimeText(timeMs)}</time>
      {lines.map((line, at) => {
        const { value, ownMs } = pointedIn(picture.lines[at], timeMs, nearMs);
        return (
          <div key={seriesKey(line)}>
            <Swatch index={at} /> <strong>{valueText(value, unitOf(line))}</strong>{" "}
            {nameOfDevice(line.device)} {labelOf(line)}
            {ownMs !== undefined && <small> at {dateTimeText(ownMs)}</small>}
          </div>
        );
      })}
      {marks.slice(0, MARKS_POINTED_MAX).map(({ mood, text }, at) => (
        <div key={at} class={`said ${mood}`}>
          {text}
        </div>
      ))}
    </div>
  );
}

function isAngle(name: SeriesName): boolean {
  return metricOf(name)?.kind === "angle";
}

export function Swatch({ index }: { readonly index: number }) {
  return <span class="swatch" style={{ background: `var(--series-${index})` }} />;
}

function Legend({
  line,
  index,
  onRemove,
}: Pick<GraphProps, "onRemove"> & { readonly line: Line; readonly index: number }) {
  const { device, parts } = line;
  const figures = useMemo(() => {
    const points = parts.flatMap((part) => part.points);
    const { min, value, max } = merged(points, isAngle(line));
    return points.length === 0 ? [] : Object.entries({ min, mean: value, max, last: points.at(-1)?.value });
  }, [parts, parts.at(-1)?.points.length]);
  return (
    <li>
      <span class="grow">
        <Swatch index={index} /> <DeviceLink id={device} /> {labelOf(line)} <LimitWords name={line} />
      </span>
      <span class="figures">
        {figures.map(([name, value]) => (
          <span key={name}>
            <small>{name}</small> {valueText(value, unitOf(line))}
          </span>
        ))}
      </span>
      {onRemove !== undefined && (
        <button
          type="button"
          aria-label={`Remove ${labelOf(line)} of ${nameOfDevice(device)}`}
          onClick={() => onRemove(line)}
        >
          ×
        </button>
      )}
    </li>
  );
}

function Marks({ marks, isPartial }: { readonly marks: readonly Mark[]; readonly isPartial: boolean }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details class="marks" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        {counted(marks.length, "note, alert or event", "notes, alerts and events")} on the chart
        {isPartial && "; zoom in for older ones"}
      </summary>
      <ol class="past">
        {isOpen &&
          marks.map(({ fromMs, mood, text }, at) => (
            <li key={at}>
              <time>{dateTimeText(fromMs)}</time> <span class={`said ${mood}`}>{text}</span>
            </li>
          ))}
      </ol>
    </details>
  );
}

/** Every point that was read, not only those that are drawn. */
/** Names the devices and the metrics, or counts them if they are many. */
function fileNameOf(lines: readonly Line[]): string {
  const part = (key: "device" | "metric"): string => {
    const all = [...new Set(lines.map((line) => line[key].replace(/[^\p{L}\d_]+/gu, "-")))];
    return all.length > 2 ? `${all.length}-${key}s` : all.join("-");
  };
  return `${part("device")}-${part("metric")}`;
}

function csvOf(lines: readonly Line[]): unknown[][] {
  const rows = lines.flatMap((line) =>
    line.parts.flatMap(({ resolution, points }) =>
      points.map(({ timeMs, value, min = value, max = value, count = 1 }) => [
        ...[new Date(timeMs), line.device, line.metric, value, unitOf(line)],
        ...[resolution, min, max, count],
      ]),
    ),
  );
  return ["time,device,metric,value,unit,resolution,min,max,count".split(","), ...rows];
}

function emptyText(isLoading: boolean): string {
  if (!isLoading) return "No reading in this range.";
  return store.connection === "lost" ? "No connection, so no readings." : "Waiting for the readings …";
}
