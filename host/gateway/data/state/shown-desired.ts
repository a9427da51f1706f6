/** A device's desired values as users see them, which includes what the arbiter has made of them. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { decisionIn, isDesiredReplaced, presentValue, winnerOf } from "../../../model/arbiter/arbiter.ts";
import { SLOTS } from "../../../model/arbiter/decisions.ts";
import type { DeviceRow } from "./device-row.ts";

export interface ShownDesired {
  readonly desired: Readonly<Record<string, Value>>;
  /** Who keeps each desired value from applying. It is absent if nobody does. */
  readonly overruled?: Readonly<Record<string, string>>;
}

export function shownDesired(
  row: Pick<DeviceRow, "desired" | "outputs" | "model" | "reported">,
): ShownDesired {
  const { entries, variables = [] } = row.reported;
  if (row.outputs === undefined && variables.length === 0) return { desired: row.desired.entries };
  const desired = new Map(Object.entries(row.desired.entries));
  const overruled: [string, string][] = [];
  for (const [state, output] of Object.entries(row.outputs ?? {})) {
    const written = decisionIn(output, SLOTS.desired);
    // The arbiter has not seen this value yet, which version 0.4.0 has stored or which has won a conflict.
    if (desired.has(state) && desired.get(state) !== (written?.given ?? written?.value)) continue;
    // The value was converted to the app's unit. Head office would write its own again if it did not find it.
    const isConverted = written?.given !== undefined && row.model === undefined && written.source !== "fleet";
    if (isConverted && desired.has(state) && typeof written.value !== "boolean")
      desired.set(state, written.value as Value);
    const winner = winnerOf(output);
    const value = presentValue(winner);
    if (isDesiredReplaced(output)) desired.delete(state);
    if (winner === undefined || value === undefined || winner === written || winner.source === "device")
      continue;
    if (desired.has(state)) {
      if (value !== written?.value) overruled.push([state, winner.by]);
    } else if (row.model === undefined) desired.set(state, value);
  }
  // A variable always has the value that was last asked for.
  for (const { name } of variables) desired.set(name, entries[name] as Value);
  return {
    desired: Object.fromEntries(desired),
    ...(overruled.length > 0 && { overruled: Object.fromEntries(overruled) }),
  };
}
