/** Aosong DHT22 (AM2302 product manual, chapter 7), with its typical times. */
import { checkOptions } from "../../protocols/options.ts";
import { DhtWire } from "./buses/dht-wire.ts";
import type { Part } from "./circuit.ts";
import { MS, US } from "./timeline.ts";
import type { Lead } from "./wire.ts";

const START_NS = { min: 800 * US, max: 20 * MS } as const;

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
  readonly #wire: DhtWire;

  constructor(options: { readonly pin: number }) {
    checkOptions("parts", options, { pin: "number" });
    this.#wire = new DhtWire(options.pin, {
      startNs: START_NS,
      responseUs: [30, 80, 80],
      measure: () => dht22Bytes(this),
      isNoisy: () => this.isNoisy,
    });
    this.leads = { data: this.#wire.lead };
  }

  reset(): void {
    this.#wire.reset();
  }
}
