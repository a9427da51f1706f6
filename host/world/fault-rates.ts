/** How often faults come, where a world is told so. */
import { TardigradeError } from "../../protocols/error.ts";

/** Mean milliseconds between two faults of a kind in the whole world; `all` is for the kinds not named. */
export type FaultRates<Kind extends string = string> = { readonly [Key in Kind | "all"]?: number };

const EVERY_MS_MIN = 10;

/** Throws ARGUMENT. */
export function checkRates(rates: FaultRates, armed: readonly string[]): void {
  for (const [kind, everyMs = Number.NaN] of Object.entries(rates)) {
    if (kind !== "all" && !armed.includes(kind))
      throw new TardigradeError(
        "ARGUMENT",
        `"${kind}" has a rate, and is no fault of this world: ${armed.join(", ") || "it has none"}.`,
      );
    if (!(everyMs >= EVERY_MS_MIN))
      throw new TardigradeError("ARGUMENT", `Faults are ${EVERY_MS_MIN} ms apart or more, not ${everyMs}.`);
  }
}
