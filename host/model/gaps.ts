/**
 * Decides where the history has a gap. Charts, timelines, reports and exports all ask here.
 *
 *   readings   A pause is a gap if it is much longer than the series' usual interval.
 *   states     A state is sent only when it changes, so its pauses say nothing. It is unknown while its device is
 *              absent, except for the time whose changes the device has delivered afterwards.
 */
import type { Absence } from "./absence.ts";
import type { StateChange } from "./service/devices.ts";

/** One or two lost readings make no gap. */
const USUAL_INTERVALS = 3;
/** A report within this time of an absence's start or end was sent as the device left or returned. */
export const ABSENCE_EDGE_MS = 10_000;

/** The start is included, and the end is not. The end is infinite while the gap lasts. */
export interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Returns the longest pause between two readings that is no gap. */
export function longestPauseMs(usualMs: number): number {
  return USUAL_INTERVALS * usualMs;
}

/**
 * Returns the gaps that an absence leaves in a state, the oldest first. `reportsMs` has the times at which the state
 * was stored, from the absence's start until ABSENCE_EDGE_MS after its end.
 */
export function gapsOfState(absence: Absence, reportsMs: readonly number[]): Gap[] {
  const { fromMs, toMs = Number.POSITIVE_INFINITY, breaksMs = [] } = absence;
  // The former value must not return for the moment between the device's hello and its report.
  const endMs = reportsMs.find((ms) => ms >= toMs - ABSENCE_EDGE_MS) ?? toMs;
  const lateMs = reportsMs.filter((ms) => ms < endMs);
  // A device that has delivered one change from its absence has kept them all, for as long as it has run.
  const hasKeptChanges = lateMs.some((ms) => ms > fromMs + ABSENCE_EDGE_MS);
  return [fromMs, ...lateMs.map((ms) => ms + 1)]
    .map((startMs, at): Gap => ({ fromMs: startMs, toMs: lateMs[at] ?? endMs }))
    .filter((gap) => gap.toMs > gap.fromMs)
    .filter((gap) => !hasKeptChanges || breaksMs.some((ms) => ms >= gap.fromMs && ms <= gap.toMs));
}

/**
 * Returns a state's changes with the value null at the start of each gap, and the value that holds at its end.
 * Both lists have the oldest first, and no change lies within a gap.
 */
export function withGaps(changes: readonly StateChange[], gaps: readonly Gap[]): StateChange[] {
  const all: StateChange[] = [];
  const add = (change: StateChange): void => {
    if (change.value !== all.at(-1)?.value) all.push(change);
  };
  let next = 0;
  for (const { fromMs, toMs } of gaps) {
    while ((changes[next]?.timeMs ?? fromMs) < fromMs) add(changes[next++] as StateChange);
    const held = changes[next - 1];
    if (held === undefined) continue;
    add({ timeMs: fromMs, value: null });
    if (toMs < (changes[next]?.timeMs ?? Number.POSITIVE_INFINITY)) add({ timeMs: toMs, value: held.value });
  }
  for (const change of changes.slice(next)) add(change);
  return all;
}
