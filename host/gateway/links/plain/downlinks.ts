/**
 * When a device that has not yet become as desired is told again. A plug on the wall hears at once; a sensor
 * on a radio network hears when it has spoken, and its network carries a few messages a day: so the pause
 * doubles, and a day has a bound where one is set.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { growingDelayMs } from "../../../core/policy/growing-delay.ts";

/** Shadows repeat what is desired every five seconds. */
const PAUSE_MS = { first: 4500, most: 3_600_000 };
const DAY_MS = 86_400_000;

export class Downlinks {
  readonly #perDay: number;
  readonly #told = new Map<string, Readonly<{ value: Value; againMs: number; repeats: number }>>();
  /** When those of the last day were sent, the oldest first. */
  readonly #sentMs: number[] = [];

  constructor(perDay = Number.POSITIVE_INFINITY) {
    this.#perDay = perDay;
  }

  /** Whether to tell it now that `state` should be `value`; then the next time is later. */
  isDue(state: string, value: Value, nowMs: number): boolean {
    const told = this.#told.get(state);
    const isNew = told === undefined || told.value !== value;
    if (!isNew && nowMs < told.againMs) return false;
    const repeats = isNew ? 0 : told.repeats + 1;
    this.#told.set(state, { value, againMs: nowMs + growingDelayMs(PAUSE_MS, repeats), repeats });
    return true;
  }

  /** It is so, or it is another device's turn: the next difference is told at once. */
  forget(state: string): void {
    this.#told.delete(state);
  }

  /** Takes one of the day's messages. 0: it may go; else in how many ms the next one may. */
  take(nowMs: number): number {
    if (this.#perDay === Number.POSITIVE_INFINITY) return 0;
    while ((this.#sentMs[0] ?? nowMs) <= nowMs - DAY_MS) this.#sentMs.shift();
    if (this.#sentMs.length >= this.#perDay) return (this.#sentMs[0] as number) + DAY_MS - nowMs;
    this.#sentMs.push(nowMs);
    return 0;
  }
}
