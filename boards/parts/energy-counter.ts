/** Adds up a meter's power over simulated time, whichever way it flows. */
import { SECOND, type Timeline } from "./timeline.ts";

export class EnergyCounter {
  #time: Timeline | undefined;
  #watts = 0;
  #kwh = 0;
  #sinceNs = 0;

  /** Begins to count. A part has no time before it is on a board. */
  start(time: Timeline): void {
    const { kwh } = this;
    this.#time = time;
    this.kwh = kwh;
  }

  get watts(): number {
    return this.#watts;
  }
  set watts(watts: number) {
    const { kwh } = this;
    this.#watts = watts;
    this.kwh = kwh;
  }
  get kwh(): number {
    const seconds = ((this.#time?.nowNs ?? 0) - this.#sinceNs) / SECOND;
    return this.#kwh + (Math.abs(this.#watts) * seconds) / 3_600_000;
  }
  set kwh(kwh: number) {
    this.#kwh = kwh;
    this.#sinceNs = this.#time?.nowNs ?? 0;
  }
}
