/** Lists the interlocks and the output rules of the settings as one kind of entry. */
import type { LentRule } from "../../../model/alerts/records.ts";
import type { AutomationSettings } from "../../../model/service/automations.ts";

/** An entry of the settings, with the rank of its decisions. */
export type Held = LentRule["entry"];

export function heldIn({
  interlocks = [],
  outputs = [],
}: Pick<AutomationSettings, "interlocks" | "outputs">): readonly Held[] {
  return [
    ...interlocks.map((entry): Held => ({ ...entry, rank: "interlock" })),
    ...outputs.map((entry): Held => ({ ...entry, rank: "condition" })),
  ];
}
