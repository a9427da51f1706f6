/** Remembers in which spans of a device's history the times are estimates (ingest/device-boots.ts). */

import { isAdapterBoot } from "../ingest/adapter-boots.ts";

/** Beyond this many spans of a device, the oldest loses its mark. */
const SPANS_MAX = 16;
/** An adapter's boot also has true times, so only the late readings of one delivery share a span. */
const DELIVERY_PAUSE_MS = 60_000;

export interface EstimatedSpan {
  /** The last boot in the span. Boots that follow each other share one. */
  boot: number;
  /** The times of the first and of the last reading. */
  fromMs: number;
  toMs: number;
  /** The id of the clock that gave them. */
  readonly clock: number;
  readonly life: number;
}

/** This part of a device's row. */
interface Row {
  estimated?: readonly EstimatedSpan[];
}

export function addEstimated(row: Row, added: EstimatedSpan): void {
  const last = row.estimated?.at(-1);
  const isSame = last?.clock === added.clock && last.life === added.life;
  const isApart = isAdapterBoot(added.boot) && added.fromMs - (last?.toMs ?? 0) > DELIVERY_PAUSE_MS;
  if (isSame && !isApart && (added.boot === last.boot || added.boot === last.boot + 1)) {
    last.boot = added.boot;
    last.fromMs = Math.min(last.fromMs, added.fromMs);
    last.toMs = Math.max(last.toMs, added.toMs);
  } else row.estimated = [...(row.estimated ?? []), added].slice(-SPANS_MAX);
}

/** Moves the spans of these clocks, and returns whether there was one. */
export function moveEstimated(
  { estimated = [] }: Row,
  clocks: readonly { readonly id: number }[],
  stepMs: number,
): boolean {
  const spans = estimated.filter(({ clock }) => clocks.some(({ id }) => id === clock));
  for (const span of spans) {
    span.fromMs += stepMs;
    span.toMs += stepMs;
  }
  return spans.length > 0;
}

/** With `endMs`, it returns whether any time from `timeMs` until before then is an estimate. */
export function isTimeEstimated(
  spans: readonly Pick<EstimatedSpan, "fromMs" | "toMs">[] | undefined,
  timeMs: number,
  endMs = timeMs + 1,
): boolean {
  return spans?.some(({ fromMs, toMs }) => endMs > fromMs && timeMs <= toMs) === true;
}
