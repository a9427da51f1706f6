/** Time ranges as the address has them: `from=24h` is the last day, `from=MS&to=MS` a fixed one. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface TimeRange {
  readonly from: string;
  /** Empty: up to now, and it moves on. */
  readonly to: string;
}

export const RECENT = ["15m", "1h", "24h", "7d", "30d", "1y", "2y"];

const UNIT_MS = { m: 60_000, h: 3_600_000, d: 86_400_000, y: 365 * 86_400_000 } as const;
const SPAN_MS_MIN = 1000;
const TIME = /^[0-9]{1,14}$/;

/** NaN for what is none. */
export function durationMsOf(text: string): number {
  const [, count, unit] = /^([1-9][0-9]{0,3})([mhdy])$/.exec(text) ?? [];
  return Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
}

export function durationText(text: string): string {
  return `${text.slice(0, -1)} ${text.endsWith("m") ? "min" : text.slice(-1)}`;
}

/** An address that says nothing, or nonsense, gives the last `otherwise`. */
export function rangeOf(params: URLSearchParams, otherwise: string): TimeRange {
  const [from, to] = [params.get("from") ?? "", params.get("to") ?? ""];
  if (TIME.test(from)) return { from, to: TIME.test(to) ? to : "" };
  return { from: durationMsOf(from) > 0 ? from : otherwise, to: "" };
}

export function spanOf({ from, to }: TimeRange, nowMs: number): Span {
  const fromMs = TIME.test(from) ? Number(from) : Math.max(0, nowMs - durationMsOf(from));
  return { fromMs, toMs: Math.max(fromMs + SPAN_MS_MIN, to === "" ? nowMs : Number(to)) };
}

/** The shortest recent range that shows what led up to something so old. */
export function recentRangeFor(ageMs: number): string {
  return RECENT.find((one) => durationMsOf(one) > 1.5 * ageMs) ?? "2y";
}

export function fixed({ fromMs, toMs }: Span): TimeRange {
  return { from: String(Math.max(0, Math.round(fromMs))), to: String(Math.max(0, Math.round(toMs))) };
}

/** Moves each end by a share of the span, but not into the future. */
export function moved({ fromMs, toMs }: Span, [start, end]: readonly [number, number], nowMs: number): Span {
  const spanMs = toMs - fromMs;
  const overMs = Math.max(0, toMs + end * spanMs - nowMs);
  return { fromMs: fromMs + start * spanMs - overMs, toMs: toMs + end * spanMs - overMs };
}
