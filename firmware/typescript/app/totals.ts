/** Storage. These are the numbers that change too often for a setting. */
import * as sdk from "tardigrade/firmware";
import { readStored } from "../library/primitives";
import { OfferedTotal } from "./offered-total.ts";
import { findAnywhere, foundValue } from "./saved-value.ts";
import { Scale } from "./scale.ts";
import { succeeded } from "./storage.ts";
import {
  announceSaved,
  announceText,
  type FormerOptions,
  isNotTakenOver,
  isOnTrial,
  noteTakenOver,
  refuseSaved,
  UNIT,
} from "./versions.ts";

const WRITES_A_DAY = 288;

/** A number in flash that changes often, such as a meter's total. */
export interface Stored {
  readonly value: number;
  /** The value in flash. A meter that reports this one never runs backwards after a power cut. */
  readonly saved: number;
  /** Writes at once, or after a burst of ten when `writesADay` allows. A failed write gives false. */
  set(value: number): boolean;
  /**
   * Adds to the value, which is written within one day divided by `writesADay`, and before an update. It survives a
   * power-down, and a board that powers down writes it every six hours.
   * NaN and the infinities would erase a total for good, so they change nothing, and are reported as ARGUMENT.
   */
  add(amount: number): void;
}

export interface TotalOptions extends FormerOptions<number, number> {
  /** With a unit in UCUM style, such as "h", a later version can declare another one, and gets the number in that. */
  readonly unit?: string;
  readonly writesADay?: number;
}

/**
 * Declares one of up to 16 stored numbers, which can have 10,000 `writesADay` in all. The default is 288. It
 * needs the capability `storage`.
 * @example const runHours = stored("runHours", 0, { unit: "h" });
 */
export function stored(name: string, initial: number, options?: TotalOptions): Stored;
export function stored(name: string, initial: number, writesADay: number | undefined): Stored;
/** @setup */
export function stored(name: string, initial: number, options: TotalOptions | number = WRITES_A_DAY): Stored {
  if (typeof options === "number") {
    const number = sdk.stored(name, initial, options);
    const total = new StoredNumber(number, undefined);
    return new OfferedTotal(total, number, name, initial);
  }
  announceSaved(name, options);
  const { unit, wasNamed } = options;
  announceText(UNIT, unit);
  const wasUnit = wasNamed === undefined || wasNamed === name ? options.wasUnit : undefined;
  const scale = unit === undefined ? undefined : new Scale(name, unit, initial).open(true, wasUnit);
  const number = sdk.stored(name, scale?.toFlash(initial) ?? initial, options.writesADay ?? WRITES_A_DAY);
  scale?.loaded(number.value);
  const total = new StoredNumber(number, scale);
  if (scale?.isForeign) {
    refuseSaved(name, NaN);
    // The app is about to count on, and must not add to a number that means something else.
    if (!isOnTrial() && total.set(initial)) scale.written();
  } else if (wasNamed !== undefined) takeOver(total, name, initial, wasNamed, options);
  return new OfferedTotal(total, number, name, initial, unit, scale);
}

/** The former name takes one of the 16 numbers, which also keeps its place in flash for a rollback. */
function takeOver(
  total: Stored,
  name: string,
  initial: number,
  wasNamed: string,
  options: TotalOptions,
): void {
  const { unit, migrate } = options;
  let saved: unknown = wasNamed === name ? NaN : readStored(wasNamed);
  if (Number.isNaN(saved) && findAnywhere(wasNamed, true)) saved = foundValue(0, false);
  // A note of 0 means that nothing was taken over.
  if (Number.isNaN(saved) || (typeof saved === "number" && !isNotTakenOver(name, saved || Infinity))) return;
  if (typeof saved !== "number") return refuseSaved(name, 1);
  const scale =
    unit === undefined ? undefined : new Scale(wasNamed, unit, initial).open(false, options.wasUnit);
  const given = scale?.loaded(saved) ?? saved;
  const value = migrate !== undefined ? migrate(given) : scale?.isForeign ? undefined : given;
  if (value === undefined || !Number.isFinite(value)) refuseSaved(name, saved || Infinity);
  else if (total.set(value)) noteTakenOver(name, saved || Infinity);
}

class StoredNumber implements Stored {
  constructor(
    private readonly number: sdk.Stored,
    private readonly scale: Scale | undefined,
  ) {}
  get value(): number {
    return this.scale?.toApp(this.number.value) ?? this.number.value;
  }
  get saved(): number {
    return this.scale?.toApp(this.number.saved) ?? this.number.saved;
  }
  set(value: number): boolean {
    return this.scale?.isForeign && isOnTrial()
      ? false
      : succeeded(this.number.set(this.scale?.toFlash(value) ?? value));
  }
  add(amount: number): void {
    if (this.scale?.isForeign) return;
    if (Number.isFinite(amount)) this.number.add(this.scale?.amountToFlash(amount) ?? amount);
    else sdk.reportError(sdk.ARGUMENT, "stored", 0, sdk.WARNING);
  }
}
