/**
 * Lets records come together before they are applied: under load what comes within GATHER_MS is one
 * transaction, and a device that said ten things is written once. What comes alone waits for nothing; where
 * thousands come a second, all wait longer.
 */
import type { Clock } from "../../io/seams.ts";
import type { Positioned } from "./apply-message.ts";

const GATHER_MS = 30;
/** After so many at once. */
const MANY = 50;
const GATHER_MANY_MS = 120;
/** A transaction costs by the devices in it, and each box of a site pays for those of all boxes. */
const MANY_COPIES = 200;
const GATHER_COPIES_MS = 400;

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

  /** To be called when it is over, with what came together. */
  done(batch: readonly Pick<Positioned, "origin">[]): void {
    this.#end = undefined;
    const copies = batch.reduce((count, { origin }) => (origin === undefined ? count : count + 1), 0);
    const usualMs = batch.length < MANY ? GATHER_MS : GATHER_MANY_MS;
    this.#nextMs = this.#clock.monotonicMs() + (copies < MANY_COPIES ? usualMs : GATHER_COPIES_MS);
  }
}

/** What people changed, and not what devices say. */
export function isWaitedFor({ body }: Pick<Positioned, "body">): boolean {
  return body.type !== "message" && body.type !== "forward";
}
