/** Applies a record of variables to its device's row and history. The features see it as a report. */

import type { Stamps, VariableEdit } from "../../../model/variable-values.ts";
import { seriesOfState } from "../../../store/history/streams.ts";
import type { Effects, Positioned } from "./apply-message.ts";
import { type DeviceRow, stampText } from "./device-row.ts";
import { ABSENT_CODE, keepWords } from "./state-codes.ts";
import { pointsOfChange } from "./state-texts.ts";
import { takeVariables } from "./variables.ts";

export function applyVariables(
  row: DeviceRow,
  { declared, values = {}, step }: VariableEdit,
  { offset, stamp, source, wallMs }: Positioned,
  effects: Effects,
): void {
  const steps = step === undefined ? [] : [step];
  const edit = { declared: stamped(declared ?? {}, stamp), values: stamped(values, stamp), steps };
  const former = row.reported.entries;
  takeVariables(row, edit, source === undefined);
  const { entries } = row.reported;
  const timeMs = Math.floor(wallMs);
  row.stateWords ??= {};
  for (const name of Object.keys(declared ?? values)) {
    // A record that was copied late still has its place in the history.
    const value = values[name] ?? entries[name];
    if (!keepWords(row.stateWords, name, value === undefined ? [] : [value])) continue;
    effects.readings.push({
      device: row.id,
      readings:
        value === undefined
          ? [{ metric: seriesOfState(name), timeMs, value: ABSENT_CODE }]
          : pointsOfChange(name, value, timeMs),
    });
  }
  if (declared !== undefined) effects.applied.push({ type: "edited", offset, row });
  effects.applied.push({ type: "reported", offset, row, entries, former, reportedMs: timeMs });
}

function stamped<Content>(all: Readonly<Record<string, Content | null>>, stamp: bigint): Stamps<Content> {
  return Object.fromEntries(
    Object.entries(all).map(([name, content]) => [name, { stamp: stampText(stamp), content }]),
  );
}
