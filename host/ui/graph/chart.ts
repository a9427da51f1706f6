/** Lines over time by uPlot, an axis a unit, with alerts and events; loaded when a chart is looked at. */
import uPlot from "uplot";
import { dateTimeText } from "../format.ts";
import type { Columns } from "../series.ts";
import type { Words } from "../site-words.ts";
import type { Span } from "../time-range.ts";

/** An alert lasts, an event begins and ends at once. */
export interface Mark extends Span, Words {
  /** A reading by hand is drawn as a ring, on the scale of the line with this index. */
  readonly reading?: { readonly line: number; readonly value: number };
}

export interface Picture {
  readonly span: Span;
  readonly lines: readonly Columns[];
  readonly marks: readonly Mark[];
  /** The limits of alert rules. Each is drawn as a dashed line, if its scale reaches it. */
  readonly limits?: readonly Level[];
  /** The scales reach these values too. */
  readonly fitted?: readonly Level[];
}

/** A value on the scale of a unit. */
export interface Level {
  readonly unit: string;
  readonly value: number;
}

export interface Chart {
  set(picture: Picture): void;
  destroy(): void;
}

export interface ChartOptions {
  /** One for each line. */
  readonly units: readonly string[];
  readonly onZoom: (span: Span) => void;
  /** Undefined when the pointer has left. */
  readonly onPoint: (timeMs: number | undefined) => void;
}

const DAY_MS = 86_400_000;
/** Each axis needs so much of the chart's width; further units have only the legend. */
const AXIS_ROOM_PX = 140;
const DRAG_PX_MIN = 8;
/** This is uPlot's JoinNullMode.Expand. Without it, a gap ends at the next time that any other line has. */
const WHOLE_GAPS = 2;
const MARK_COLORS = { bad: "--bad", warned: "--warn", good: "--good", plain: "--quiet" } as const;

export function openChart(box: HTMLElement, { units, onZoom, onPoint }: ChartOptions): Chart {
  let picture: Picture = { span: { fromMs: 0, toMs: 1 }, lines: [], marks: [] };
  const size = () => ({ width: box.clientWidth, height: box.clientHeight });
  const zoom = (self: uPlot): void => {
    const { left, width } = self.select;
    self.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
    if (width >= DRAG_PX_MIN)
      onZoom({ fromMs: self.posToVal(left, "x"), toMs: self.posToVal(left + width, "x") });
  };
  const point = (self: uPlot): void => {
    const { left = -1 } = self.cursor;
    onPoint(left < 0 ? undefined : self.posToVal(left, "x"));
  };
  const rangeOf =
    (unit: string): uPlot.Range.Function =>
    (_self, min, max) =>
      valueRange(
        [
          min,
          max,
          ...(picture.fitted ?? []).map((level) => (level.unit === unit ? level.value : null)),
          ...picture.marks.map(({ reading }) =>
            reading && units[reading.line] === unit ? reading.value : null,
          ),
        ].filter((one) => one !== null),
      );
  const options: uPlot.Options = {
    ...size(),
    ms: 1,
    cursor: { y: false, points: { show: false }, drag: { setScale: false } },
    legend: { show: false },
    scales: {
      x: { range: () => [picture.span.fromMs, picture.span.toMs] },
      ...Object.fromEntries(units.map((unit) => [`y ${unit}`, { range: rangeOf(unit) }])),
    },
    axes: axesOf(box, units),
    series: [{}, ...units.flatMap((unit, at) => seriesOf(unit, () => colorOf(box, `--series-${at}`)))],
    bands: units.map((_, at) => ({
      series: [3 * at + 3, 3 * at + 2],
      fill: () => colorOf(box, `--series-${at}`, 0.16),
    })),
    hooks: {
      setSelect: [zoom],
      setCursor: [point],
      drawAxes: [(self) => drawMarks(self, box, picture.marks)],
      draw: [
        (self) => drawLimits(self, box, picture.limits ?? []),
        (self) => drawReadings(self, box, picture.marks, units),
      ],
    },
  };
  const plot = new uPlot(options, undefined, box);
  const observer = new ResizeObserver(() => plot.setSize(size()));
  observer.observe(box);
  const theme = matchMedia("(prefers-color-scheme: dark)");
  theme.onchange = () => plot.redraw(false);
  return {
    set: (next) => {
      picture = next;
      plot.batch(() => {
        plot.setData(
          uPlot.join(
            [...next.lines],
            next.lines.map((line) => line.map(() => WHOLE_GAPS)),
          ),
        );
        plot.setScale("x", { min: next.span.fromMs, max: next.span.toMs });
      });
    },
    destroy: () => {
      theme.onchange = null;
      observer.disconnect();
      plot.destroy();
    },
  };
}

