/** Your own drivers. This is their base for a part that answers with pulses. */
import * as sdk from "tardigrade/firmware";
import { Attempts, checked, PartError } from "./attempts.ts";

/** A part that answers with short pulses on one pin. It needs the capability `pulses`. */
export class PulsePart {
  private readonly attempts: Attempts;
  private readonly wire: sdk.Pulses;

  /** Error records have the `name` and the `pin`. @setup */
  constructor(name: string, pin: number) {
    this.wire = new sdk.Pulses(pin);
    this.attempts = new Attempts(name, pin);
  }

  /** Works like `I2cPart.attempt()`. */
  attempt<Result>(steps: () => Promise<Result>): Promise<Result | undefined> {
    return this.attempts.run(steps);
  }
  /**
   * Pulls the pin low for `lowUs` (up to 25,000), and returns the microseconds (up to 255) of the next
   * `count` high levels (up to 256). It throws PART_MISSING if none comes, and PART_DATA if too few come.
   */
  read(lowUs: number, count: number): Uint8Array {
    const widthsUs = new Uint8Array(count);
    const received = checked(this.wire.read(lowUs, widthsUs));
    if (received < count) throw new PartError(received === 0 ? "PART_MISSING" : "PART_DATA");
    return widthsUs;
  }
}
