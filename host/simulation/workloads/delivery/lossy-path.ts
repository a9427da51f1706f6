/** Loses, repeats and delays whole messages. TCP does not, but our protocols must not rely on that. */
import type { Clock } from "../../../io/seams.ts";
import type { SimulatedBrokerOptions } from "../../machine/broker.ts";
import type { SeededRandom } from "../../machine/random.ts";

export const CLEAN_PATH = { dropProbability: 0, duplicateProbability: 0, latencyMs: 1, jitterMs: 0 };

export class LossyPath implements SimulatedBrokerOptions {
  readonly clock: Clock;
  readonly random: SeededRandom;
  dropProbability = 0;
  duplicateProbability = 0;
  latencyMs = CLEAN_PATH.latencyMs;
  /** Only this delay lets a message overtake another. */
  jitterMs = 0;
  #dueMs = 0;

  constructor(clock: Clock, random: SeededRandom) {
    this.clock = clock;
    this.random = random;
  }

  /** Calls once for each copy that arrives. */
  carry(deliver: () => void): void {
    const { clock, random } = this;
    if (random.chance(this.dropProbability)) return;
    this.#dueMs = Math.max(this.#dueMs, clock.monotonicMs() + this.latencyMs);
    for (let copies = random.chance(this.duplicateProbability) ? 2 : 1; copies > 0; copies -= 1)
      clock.alarm(this.#dueMs - clock.monotonicMs() + random.unit() * this.jitterMs, deliver);
  }
}
