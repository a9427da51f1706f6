/**
 * Decides where the history has a gap. Charts, timelines, reports and exports all ask here.
 *
 *   readings   A pause is a gap if it is much longer than the series' usual interval.
 *   states     A state is sent only when it changes, so its pauses say nothing. It is unknown while its device is
 *              absent, except for the time whose changes the device has delivered afterwards. It is also
 *              unknown where the device has said that it lost changes.
 */
import type { Absence } from "./absence.ts";
import type { StateChange } from "./service/devices.ts";

/** One or two lost readings make no gap. */
const USUAL_INTERVALS = 3;
/** A report within this time of an absence's start or end was sent as the device left or returned. */
export const ABSENCE_EDGE_MS = 10_000;
/** A third-party device may report its states only this long after its return, as Tasmota does every five minutes. */
export const FIRST_REPORT_MS = 360_000;

/** The start is included, and the end is not. The end is infinite while the gap lasts. */
export interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * A period in which a board has not kept all changes.
 *
 *   skipped   One state changed too often. The board has kept only the last change, at the period's end.
 *   dropped   The board has dropped all its messages of the period.
 *   undated   The board has dropped messages at some time within the period. That counts only within an
 *             absence, because the reports have the changes of a board that is online.
 */
export type Loss = Gap &
  ({ readonly kind: "skipped"; readonly changes: number } | { readonly kind: "dropped" | "undated" });

/** Returns the longest pause between two readings that is no gap. */
export function longestPauseMs(usualMs: number): number {
  return USUAL_INTERVALS * usualMs;
}

/**
 * Returns the gaps that an absence leaves in a state, the oldest first. `reportsMs` has the times at which the state
 * was stored, from the absence's start until the device's first report after it is due.
 */
export function gapsOfState(absence: Absence, reportsMs: readonly number[], losses: readonly Loss[]): Gap[] {
  const { fromMs, toMs = Number.POSITIVE_INFINITY, breaksMs = [] } = absence;
  // The former value must not return for the moment between the device's hello and its report.
  const endMs = reportsMs.find((ms) => ms >= toMs - ABSENCE_EDGE_MS) ?? toMs;
  const lateMs = reportsMs.filter((ms) => ms < endMs);
  // A device that delivers changes from its absence also says which it has lost, for as long as it has run.
  const isAccounted =
    lateMs.some((ms) => ms > fromMs + ABSENCE_EDGE_MS) &&
    !losses.some((loss) => loss.kind === "undated" && loss.fromMs < toMs && loss.toMs > fromMs);
  return gapsBetween(fromMs, lateMs, endMs).filter(
    (gap) => !isAccounted || breaksMs.some((ms) => ms >= gap.fromMs && ms <= gap.toMs),
  );
}

/**
 * Returns the gaps that periods with lost changes leave in a state. Nobody knows the value that those changes
 * have left, so a gap lasts until the state is stored again. `storedMs` has its times from the first period's
 * start until then. Both lists have the oldest first, and no two periods overlap.
 */
export function gapsOfLosses(periods: readonly Gap[], storedMs: readonly number[]): Gap[] {
  let next = 0;
  return periods.flatMap(({ fromMs, toMs }) => {
    while ((storedMs[next] ?? fromMs) < fromMs) next += 1;
    const first = next;
    while ((storedMs[next] ?? toMs) < toMs) next += 1;
    return gapsBetween(fromMs, storedMs.slice(first, next), storedMs[next] ?? toMs);
  });
}

/** Returns the gaps with the oldest first, and joins those that touch. */
export function joinedGaps(gaps: readonly Gap[]): Gap[] {
  const all: Gap[] = [];
  for (const gap of gaps.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const last = all.at(-1);
    if (last === undefined || gap.fromMs > last.toMs) all.push(gap);
    else all[all.length - 1] = { fromMs: last.fromMs, toMs: Math.max(last.toMs, gap.toMs) };
  }
  return all;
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

/** Returns a period without the milliseconds at which a state is known. */
function gapsBetween(fromMs: number, knownMs: readonly number[], toMs: number): Gap[] {
  return [fromMs, ...knownMs.map((ms) => ms + 1)]
    .map((startMs, at): Gap => ({ fromMs: startMs, toMs: knownMs[at] ?? toMs }))
    .filter((gap) => gap.toMs > gap.fromMs);
}
