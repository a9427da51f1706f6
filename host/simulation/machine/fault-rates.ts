/** How often faults come, where a world is told so. */
import { TardigradeError } from "../../../protocols/error.ts";

/** Mean milliseconds between two faults of a kind in the whole world; `all` is for the kinds not named. */
export type FaultRates<Kind extends string = string> = { readonly [Key in Kind | "all"]?: number };

const EVERY_MS_MIN = 10;

/** Throws ARGUMENT. */
export function checkRates(rates: FaultRates, armed: readonly string[]): void {
  for (const [kind, everyMs = Number.NaN] of Object.entries(rates)) {
    if (kind !== "all" && !armed.includes(kind))
      throw new TardigradeError(
        "ARGUMENT",
        `A rate is given for "${kind}", which is not an enabled fault of this simulation. Enabled faults: ${armed.join(", ") || "it has none"}.`,
      );
    if (!(everyMs >= EVERY_MS_MIN))
      throw new TardigradeError(
        "ARGUMENT",
        `Faults must be at least ${EVERY_MS_MIN} ms apart, not ${everyMs}.`,
      );
  }
}
