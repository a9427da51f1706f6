/** A strip of Worldsemi WS2812B (data sheet; the reset of 280 µs is that of its revision 5). */
import { checkOptions } from "../../protocols/options.ts";
import type { Part } from "./circuit.ts";
import { US } from "./timeline.ts";
import { Lead, type Level } from "./wire.ts";

const ZERO_HIGH_NS = 400;
const ONE_HIGH_NS = 800;
const TOLERANCE_NS = 150;
const LOW_NS_MIN = 300;
/** Between these two a pause is a reset for some strips only. */
const PAUSE_NS_MAX = 5 * US;
const RESET_NS = 280 * US;

export class Ws2812 implements Part {
  readonly title = "WS2812";
  readonly leads: { readonly din: Lead };
  readonly #colors: number[];
  #bits: number[] = [];
  #isSpoilt = false;
  #edgeNs = 0;

  constructor(options: { readonly pin: number; readonly length: number }) {
    checkOptions("parts", options, { pin: "number", length: "number" });
    const { pin, length } = options;
    this.leads = { din: new Lead(pin, { onChange: (level) => this.#changed(level) }) };
    this.#colors = new Array<number>(length).fill(0);
  }

  /** The colour of each pixel as 0xRRGGBB. A frame whose timing violates the data sheet changes no pixel. */
  get colors(): readonly number[] {
    const { din } = this.leads;
    if (din.level === 0 && din.time.nowNs - this.#edgeNs >= RESET_NS) this.#latch();
    return [...this.#colors];
  }

  reset(): void {
    this.#colors.fill(0);
    this.#bits = [];
  }

  #changed(level: Level): void {
    const { nowNs } = this.leads.din.time;
    const ns = nowNs - this.#edgeNs;
    this.#edgeNs = nowNs;
    if (level === 0) {
      const isOne = Math.abs(ns - ONE_HIGH_NS) <= TOLERANCE_NS;
      this.#isSpoilt ||= !isOne && Math.abs(ns - ZERO_HIGH_NS) > TOLERANCE_NS;
      this.#bits.push(Number(isOne));
    } else if (ns >= RESET_NS) this.#latch();
    else this.#isSpoilt ||= ns < LOW_NS_MIN || ns > PAUSE_NS_MAX;
  }

  #latch(): void {
    const pixels = this.#isSpoilt ? 0 : Math.min(this.#colors.length, Math.floor(this.#bits.length / 24));
    for (let pixel = 0; pixel < pixels; pixel += 1) {
      const grb = this.#bits.slice(24 * pixel, 24 * pixel + 24).reduce((word, bit) => (word << 1) | bit);
      this.#colors[pixel] = ((grb & 0xff00) << 8) | ((grb >> 8) & 0xff00) | (grb & 0xff);
    }
    this.#bits = [];
    this.#isSpoilt = false;
  }
}
