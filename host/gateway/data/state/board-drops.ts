/** Turns what a board has dropped into a discard, which raises READINGS_DISCARDED, and into a gap. */
import type { Drop } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import { isSetTime } from "../../../model/wall-clock.ts";
import { unlessDamaged } from "../../../store/history/damage.ts";
import type { DeviceReadings } from "../../../store/history/recent.ts";
import type { Discard } from "../discard.ts";
import type { DeviceRow } from "./device-row.ts";
import type { LateState } from "./late-states.ts";
import type { StateHistorySource } from "./state-history.ts";
import { pointsOfLoss, recordLoss } from "./state-losses.ts";

const FULL_BACKLOG =
  "Its backlog in flash was full. For a longer outage, record fewer readings or round their values.";
const FULL_OUTBOX =
  "Its outbox in RAM was full, because the link was down or too slow. Only a board with flash for a backlog outlasts a long outage.";
const FULL_QUEUE =
  "Its C program has sent faster than Tardigrade's task could take it. Poll more often, give that task more time, or raise TARDI_QUEUE_BYTES.";
const RECORDING =
  "A board keeps one recording until a gateway has it, gives readings its flash first, and records a crash loop once an hour.";
const SKIPPED =
  "A state changed too often for the backlog while the link was down. Record such a value as a metric, or change it less often.";
const DAMAGED = "Up to 32 messages in its flash were unreadable. The flash may be faulty.";
/** A board stops counting the changes that it skips at this number. */
const SKIPPED_MAX = 255;
/** A point this near to the start of skipped changes is the last one that the board has kept before them. */
const SKIPPED_EDGE_MS = 10;

interface Arrival {
  readonly wallMs: number;
  readonly isBacklog: boolean;
}

/** The row must not have the messages that follow the drop yet. */
export function discardOfDrop(row: DeviceRow, drop: Drop, { wallMs, isBacklog }: Arrival): Discard {
  const sender = { device: row.id };
  const { readings, from, seq, firstUs, lastUs = 0, crashBoot, crashUs = 0, refusedCalls } = drop;
  const momentOf = (boot: number, uptimeUs: number) => {
    const originMs = row.boots.find((one) => one.boot === boot)?.originMs;
    const atMs = originMs === undefined ? undefined : originMs + uptimeUs / 1000;
    return { fromMs: atMs, toMs: atMs ?? wallMs };
  };
  if (crashBoot !== undefined)
    return { sender, count: 1, unit: "recording", reason: RECORDING, period: momentOf(crashBoot, crashUs) };
  const amount =
    readings > 0
      ? ({ count: readings, unit: "reading" } as const)
      : ({ count: refusedCalls ?? seq - from + 1, unit: "message" } as const);
  if (refusedCalls !== undefined)
    return { sender, ...amount, reason: FULL_QUEUE, period: momentOf(drop.boot, drop.uptimeUs) };
  // Firmware up to 0.7.0 states no period. Its drop from flash has more readings than one message can have.
  if (firstUs !== undefined || (from === seq && readings > LIMITS.READINGS_MAX)) {
    const isDated = firstUs !== undefined && isSetTime(firstUs / 1000);
    const toMs = isDated && lastUs >= firstUs ? Math.min(lastUs / 1000, wallMs) : wallMs;
    const period = { fromMs: isDated ? Math.min(firstUs / 1000, toMs) : undefined, toMs };
    return { sender, ...amount, reason: FULL_BACKLOG, period };
  }
  // An outbox drops its oldest messages, and sends in order. So the dropped ones follow the newest stored reading.
  const timesMs = isBacklog ? [] : Object.values(row.values).map(({ timeMs }) => timeMs);
  const fromMs = timesMs.length > 0 ? Math.min(Math.max(...timesMs), wallMs) : undefined;
  return { sender, ...amount, reason: FULL_OUTBOX, period: { fromMs, toMs: wallMs } };
}

/** Takes the board's error BACKLOG_DAMAGED. */
export function discardOfDamage(device: string, timeMs: number): Discard {
  return { sender: { device }, count: 1, unit: "damaged record", reason: DAMAGED, period: { toMs: timeMs } };
}

/** Returns undefined unless the board has skipped changes that its reports have missed too. */
export function discardOfSkipped(
  source: StateHistorySource,
  device: string,
  { state, skipped }: LateState,
): Discard | undefined {
  if (skipped === undefined) return undefined;
  const { fromMs, toMs, changes } = skipped;
  const stored = (unlessDamaged(() => pointsOfLoss(source, device, state, skipped)) ?? [])
    .filter(({ timeMs }) => timeMs > fromMs + SKIPPED_EDGE_MS && timeMs <= toMs)
    .filter(({ value }, at, all) => value !== all[at - 1]?.value);
  const count = Math.max(changes - stored.length, changes === SKIPPED_MAX ? 1 : 0);
  if (count === 0) return undefined;
  return { sender: { device }, count, unit: "change", state, reason: SKIPPED, period: { fromMs, toMs } };
}

/** Adds to `points` that the dropped messages may have had changes of states. */
export function recordDrop(
  row: DeviceRow,
  { unit, period }: Discard,
  arrivedMs: number,
  points: DeviceReadings[],
): void {
  if (period === undefined || unit === "recording") return;
  const { fromMs, toMs } = period;
  const absence = row.absences?.at(-1);
  // A period that the board has not stated ends with its arrival.
  if (fromMs !== undefined && toMs < arrivedMs) recordLoss(row, { kind: "dropped", fromMs, toMs }, points);
  // A board whose link is too slow drops all the time, and its reports have its states.
  else if (absence !== undefined && (fromMs ?? 0) < (absence.toMs ?? toMs))
    recordLoss(row, { kind: "undated", fromMs: fromMs ?? absence.fromMs, toMs }, points);
}
