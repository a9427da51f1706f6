/**
 * A subscription that a device's description has asked for. Several devices may share its topic, and the
 * broker sends a retained message only for the first. So the last message is repeated for those that follow.
 */

import type { Clock, Delivery } from "../../../io/seams.ts";
import type { Allowance } from "./allowance.ts";

/** Descriptions come in bursts, and one repeat serves them all. */
const REPEAT_MS = 50;

export class AddedFilter {
  readonly #clock: Clock;
  readonly #allowance: Allowance;
  readonly #handler: (delivery: Delivery) => void;
  #last: Delivery | undefined;
  #isDue = false;

  constructor(clock: Clock, allowance: Allowance, handler: (delivery: Delivery) => void) {
    this.#clock = clock;
    this.#allowance = allowance;
    this.#handler = handler;
  }

  hear(delivery: Delivery): void {
    // Only a topic that is retained holds a state. Any other message is gone for a later subscriber.
    if (delivery.retain || this.#last !== undefined) this.#keep(delivery);
    this.#handler(delivery);
  }

  #keep({ topic, payload }: Delivery): void {
    this.#allowance.exchange(this.#last ? this.#last.topic.length + this.#last.payload.length : 0, 0);
    const hasRoom = this.#allowance.exchange(0, topic.length + payload.length);
    this.#last = hasRoom ? { topic, payload: new Uint8Array(payload), retain: true } : undefined;
  }

  repeat(): void {
    if (this.#isDue || this.#last === undefined) return;
    this.#isDue = true;
    this.#clock.alarm(REPEAT_MS, () => {
      this.#isDue = false;
      if (this.#last !== undefined) this.#handler(this.#last);
    });
  }
}
