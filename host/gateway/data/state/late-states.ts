/**
 * Stores the changes of states that a board's reports have missed (firmware/system/state-changes.ts). They go into
 * the history at their own time, and never into the device's row. So they are no present values, and switch nothing.
 */
import type { Telemetry } from "../../../../protocols/messages.generated.ts";
import { seriesOfState } from "../../../store/history/streams.ts";
import { OTHER_CLOCK } from "../ingest/record-context.ts";
import type { Effects, Positioned } from "./apply-message.ts";
import { type BootClock, timeOf } from "./boot-clocks.ts";
import type { DeviceRow } from "./device-row.ts";
import { noteLateData } from "./late-data.ts";
import { codeOf, keepWords } from "./state-codes.ts";

/** Ingest marks a change from before the board's last hello as `isBacklog`. The reports have all later ones. */
export function applyLateState(
  row: DeviceRow,
  message: Telemetry,
  {
    offset,
    wallMs,
    context,
    clock,
  }: Pick<Positioned, "offset" | "wallMs" | "context"> & { readonly clock: BootClock },
  effects: Effects,
): void {
  const { state, stateValue: value } = message;
  if (state === undefined || value === undefined || !context?.isBacklog) return;
  row.stateWords ??= {};
  if (!keepWords(row.stateWords, state, [value])) return;
  const timeMs = timeOf(clock, message);
  const readings = [{ metric: seriesOfState(state), timeMs, value: codeOf(value) }];
  (context.clock === OTHER_CLOCK ? effects.fixedReadings : effects.readings).push({
    device: row.id,
    readings,
  });
  noteLateData(row, timeMs, wallMs);
  effects.applied.push({ type: "lateState", offset, row, state, value, timeMs });
}
