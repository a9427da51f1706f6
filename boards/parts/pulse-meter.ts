/**
 * A meter's pulse output: S0 (IEC 62053-31), a Hall sensor, a reed switch. It goes on while the board is off.
 */

import { TardigradeError } from "../../protocols/error.ts";
import { checkOptions } from "../../protocols/options.ts";
import { Button } from "./button.ts";
import type { Part } from "./circuit.ts";
import { MS, SECOND } from "./timeline.ts";
import type { Lead } from "./wire.ts";

const HERTZ_MAX = 100_000;

export class PulseMeter implements Part {
  readonly title = "pulse meter";
  readonly leads: { readonly out: Lead };
  /** The number of completed pulses. */
  count = 0;
  readonly #contact: Button;
  readonly #pulseNs: number;
  #hertz = 0;
  /** Share of a period that was left at `#sinceNs`. */
  #left = 1;
  #sinceNs = 0;
  #stop = (): void => {};

  /**
   * A pulse lasts `pulseMs` (default 30), or half its period if that is shorter. It bounces only if you set
   * `bounceMs`.
   */
  constructor(options: { readonly pin: number; readonly pulseMs?: number; readonly bounceMs?: number }) {
    checkOptions("parts", options, { pin: "number", pulseMs: "number", bounceMs: "number" });
    this.#contact = new Button({ pin: options.pin, bounceMs: options.bounceMs ?? 0 });
    this.#pulseNs = (options.pulseMs ?? 30) * MS;
    this.leads = { out: this.#contact.leads.contact };
  }

  /**
   * Pulses per second. A change of rate keeps the progress towards the next pulse, but a rate of 0 discards
   * it.
   */
  get hertz(): number {
    return this.#hertz;
  }
  set hertz(hertz: number) {
    if (!(hertz >= 0 && hertz <= HERTZ_MAX))
      throw new TardigradeError("ARGUMENT", `A pulse meter's hertz must be 0 to ${HERTZ_MAX}, not ${hertz}.`);
    const flowed = ((this.leads.out.time.nowNs - this.#sinceNs) * this.#hertz) / SECOND;
    this.#hertz = hertz;
    this.#stop();
    this.#schedule(hertz === 0 ? 1 : Math.max(0, this.#left - flowed));
  }

  #schedule(left: number): void {
    const { time } = this.leads.out;
    this.#left = left;
    this.#sinceNs = time.nowNs;
    if (this.#hertz > 0) this.#stop = time.after((left * SECOND) / this.#hertz, () => this.#pulse());
  }

  #pulse(): void {
    this.#contact.isPressed = true;
    this.leads.out.time.after(Math.min(this.#pulseNs, SECOND / this.#hertz / 2), () => {
      this.count += Number(this.#contact.isPressed);
      this.#contact.isPressed = false;
    });
    this.#schedule(1);
  }
}
