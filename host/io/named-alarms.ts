/** Alarms that keep no process alive. At most one of each name waits, so repeated requests come to one call. */
import type { Clock, Dispose } from "./seams.ts";

export class NamedAlarms {
  readonly #clock: Clock;
  readonly #waiting = new Map<string, Dispose>();
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  has(name: string): boolean {
    return this.#waiting.has(name);
  }

  /** Changes nothing while one of that name waits. */
  once(name: string, delayMs: number, call: () => void): void {
    if (this.#isClosed || this.#waiting.has(name)) return;
    const stop = this.#clock.alarm(
      delayMs,
      () => {
        this.#waiting.delete(name);
        call();
      },
      { background: true },
    );
    this.#waiting.set(name, stop);
  }

  cancel(name: string): void {
    this.#waiting.get(name)?.();
    this.#waiting.delete(name);
  }

  close(): void {
    this.#isClosed = true;
    for (const name of [...this.#waiting.keys()]) this.cancel(name);
  }
}