/** A canvas knows neither variables nor themes: an element resolves them. */
function colorOf(box: HTMLElement, variable: string, alpha = 1): string {
  box.style.outlineColor = `var(${variable})`;
  return getComputedStyle(box).outlineColor.replace(")", `, ${alpha})`);
}

/** The mean, and the two edges of the band around it. */
function seriesOf(unit: string, stroke: () => string): uPlot.Series[] {
  const edge = () => ({ scale: `y ${unit}`, width: 0, points: { show: false } });
  const points = { show: false, size: 5, fill: stroke, filter: lonePoints };
  return [{ ...edge(), stroke, width: 1.75, points }, edge(), edge()];
}

/** A reading between two gaps has no line, so it gets a dot. */
function lonePoints(plot: uPlot, series: number): number[] {
  const own = [...(plot.data[series] ?? [])].flatMap((value, at) =>
    value === undefined ? [] : { at, isGap: value === null },
  );
  const isGap = (index: number): boolean => own[index]?.isGap ?? true;
  return own.filter((_, index) => !isGap(index) && isGap(index - 1) && isGap(index + 1)).map(({ at }) => at);
}

function axesOf(box: HTMLElement, units: readonly string[]): uPlot.Axis[] {
  const font = `12px ${getComputedStyle(box).fontFamily}`;
  const ruler = document.createElement("canvas").getContext("2d") as CanvasRenderingContext2D;
  ruler.font = font;
  const widthOf = (text: string): number => Math.ceil(ruler.measureText(text).width);
  const axis = (hasGrid: boolean): uPlot.Axis => ({
    font,
    stroke: () => colorOf(box, "--quiet"),
    grid: { show: hasGrid, stroke: () => colorOf(box, "--line"), width: 1 },
    ticks: { show: false },
  });
  const shown = [...new Set(units)].slice(0, Math.max(1, box.clientWidth / AXIS_ROOM_PX));
  return [
    {
      ...axis(false),
      size: 30,
      space: 72,
      values: (_, ticks, _axis, _space, stepMs) => ticks.map((ms) => tickText(ms, stepMs)),
    },
    ...shown.map(
      (unit, at): uPlot.Axis => ({
        ...axis(at === 0),
        scale: `y ${unit}`,
        side: at % 2 === 0 ? 3 : 1,
        space: box.clientHeight < 200 ? 22 : 44,
        size: (_, texts) => 8 + Math.max(16, ...(texts ?? []).map(widthOf)),
        values: (_, values) => valueTicks(values, unit),
      }),
    ),
  ];
}

/** All ticks of an axis have the same number of decimals. */
function valueTicks(values: readonly number[], unit: string): string[] {
  const decimals = Math.max(
    0,
    ...values.map((value) => String(Number(value.toFixed(6))).split(".")[1]?.length ?? 0),
  );
  const digits = { minimumFractionDigits: Math.min(decimals, 6), maximumFractionDigits: 6 };
  return values.map((value) => `${value.toLocaleString(undefined, digits)} ${unit}`.trim());
}

