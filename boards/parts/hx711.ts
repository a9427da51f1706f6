/** Avia HX711 at ten conversions a second (its data sheet, figures 2 and 3). Only channel A is modelled. */
import { checkOptions } from "../../protocols/options.ts";
import type { Part } from "./circuit.ts";
import { MS, US } from "./timeline.ts";
import { Lead, type Level } from "./wire.ts";

const BITS = 24;
const POWER_DOWN_NS = 60 * US;
const SETTLE_NS = 400 * MS;
const CONVERT_NS = 100 * MS;

export class Hx711 implements Part {
  readonly title = "HX711";
  readonly leads: { readonly dout: Lead; readonly sck: Lead };
  /** The result at a gain of 128. It saturates at the limits of 24 bits. */
  counts = 0;
  /** The bits that are still to be sent; undefined during a conversion. */
  #left: number | undefined;
  #result = 0;
  #roseNs = 0;
  #abort = (): void => {};

  constructor(options: { readonly dout: number; readonly sck: number }) {
    checkOptions("parts", options, { dout: "number", sck: "number" });
    this.leads = {
      dout: new Lead(options.dout),
      sck: new Lead(options.sck, { onChange: (level) => this.#clock(level) }),
    };
  }

  reset(): void {
    this.#convert(SETTLE_NS);
  }

  #convert(ns: number): void {
    const { dout } = this.leads;
    this.#abort();
    this.#left = undefined;
    dout.drive(1);
    this.#abort = dout.time.after(ns, () => {
      this.#left = BITS;
      dout.drive(0);
    });
  }

  #clock(level: Level): void {
    const { nowNs } = this.leads.sck.time;
    if (level === 1) this.#roseNs = nowNs;
    else if (nowNs - this.#roseNs > POWER_DOWN_NS) this.reset();
    if (level === 0 || this.#left === undefined) return;
    if (this.#left === BITS)
      this.#result = Math.max(-(2 ** 23), Math.min(2 ** 23 - 1, Math.round(this.counts)));
    this.#left -= 1;
    if (this.#left < 0) this.#convert(CONVERT_NS);
    else this.leads.dout.drive((this.#result >> this.#left) & 1 ? 1 : 0);
  }
}
