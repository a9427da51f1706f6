/**
 * Orders retained messages and connections across nodes: a hybrid logical clock in microseconds. What a node
 * has heard of is older than what it does next; between nodes that are cut apart the wall clocks decide.
 */
import type { Clock } from "../../io/seams.ts";
import type { Stamp } from "../message.ts";

export function isNewer([time, node]: Stamp, other: Stamp | undefined): boolean {
  return other === undefined || time > other[0] || (time === other[0] && node > other[1]);
}

export class Stamps {
  readonly #clock: Clock;
  readonly #node: string;
  #time = 0;

  constructor(clock: Clock, node: string) {
    this.#clock = clock;
    this.#node = node;
  }

  next(): Stamp {
    this.#time = Math.max(this.#time + 1, Math.floor(this.#clock.wallMs() * 1000));
    return [this.#time, this.#node];
  }

  seen(time: number): void {
    if (time > this.#time) this.#time = time;
  }
}