/** As finely as the axis needs; midnight says the day. */
function tickText(ms: number, stepMs: number): string {
  const [date, time] = [new Date(ms), dateTimeText(ms).slice(11)];
  if (stepMs >= 28 * DAY_MS) return date.toLocaleDateString(undefined, { month: "short", year: "numeric" });
  if (stepMs >= DAY_MS || time === "00:00:00")
    return date.toLocaleDateString(undefined, { day: "numeric", month: "short" });
  if (stepMs < 1000) return `${time}.${Math.floor(date.getMilliseconds() / 100)}`;
  return stepMs < 60_000 ? time : time.slice(0, 5);
}

function drawMarks(plot: uPlot, box: HTMLElement, marks: readonly Mark[]): void {
  const { ctx, bbox } = plot;
  const px = uPlot.pxRatio;
  const xOf = (ms: number): number =>
    Math.min(bbox.left + bbox.width, Math.max(bbox.left, plot.valToPos(ms, "x", true)));
  ctx.save();
  for (const [mood, alike] of Map.groupBy(marks, (mark) => mark.mood)) {
    const [heads, shades] = [new Path2D(), new Path2D()];
    for (const { fromMs, toMs } of alike) {
      const x = xOf(fromMs);
      const width = Math.max(2 * px, xOf(toMs) - x);
      // A batch may last for the whole chart, so only its beginning is shaded.
      shades.rect(x, bbox.top, mood === "good" ? 2 * px : width, bbox.height);
      if (toMs > fromMs) heads.rect(x, bbox.top - 3 * px, width, 3 * px);
      else heads.addPath(new Path2D(`M${x + px} ${bbox.top}l${-5 * px} ${-8 * px}h${10 * px}z`));
    }
    ctx.fillStyle = colorOf(box, MARK_COLORS[mood], 0.13);
    ctx.fill(shades);
    ctx.fillStyle = colorOf(box, MARK_COLORS[mood]);
    ctx.fill(heads);
  }
  ctx.restore();
}

function drawLimits(plot: uPlot, box: HTMLElement, limits: readonly Level[]): void {
  const { ctx, bbox } = plot;
  for (const { unit, value } of limits) {
    const y = plot.scales[`y ${unit}`] ? Math.round(plot.valToPos(value, `y ${unit}`, true)) : Number.NaN;
    if (!(y >= bbox.top && y <= bbox.top + bbox.height)) continue;
    ctx.save();
    ctx.strokeStyle = colorOf(box, "--bad");
    ctx.lineWidth = 1.5 * uPlot.pxRatio;
    ctx.setLineDash([6 * uPlot.pxRatio, 4 * uPlot.pxRatio]);
    ctx.stroke(new Path2D(`M${bbox.left} ${y}h${bbox.width}`));
    ctx.restore();
  }
}

function drawReadings(plot: uPlot, box: HTMLElement, marks: readonly Mark[], units: readonly string[]): void {
  const { ctx } = plot;
  ctx.save();
  ctx.lineWidth = 2 * uPlot.pxRatio;
  for (const { fromMs, reading } of marks) {
    if (reading === undefined || units[reading.line] === undefined) continue;
    const y = plot.valToPos(reading.value, `y ${units[reading.line]}`, true);
    ctx.strokeStyle = colorOf(box, `--series-${reading.line}`);
    ctx.beginPath();
    ctx.arc(plot.valToPos(fromMs, "x", true), y, 5 * uPlot.pxRatio, 0, 2 * Math.PI);
    ctx.stroke();
  }
  ctx.restore();
}

/** By itself, uPlot gives a series that is always 0 an axis up to 100, on whose edge the line is hidden. */
function valueRange(values: readonly number[]): uPlot.Range.MinMax {
  if (values.length === 0) return [null, null];
  const min = Math.min(...values);
  const max = Math.max(...values);
  return min === 0 && max === 0 ? [-1, 1] : uPlot.rangeNum(min, max, 0.1, true);
}
