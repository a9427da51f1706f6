/** Aosong DHT22 (AM2302 product manual, chapter 7), with its typical times. */
import { checkOptionsOrWarn } from "../../protocols/options.ts";
import type { Part } from "./circuit.ts";
import { MS, SECOND, US } from "./timeline.ts";
import { Lead, type Level } from "./wire.ts";

const START_NS = { min: 800 * US, max: 20 * MS } as const;
/** The manual asks for 2 s; this leaves a board that asks each 2 s some jitter. */
const REST_NS = 1.9 * SECOND;

/** The five bytes of an answer: tenths, the temperature as sign and magnitude, and their sum. */
export function dht22Bytes({ celsius, humidity }: Pick<Dht22, "celsius" | "humidity">): readonly number[] {
  const words = [Math.round(humidity * 10), Math.round(Math.abs(celsius) * 10) | (celsius < 0 ? 0x8000 : 0)];
  const bytes = words.flatMap((word) => [word >> 8, word & 0xff]);
  return [...bytes, bytes.reduce((sum, byte) => sum + byte) & 0xff];
}

/**
 * Like a real DHT22, it returns what it measured at the previous request, and ignores a request that comes
 * too soon.
 */
export class Dht22 implements Part {
  readonly title = "DHT22";
  readonly leads: { readonly data: Lead };
  celsius = 20;
  humidity = 50;
  /** Simulates a fault: one bit of each response is flipped. */
  isNoisy = false;
  #measured: readonly number[] | undefined;
  #fellNs = 0;
  #restedNs = 0;

  constructor(options: { readonly pin: number }) {
    checkOptionsOrWarn("parts", options, { pin: "number" });
    const { pin } = options;
    this.leads = { data: new Lead(pin, { pullUp: true, onChange: (level) => this.#changed(level) }) };
  }

  reset(): void {
    this.#measured = undefined;
    this.#restedNs = this.leads.data.time.nowNs + REST_NS;
  }

  #changed(level: Level): void {
    const { nowNs } = this.leads.data.time;
    if (level === 0) this.#fellNs = nowNs;
    const lowNs = nowNs - this.#fellNs;
    if (lowNs < START_NS.min || lowNs > START_NS.max || nowNs < this.#restedNs) return;
    this.#restedNs = nowNs + REST_NS;
    this.#answer(this.#measured ?? dht22Bytes(this));
    this.#measured = dht22Bytes(this);
  }

  #answer(bytes: readonly number[]): void {
    const { data } = this.leads;
    const bits = bytes.flatMap((byte) => Array.from({ length: 8 }, (_, bit) => (byte & (0x80 >> bit)) !== 0));
    if (this.isNoisy) bits[15] = !bits[15];
    // High and low in turn.
    const phasesUs = [30, 80, 80, ...bits.flatMap((bit) => [50, bit ? 70 : 26]), 50];
    let atUs = 0;
    for (const [index, us] of phasesUs.entries()) {
      atUs += us;
      data.time.after(atUs * US, () => data.drive(index % 2 === 0 ? 0 : undefined));
    }
  }
}
