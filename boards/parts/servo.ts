/** An analog hobby servo: 1 to 2 ms for 0 to 180°, some 50 times a second. It moves at once. */
import { checkOptions } from "../../protocols/options.ts";
import type { Part } from "./circuit.ts";
import { Lead } from "./wire.ts";

const HZ = { min: 40, max: 70 } as const;

export class Servo implements Part {
  readonly title = "servo";
  readonly leads: { readonly signal: Lead };

  constructor(options: { readonly pin: number }) {
    checkOptions("parts", options, { pin: "number" });
    const { pin } = options;
    this.leads = { signal: new Lead(pin) };
  }

  /** The servo's angle, or undefined while it receives no valid pulses. */
  get degrees(): number | undefined {
    const { hz = 0, duty = 0 } = this.leads.signal.pwm ?? {};
    if (duty === 0 || hz < HZ.min || hz > HZ.max) return undefined;
    return Math.min(180, Math.max(0, ((1000 * duty) / hz - 1) * 180));
  }
}
