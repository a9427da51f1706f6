/** Aosong DHT11, in the version that sends tenths of a degree and measures frost. */
import { checkOptions } from "../../protocols/options.ts";
import { DhtWire } from "./buses/dht-wire.ts";
import { sumOf } from "./bytes.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { MS } from "./timeline.ts";
import type { Lead } from "./wire.ts";

const START_NS = { min: 18 * MS, max: 30 * MS } as const;

/** It returns what it measured at the previous request, and ignores a request that comes too soon. */
export class Dht11 implements Part {
  readonly title = "DHT11";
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
      // These are the times of the part that sigrok recorded, which differ from the usual 30, 80 and 80.
      responseUs: [44, 51, 86],
      measure: () => answerOf(this),
      isNoisy: () => this.isNoisy,
    });
    this.leads = { data: this.#wire.lead };
  }

  reset(): void {
    this.#wire.reset();
  }
}

function answerOf({ celsius, humidity }: Dht11): readonly number[] {
  const tenths = Math.abs(counts(celsius * 10, [-2550, 2550]));
  const sign = celsius < 0 ? 0x80 : 0;
  const bytes = [counts(humidity, [5, 95]), 0, Math.floor(tenths / 10), sign | (tenths % 10)];
  return [...bytes, sumOf(bytes) & 0xff];
}
