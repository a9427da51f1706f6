/**
 * Under load, the records that arrive within GATHER_MS are applied together. A single record does not wait.
 * A longer wait costs more than it saves, because the garbage collector must then move the waiting records.
 */
import type { Clock } from "../../../io/seams.ts";
import type { Positioned } from "./apply-message.ts";

const GATHER_MS = 30;

export class Gathering {
  readonly #clock: Clock;
  #nextMs = Number.NEGATIVE_INFINITY;
  #end: (() => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Undefined when it is time. */
  wait(): Promise<void> | undefined {
    const waitMs = this.#nextMs - this.#clock.monotonicMs();
    if (waitMs <= 0) return undefined;
    return new Promise((resolve) => {
      const stop = this.#clock.alarm(waitMs, resolve);
      this.#end = () => {
        stop();
        resolve();
      };
    });
  }

  /** Somebody waits for the state. */
  hurry(): void {
    this.#end?.();
  }

  /** Call it when the gathered records are applied. */
  done(): void {
    this.#end = undefined;
    this.#nextMs = this.#clock.monotonicMs() + GATHER_MS;
  }
}

/** What people changed, and not what devices say. */
export function isWaitedFor({ body }: Pick<Positioned, "body">): boolean {
  return body.type !== "message" && body.type !== "forward" && body.type !== "receipt";
}
