/** The single wire of Aosong's DHT11 and DHT22, with its typical times. */
import { SECOND, US } from "../timeline.ts";
import { Lead, type Level } from "../wire.ts";

/** The manual asks for 2 s. This leaves some jitter to a board that asks every 2 s. */
const REST_NS = 1.9 * SECOND;

export interface DhtSensor {
  /** How long the board must pull the line low. */
  readonly startNs: { readonly min: number; readonly max: number };
  /** How long the line is high, low and high before the first bit. */
  readonly responseUs: readonly number[];
  /** Returns the five bytes of an answer. */
  measure(): readonly number[];
  isNoisy(): boolean;
}

export class DhtWire {
  readonly lead: Lead;
  readonly #sensor: DhtSensor;
  #measured: readonly number[] | undefined;
  #fellNs = 0;
  #restedNs = 0;

  constructor(pin: number, sensor: DhtSensor) {
    this.#sensor = sensor;
    this.lead = new Lead(pin, { pullUp: true, onChange: (level) => this.#changed(level) });
  }

  reset(): void {
    this.#measured = undefined;
    this.#restedNs = this.lead.time.nowNs + REST_NS;
  }

  #changed(level: Level): void {
    const { nowNs } = this.lead.time;
    if (level === 0) this.#fellNs = nowNs;
    const { startNs } = this.#sensor;
    const lowNs = nowNs - this.#fellNs;
    if (lowNs < startNs.min || lowNs > startNs.max || nowNs < this.#restedNs) return;
    this.#restedNs = nowNs + REST_NS;
    this.#answer(this.#measured ?? this.#sensor.measure());
    this.#measured = this.#sensor.measure();
  }

  #answer(bytes: readonly number[]): void {
    const data = this.lead;
    const bits = bytes.flatMap((byte) => Array.from({ length: 8 }, (_, bit) => (byte & (0x80 >> bit)) !== 0));
    if (this.#sensor.isNoisy()) bits[15] = !bits[15];
    // High and low in turn.
    const phasesUs = [...this.#sensor.responseUs, ...bits.flatMap((bit) => [50, bit ? 70 : 26]), 50];
    let atUs = 0;
    for (const [index, us] of phasesUs.entries()) {
      atUs += us;
      data.time.after(atUs * US, () => data.drive(index % 2 === 0 ? 0 : undefined));
    }
  }
}
