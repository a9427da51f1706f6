/**
 * Orders retained messages and connections across boxes: a hybrid logical clock in microseconds. What a box
 * has heard of is older than what it does next; between boxes that are cut apart the wall clocks decide.
 */
import type { Clock } from "../../io/seams.ts";
import type { Stamp } from "../message.ts";

export function isNewer([time, box]: Stamp, other: Stamp | undefined): boolean {
  return other === undefined || time > other[0] || (time === other[0] && box > other[1]);
}

export class Stamps {
  readonly #clock: Clock;
  readonly #box: string;
  #time = 0;

  constructor(clock: Clock, box: string) {
    this.#clock = clock;
    this.#box = box;
  }

  next(): Stamp {
    this.#time = Math.max(this.#time + 1, Math.floor(this.#clock.wallMs() * 1000));
    return [this.#time, this.#box];
  }

  seen(time: number): void {
    if (time > this.#time) this.#time = time;
  }
}
