/** Fires at local times, which may follow the sun or a variable. It remembers them, so none fires twice. */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import { isSetTime } from "../../../../model/wall-clock.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import { SETTLE_MS } from "../../site-time.ts";
import { msOfValue, timesAfter } from "./schedule-times.ts";
import { expressionsOfTimes } from "./settings.ts";
import { Trigger, withId } from "./trigger.ts";

/** A trigger looks back this far for the times that it has missed. */
const SPAN_MS = 8 * 86_400_000;

export class ScheduleTrigger extends Trigger {
  readonly #expressions = expressionsOfTimes(this.settings);
  readonly formulas: readonly Formula[] = this.#expressions.map(
    (text) => new Formula(this.sources, compile(text, "any"), { ...this.options, onlyNews: false }),
  );
  readonly #values = new Map<string, Value | undefined>();
  #plan: { readonly edition: number; readonly times: Generator<number, never>; nextMs: number } | undefined;

  constructor(...given: ConstructorParameters<typeof Trigger>) {
    super(...given);
    this.#readValues();
  }

  protected fireIfDue(): number {
    const { settings, memory, lateMs } = this;
    const { time } = this.sources;
    const { clock, timeZone, location } = this.sources.host;
    if (!time.hasDate) return SETTLE_MS;
    const nowMs = clock.wallMs();
    if (this.#plan?.edition !== time.edition) {
      const isUsable = isSetTime(memory.markMs) && memory.markMs <= nowMs;
      const afterMs = isUsable ? Math.max(memory.markMs, nowMs - SPAN_MS) : nowMs - 2 * SETTLE_MS;
      const times = timesAfter(settings, timeZone, afterMs, { location, values: this.#values });
      this.#plan = { edition: time.edition, times, nextMs: times.next().value };
    }
    const plan = this.#plan;
    const due: number[] = [];
    for (; plan.nextMs <= nowMs; plan.nextMs = plan.times.next().value)
      if (!memory.ids?.includes(String(plan.nextMs))) due.push(plan.nextMs);
    // Only the last one can run, and one alert stands for all before it.
    for (const dueMs of due.slice(-2)) {
      const stillHolds = dueMs === due.at(-1);
      const isMissed = !stillHolds || nowMs - dueMs > lateMs;
      const ids = isMissed ? {} : withId(memory, String(dueMs));
      this.remember({ ...ids, markMs: dueMs }, { dueMs, isMissed, stillHolds, values: {} });
    }
    if (!this.#readValues()) return plan.nextMs - nowMs;
    // A time that is moved into the past has not been missed.
    this.remember({ markMs: nowMs });
    this.#plan = undefined;
    return 0;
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
        this.problem(`The value of ${text} is not a time of day such as 06:30.`);
    }
    return hasChanged;
  }
}
