/**
 * Fires when a value has changed, or when a device has gone offline or online. The memory has the last known
 * value, so a change while nobody looked is found later, and a time without a value is no change.
 */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { isOld } from "../../../data/old-values.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import { triggerText } from "../wording.ts";
import { pendingChange, withValue } from "./change-memory.ts";
import { DOUBT_MS } from "./condition.ts";
import type { Memory, Trigger, TriggerParts } from "./trigger.ts";

const NEVER = Number.POSITIVE_INFINITY;

export class ChangeTrigger implements Trigger {
  readonly formulas: readonly Formula[];
  readonly #parts: TriggerParts;
  #memory: Memory;
  /** The samples up to this time have been taken. */
  #seenMs: number;
  /** After a step of a clock, the reading with the latest time need not be the last one. */
  #needsSample: boolean;
  /** One alert stands for all changes that are missed in a row. */
  #hasMissed = false;
  /** Until this monotonic time, this node may lack the change that another has put into the memory. */
  #doubtMs: number;

  constructor(parts: TriggerParts) {
    const { sources, settings, device, memory, clockStep, maxAgeSeconds, onChange } = parts;
    const options = { device, maxAgeSeconds, onChange, hidesImports: true };
    this.#parts = parts;
    this.#memory = memory;
    this.#doubtMs = clockStep || memory.value === undefined ? 0 : sources.host.clock.monotonicMs() + DOUBT_MS;
    this.formulas = settings.change ? [new Formula(sources, compile(settings.change, "any"), options)] : [];
    // Samples whose times have moved may have had their runs, so only the present value counts then.
    this.#seenMs = clockStep ? sources.host.clock.wallMs() : Math.max(memory.markMs, parts.fromMs);
    this.#needsSample = clockStep !== undefined && !!this.formulas[0]?.sources.some((one) => !one.isState);
  }

  look(): number {
    const { sources, device, lateMs, emit } = this.#parts;
    const [formula] = this.formulas;
    const before = this.#memory;
    if (formula?.takeChanged() !== NEVER) this.#needsSample = false;
    if (this.#needsSample) return NEVER;
    const nowMs = formula?.presentMs() ?? sources.host.clock.wallMs();
    if (formula !== undefined && this.#isBehind(formula, nowMs)) return NEVER;
    this.#doubtMs = 0;
    if (formula === undefined) this.#take(nowMs, presenceOf(sources.host, device));
    else this.#takeSamples(formula, nowMs);
    this.#fire(
      nowMs,
      (dueMs) => nowMs - dueMs > lateMs || (!!formula && formula.lastStored() !== this.#memory.value),
    );
    if (this.#memory !== before) emit(this.#memory);
    const againMs = (pendingChange(this.#memory)?.dueMs ?? NEVER) - nowMs;
    return formula !== undefined && formula.stepMs > 1 ? Math.min(againMs, formula.stepMs) : againMs;
  }

  #isBehind(formula: Formula, nowMs: number): boolean {
    return (
      this.#parts.sources.host.clock.monotonicMs() < this.#doubtMs &&
      formula.sources.length > 0 &&
      formula.at(nowMs) !== this.#memory.value &&
      formula.newestMs(nowMs) < this.#memory.markMs
    );
  }

  #takeSamples(formula: Formula, nowMs: number): void {
    if (this.#memory.value === undefined) this.#take(this.#seenMs, formula.at(this.#seenMs));
    // The present also shows what a sample that came out of order has changed.
    for (const timeMs of [...formula.times(this.#seenMs, nowMs), nowMs]) {
      const value = formula.at(timeMs);
      if (timeMs < nowMs) this.#seenMs = timeMs;
      if (value === undefined || value === this.#memory.value) continue;
      this.#seenMs = timeMs;
      this.#fire(
        timeMs,
        (dueMs) =>
          isOld(nowMs - dueMs) || formula.sources.some((one) => one.isLate || one.oldReportMs >= dueMs),
      );
      this.#take(timeMs, value);
    }
  }

  #take(timeMs: number, value: Value | undefined): void {
    if (value === undefined || value === this.#memory.value) return;
    const { settings, forMs } = this.#parts;
    this.#memory = withValue(
      this.#memory,
      { timeMs, value },
      settings,
      this.formulas[0]?.words(0) ?? {},
      forMs,
    );
  }

  #fire(throughMs: number, isPast: (dueMs: number) => boolean): void {
    const change = pendingChange(this.#memory);
    if (change === undefined || change.dueMs > throughMs) return;
    const { from, to, dueMs, seconds } = change;
    const isMissed = isPast(dueMs);
    this.#memory = { ...this.#memory, pending: undefined };
    if (isMissed && this.#hasMissed) return;
    this.#hasMissed = isMissed;
    this.#parts.emit(this.#memory, {
      dueMs,
      isMissed,
      cause: triggerText(this.#parts.settings),
      values: { "trigger.from": from, "trigger.to": to },
      details: { from, to, ...(seconds !== undefined && { seconds }) },
    });
  }
}

function presenceOf(host: GatewayHost, device: string): Value | undefined {
  const state = host.ownership.serves(device) ? host.presence(device) : host.queries.device(device)?.state;
  return state === "unknown" ? undefined : state;
}
