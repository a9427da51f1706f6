/**
 * Fires once when an expression has become true, and again only after it has been false. A run starts only
 * for what is true now. What was true while nobody looked, or in a backlog, is reported as missed.
 */

import { finish } from "../../../../core/steps.ts";
import type { Sample } from "../../../../model/sample.ts";
import { isOld, OLD_MS } from "../../../data/old-values.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import { CATCH_UP_MS, extraMs } from "../../expressions/report-lag.ts";
import { DAY_SECONDS } from "../config.ts";
import { presentSeconds } from "../short-forms.ts";
import { triggerText } from "../wording.ts";
import { type Firing, type Memory, oldestSince, type Trigger, type TriggerParts } from "./trigger.ts";

/**
 * A value that is older than the memory and contradicts it is believed after this time. Until then, this node
 * may only lack the newer data.
 */
export const DOUBT_MS = 30_000;
const NEVER = Number.POSITIVE_INFINITY;

export class ConditionTrigger implements Trigger {
  readonly formula: Formula;
  readonly formulas: readonly Formula[];
  readonly #parts: TriggerParts;
  #memory: Memory;
  #last: Sample = { timeMs: 0 };
  /** When the present true value has lasted long enough. It is 0 if that was before the last replay. */
  #firedMs: number | undefined;
  /** When that value began. */
  #roseMs = 0;
  /** These two are monotonic: when the value last changed, and when the next replay may run. */
  #changedMs = 0;
  #replayMs = 0;
  #replayFromMs: number;
  /** After a step of a clock, the reading with the latest time need not be the last one. */
  #needsSample = false;
  #replayedMs = 0;

