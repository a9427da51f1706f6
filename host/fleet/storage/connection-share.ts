/** Limits how many of an instance's connections one kind of work may use at once. */
import type { Clock } from "../../io/seams.ts";
import { CONNECT_MS } from "./host-pool.ts";

export class ConnectionShare {
  readonly #size: number;
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();
  #used = 0;

  constructor(size: number, clock: Clock) {
    this.#clock = clock;
    this.#size = size;
  }

  async use<T>(work: () => Promise<T>): Promise<T> {
    if (this.#used < this.#size) this.#used += 1;
    else await this.#turn();
    try {
      return await work();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#used -= 1;
      else next();
    }
  }

  #turn(): Promise<void> {
    return new Promise((resolve, reject) => {
      const begin = (): void => {
        this.#waiting.delete(begin);
        cancel();
        resolve();
      };
      const cancel = this.#clock.alarm(CONNECT_MS, () => {
        this.#waiting.delete(begin);
        reject(new Error("No connection to the database became free in time."));
      });
      this.#waiting.add(begin);
    });
  }
}
