/** Why a run that violated nothing may have tested next to nothing. */

/** With less of its work done, a world was mostly down. */
const SHARE_MIN = 0.25;
const RARER = "Make faults rarer, for example with --fault-every 10m.";
const count = (value: number): string => value.toLocaleString("en-US");

export function faultDoubts(run: { readonly isArmed: boolean; readonly faults: number }): readonly string[] {
  return run.isArmed && run.faults === 0
    ? ["No fault happened. Lengthen --for, or shorten --fault-every."]
    : [];
}

export function readingDoubts({
  stored,
  undisturbed,
}: Record<"stored" | "undisturbed", number>): readonly string[] {
  if (stored + undisturbed === 0)
    return [
      "The app recorded no reading in this time. Lengthen --for, or list its sensors in a wiring.yaml.",
    ];
  if (stored >= undisturbed * SHARE_MIN) return [];
  return [`${count(stored)} readings were stored, of about ${count(undisturbed)} without faults. ${RARER}`];
}

export function operationDoubts({ ok, all }: Record<"ok" | "all", number>): readonly string[] {
  if (all === 0) return ["No client finished an operation. Raise --clients or --for."];
  return ok >= all * SHARE_MIN ? [] : [`${count(ok)} of ${count(all)} operations succeeded. ${RARER}`];
}
