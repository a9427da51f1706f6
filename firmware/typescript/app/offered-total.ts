/** Lets the gateway read a stored number, and give it that of a board which this one replaces (sdk/total-exchange.ts). */
import type * as sdk from "tardigrade/firmware";
import { noteTotalUse, offerTotal } from "../library/primitives";
import type { Scale } from "./scale.ts";
import type { Stored } from "./totals.ts";

const WAS_ADDED_TO = 1;
const WAS_SET = 2;

/** The gateway adds an old board's number only if the app counts with it, so this notes how the app uses it. */
export class OfferedTotal implements Stored {
  private readonly handle: number;

  constructor(
    private readonly total: Stored,
    number: sdk.Stored,
    name: string,
    initial: number,
    unit = "",
    scale: Scale | undefined = undefined,
  ) {
    const slope = 1 / (scale?.amountToFlash(1) ?? 1);
    this.handle = scale?.isForeign ? 0 : offerTotal(number, name, unit, initial, slope, scale?.toApp(0) ?? 0);
  }
  get value(): number {
    return this.total.value;
  }
  get saved(): number {
    return this.total.saved;
  }
  set(value: number): boolean {
    noteTotalUse(this.handle, WAS_SET);
    return this.total.set(value);
  }
  add(amount: number): void {
    noteTotalUse(this.handle, WAS_ADDED_TO);
    this.total.add(amount);
  }
}
