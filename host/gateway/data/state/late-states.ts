/**
 * Stores the changes of states that a board's reports have missed (firmware/system/state-changes.ts). They go into
 * the history at their own time, and never into the device's row. So they are no present values, and switch nothing.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Loss } from "../../../model/gaps.ts";
import type { DeviceReadings } from "../../../store/history/recent.ts";
import type { DeviceRow } from "./device-row.ts";
import { noteLateData } from "./late-data.ts";
import { keepWords } from "./state-codes.ts";
import { recordLoss } from "./state-losses.ts";
import { pointsOfChange } from "./state-texts.ts";

export interface LateState {
  readonly state: string;
  readonly value: Value;
  readonly timeMs: number;
  /** The board has skipped changes before this one. */
  readonly skipped?: Extract<Loss, { kind: "skipped" }> | undefined;
}

/** Adds the change to `points`. Returns false if the device has too many states for it to get a history. */
export function recordLateState(
  row: DeviceRow,
  { state, value, timeMs, skipped }: LateState,
  storedMs: number,
  points: DeviceReadings[],
): boolean {
  row.stateWords ??= {};
  if (!keepWords(row.stateWords, state, [value])) return false;
  points.push({ device: row.id, readings: pointsOfChange(state, value, timeMs) });
  if (skipped) recordLoss(row, skipped, points, state);
  noteLateData(row, timeMs, storedMs);
  return true;
}
