/**
 * A JavaScript context in Node with the globals that firmware has. It is a context of its own, because
 * AssemblyScript replaces Array.prototype.sort in the main one. Its timers follow Node's rules on a virtual
 * clock, so that their order does not depend on the speed of the machine.
 */
import { format } from "node:util";
import { createContext, runInContext } from "node:vm";

const DELAY_MS_MAX = 2 ** 31 - 1;

/** These are defined inside the context, so that they use its `Promise`. */
const DEFINITIONS = `"use strict";
const queueMicrotask = (job) => {
  if (typeof job !== "function") throw new TypeError("The callback must be a function");
  Promise.resolve().then(() => job());
};
const require = () => ({ sleep: (ms) => new Promise((resolve) => setTimeout(resolve, Math.ceil(ms))) });
const [i8, u8, i16, u16, i32, u32, f32, f64] = [
  Int8Array, Uint8Array, Int16Array, Uint16Array, Int32Array, Uint32Array, Float32Array, Float64Array,
].map((kind) => (value) => kind.of(value)[0]);`;

/** The lines that come before a script in its stack traces. */
export const LINES_BEFORE: number = DEFINITIONS.split("\n").length;

interface Timer {
  readonly callback: () => void;
  readonly delayMs: number;
  readonly isRepeated: boolean;
  readonly dueMs: number;
}

export class NodeContext {
  /** The lines that were written to the console. */
  readonly printed: string[] = [];
  /** Timers that are due at the same time run in the order of this map. */
  readonly #timers = new Map<number, Timer>();
  #lastId = 0;
  #nowMs = 0;
  #lastDueMs = 0;

  /** Runs a script, and returns the value of its last expression. */
  evaluate(code: string): ReturnType<typeof runInContext> {
    const print = (...values: unknown[]): void => void this.printed.push(format(...values));
    const clear = (id: number): void => void this.#timers.delete(id);
    const start =
      (isRepeated: boolean) =>
      (call: (...values: unknown[]) => void, ms?: number, ...values: unknown[]) => {
        if (typeof call !== "function") throw new TypeError("The callback must be a function");
        const callback = (): void => call(...values);
        const delayMs = ms !== undefined && ms >= 1 && ms <= DELAY_MS_MAX ? Math.trunc(ms) : 1;
        this.#lastId += 1;
        this.#schedule(this.#lastId, { callback, delayMs, isRepeated });
        return this.#lastId;
      };
    const context = createContext({
      console: { debug: print, log: print, info: print, warn: print, error: print },
      setTimeout: start(false),
      setInterval: start(true),
      clearTimeout: clear,
      clearInterval: clear,
    });
    return runInContext(`${DEFINITIONS}\n${code}`, context);
  }

  /**
   * Runs jobs and timers until none is left. Returns the time until the last timer was due. That includes
   * cleared timers, so that a board which runs one anyway is noticed.
   */
  async runTimers(): Promise<number> {
    const startMs = this.#nowMs;
    await new Promise(setImmediate);
    while (this.#timers.size > 0) {
      const [id, timer] = [...this.#timers].reduce((first, next) =>
        next[1].dueMs < first[1].dueMs ? next : first,
      );
      this.#nowMs = timer.dueMs;
      timer.callback();
      if (this.#timers.delete(id) && timer.isRepeated) this.#schedule(id, timer);
      await new Promise(setImmediate);
    }
    this.#nowMs = this.#lastDueMs;
    return this.#nowMs - startMs;
  }

  #schedule(id: number, timer: Omit<Timer, "dueMs">): void {
    const dueMs = this.#nowMs + timer.delayMs;
    this.#timers.set(id, { ...timer, dueMs });
    this.#lastDueMs = Math.max(this.#lastDueMs, dueMs);
  }
}
