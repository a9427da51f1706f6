/** Fires at local times, which may follow the sun or a variable. */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import { isSetTime } from "../../../../model/wall-clock.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import { triggerText } from "../wording.ts";
import { msOfValue, timesAfter } from "./schedule-times.ts";
import { readTime } from "./settings.ts";
import { type Memory, type Trigger, type TriggerParts, withId } from "./trigger.ts";

/** A trigger looks back this far for the times that it has missed. */
const SPAN_MS = 8 * 86_400_000;

export class ScheduleTrigger implements Trigger {
  readonly formulas: readonly Formula[];
  readonly #parts: TriggerParts;
  readonly #expressions: readonly string[];
  readonly #values = new Map<string, Value | undefined>();
  #times: Generator<number, never>;
  #memory: Memory;
  #nextMs = Number.POSITIVE_INFINITY;

  constructor(parts: TriggerParts) {
    const { sources, settings, memory, device, maxAgeSeconds, onChange } = parts;
    const nowMs = sources.host.clock.wallMs();
    this.#parts = parts;
    this.#memory = memory;
    this.#expressions = settings.at?.flatMap((text) => readTime(text).expression ?? []) ?? [];
    this.formulas = this.#expressions.map(
      (text) => new Formula(sources, compile(text, "any"), { device, maxAgeSeconds, onChange }),
    );
    this.#readValues();
    this.#times = this.#plan(
      isSetTime(memory.markMs) ? Math.max(memory.markMs, nowMs - SPAN_MS) : nowMs,
      nowMs,
    );
  }

  look(): number {
    const nowMs = this.#parts.sources.host.clock.wallMs();
    const due: number[] = [];
    for (; this.#nextMs <= nowMs; this.#nextMs = this.#times.next().value)
      if (!this.#memory.ids?.includes(String(this.#nextMs))) due.push(this.#nextMs);
    // Only the last one can run, and one alert stands for all before it.
    for (const dueMs of due.slice(-2)) {
      const isMissed = dueMs !== due.at(-1) || nowMs - dueMs > this.#parts.lateMs;
      this.#memory = { ...(isMissed ? this.#memory : withId(this.#memory, String(dueMs))), markMs: dueMs };
      this.#parts.emit(this.#memory, {
        dueMs,
        isMissed,
        cause: triggerText(this.#parts.settings),
        values: {},
      });
    }
    // A time that is moved into the past has not been missed.
    if (this.#readValues() && isSetTime(nowMs)) {
      this.#memory = { ...this.#memory, markMs: nowMs };
      this.#parts.emit(this.#memory);
      this.#times = this.#plan(nowMs, nowMs);
    }
    return this.#nextMs - nowMs;
  }

  #plan(afterMs: number, nowMs: number): Generator<number, never> {
    const { timeZone, location } = this.#parts.sources.host;
    const times = timesAfter(this.#parts.settings, timeZone, afterMs, { location, values: this.#values });
    // Triggers begin again when the clock is set.
    if (isSetTime(nowMs)) this.#nextMs = times.next().value;
    return times;
  }

  /** Returns whether one of the times has changed. */
  #readValues(): boolean {
    let hasChanged = false;
    for (const [at, text] of this.#expressions.entries()) {
      const value = this.formulas[at]?.live();
      if (value === this.#values.get(text)) continue;
      hasChanged = true;
      this.#values.set(text, value);
      if (value !== undefined && Number.isNaN(msOfValue(value)))
        this.#parts.problem(`The value of ${text} is not a time of day such as 06:30.`);
    }
    return hasChanged;
  }
}