  constructor(parts: TriggerParts) {
    const { sources, settings, device, maxAgeSeconds, onChange } = parts;
    const { when = "" } = settings;
    this.#parts = parts;
    this.#memory = parts.memory;
    this.formula = new Formula(sources, compile(when, "truth"), {
      device,
      maxAgeSeconds,
      onChange,
      hidesImports: true,
    });
    this.formulas = [this.formula];
    this.#replayFromMs = oldestSince(
      parts.fromMs,
      this.formula.sources.map(({ series }) => series?.row),
    );
  }

  get waitingCondition(): string | undefined {
    const isWaiting = this.#last.value === true && this.#memory.latch === undefined && !this.#needsSample;
    return isWaiting ? this.#name : undefined;
  }

  get #name(): string {
    return `${this.#parts.device} ${triggerText(this.#parts.settings)}`;
  }

  look(): number {
    const [{ formula }, { clock }] = [this, this.#parts.sources.host];
    const [changedMs, nowMs, { stepMs }] = [formula.takeChanged(), formula.presentMs(), formula];
    // If the first new sample ends the condition, then only a doubtful one has said that it was true.
    const wasDoubtful = this.#needsSample && this.#last.value === true;
    if (this.#last.timeMs === 0) this.#doubtHistory(nowMs);
    else if (changedMs !== NEVER) this.#needsSample = false;
    const isOutOfOrder = changedMs <= this.#last.timeMs;
    if (isOutOfOrder && isOld(nowMs - changedMs)) {
      if (this.#replayFromMs === NEVER) this.#replayMs = clock.monotonicMs() + CATCH_UP_MS.quiet;
      this.#replayFromMs = Math.min(this.#replayFromMs, changedMs);
    }
    const times = this.#last.timeMs === 0 ? [] : formula.times(this.#last.timeMs, nowMs);
    for (const timeMs of isOutOfOrder ? [this.#last.timeMs, ...times] : times)
      this.#add(
        { timeMs, value: formula.at(timeMs) },
        () =>
          wasDoubtful ||
          isOld(nowMs - timeMs) ||
          formula.at(
            this.#last.timeMs,
            ({ isLate, oldReportMs }) => isLate || oldReportMs >= this.#last.timeMs,
          ) !== true,
      );
    if (this.#replayFromMs !== NEVER && clock.monotonicMs() >= this.#replayMs) this.#replay(nowMs);
    const againMs = this.#judgePresent(nowMs, clock.monotonicMs() - this.#changedMs);
    return stepMs > 1 && formula.newestMs(nowMs) > this.#last.timeMs
      ? Math.min(againMs, stepMs - (nowMs % stepMs))
      : againMs;
  }

  /** Distrusts the stored samples after a step of a clock, and reports a rise that the step may hide. */
  #doubtHistory(nowMs: number): void {
    const { formula } = this;
    const { clockStep, waiting } = this.#parts;
    const isAhead = formula.sources.some((source) => source.isAhead);
    // A condition that was true just before the step need not wait for a slow sensor to say so again.
    const isDoubtful = clockStep !== undefined && !waiting?.has(this.#name);
    this.#needsSample = isAhead || (isDoubtful && formula.sources.some((one) => !one.isState));
    if (!isAhead && clockStep !== "unwatched") return;
    const { samples } = finish(formula.samples(this.#replayFromMs, nowMs));
    const rises = samples.filter(
      ({ value }, at) => at > 0 && value === true && samples[at - 1]?.value !== true,
    );
    // The latch accounts for one of them.
    const dueMs = rises.length > (this.#memory.latch ? 1 : 0) ? rises[0]?.timeMs : undefined;
    if (dueMs !== undefined && dueMs <= this.#memory.markMs)
      this.#report({ dueMs, isMissed: true, isDoubtful: true });
  }

  #replay(nowMs: number): void {
    const fromMs = Math.min(Math.max(this.#replayFromMs, this.#memory.markMs), nowMs);
    const { settings, sources, device, maxAgeSeconds } = this.#parts;
    const forSeconds = Math.min(
      presentSeconds(settings.forSeconds, sources, { device, maxAgeSeconds }) ?? 0,
      DAY_SECONDS,
    );
    const [first = this.#last, ...samples] = finish(
      this.formula.samples(Math.floor(fromMs) - 1000 * forSeconds - 1, nowMs),
    ).samples;
    const hadFired = this.#memory.latch === "fired";
    this.#replayFromMs = NEVER;
    this.#replayedMs = nowMs;
    this.#firedMs = first.value === true ? 0 : undefined;
    this.#changedMs = this.#parts.sources.host.clock.monotonicMs();
    for (const sample of [first, ...samples]) this.#add(sample, () => true);
    // A corrected clock may have moved the very samples that started the last run.
    if (hadFired && this.#memory.latch === undefined && this.#firedMs !== undefined && this.#firedMs <= nowMs)
      this.#fire({ latch: "fired", markMs: this.#firedMs }, true);
  }

  #add(sample: Sample, isPast: () => boolean): void {
    const [{ timeMs, value }, firedMs] = [sample, this.#firedMs];
    if (value !== this.#last.value) this.#changedMs = this.#parts.sources.host.clock.monotonicMs();
    if (firedMs === undefined) this.#roseMs = timeMs;
    this.#firedMs = value === true ? (firedMs ?? timeMs + this.#parts.forMs()) : undefined;
    const hasEnded = value !== true && firedMs !== undefined && firedMs <= timeMs;
    if (hasEnded && firedMs > this.#memory.markMs && this.#memory.latch === undefined) {
      const isMissed = isPast() || firedMs <= this.#replayedMs || isOld(timeMs - firedMs, true);
      this.#fire({ latch: isMissed ? "missed" : "fired", markMs: firedMs }, isMissed);
    }
    if (value === false && timeMs >= this.#memory.markMs) this.#rearm(timeMs);
    this.#last = sample;
  }

  #judgePresent(nowMs: number, stoodMs: number): number {
    const [firedMs, { latch, markMs, armedMs }] = [this.#firedMs, this.#memory];
    if (this.#last.value === false && (stoodMs >= DOUBT_MS || markMs === armedMs)) this.#rearm(nowMs);
    if (firedMs === undefined || latch === "fired") return NEVER;
    const leftMs = firedMs + extraMs(this.formula.sources, this.#roseMs) - nowMs;
    if (leftMs > 0) return leftMs;
    // Each new sample that leaves the condition true shows that it still is.
    const dueMs = Math.max(firedMs, this.formula.newestMs(nowMs));
    if (dueMs < armedMs || (dueMs < markMs && stoodMs < DOUBT_MS)) return NEVER;
    if (nowMs - dueMs <= this.#parts.lateMs && !this.#needsSample && this.formula.lastStored() === true)
      this.#fire({ latch: "fired", markMs: dueMs }, false);
    else if (latch === undefined && stoodMs >= OLD_MS.sent)
      this.#fire({ latch: "missed", markMs: dueMs }, true);
    return NEVER;
  }

  #rearm(markMs: number): void {
    if (this.#memory.latch === undefined) return;
    this.#memory = { ...this.#memory, latch: undefined, markMs };
    this.#parts.emit(this.#memory);
  }

  #fire(change: Pick<Memory, "latch" | "markMs">, isMissed: boolean): void {
    this.#memory = { ...this.#memory, ...change };
    this.#report({ dueMs: change.markMs, isMissed });
  }

  #report(firing: Omit<Firing, "cause" | "values">): void {
    const cause = triggerText(this.#parts.settings);
    this.#parts.emit(this.#memory, { ...firing, cause, values: this.formula.inputsAt(firing.dueMs) });
  }
}
