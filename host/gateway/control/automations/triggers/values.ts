/**
 * The triggers that watch a value: `when`, `change` and `goes`. Only the table of present values starts a run. The
 * history tells what the table has not seen, because nobody was looking or because the data came too late. It says
 * since when the present value has held, and whatever else would have fired is reported as missed.
 */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { finish } from "../../../../core/steps.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import { CATCH_UP_MS } from "../../expressions/report-lag.ts";
import type { Source } from "../../expressions/source.ts";
import { TICK_MS } from "../../expressions/watchers.ts";
import { HeldFor } from "../../site-time.ts";
import { DAY_SECONDS } from "../config.ts";
import { presentSeconds } from "../short-forms.ts";
import { isWantedChange, type Spell, spellsOf } from "./spells.ts";
import { type Firing, LOOK_BACK_MS_MAX, type Memory, oldestSince, Trigger } from "./trigger.ts";

/** For this long, a node that has just taken over may lack the data that the memory comes from. */
const DOUBT_MS = 30_000;
const NEVER = Number.POSITIVE_INFINITY;

/** A review gives the new memory, and one firing that stands for all that were missed. */
type Review = readonly [Memory, Firing | undefined];

abstract class ValueTrigger extends Trigger {
  readonly formulas: readonly Formula[] = this.#open();
  readonly #rows = this.formulas.flatMap(({ sources }) => sources.map(({ series }) => series?.row));
  /** The history from the wall time `fromMs` on is reviewed at the site time `atMs`. */
  #unseen = {
    fromMs: wasPaused(this.memory) ? 0 : oldestSince(this.fromMs, this.#rows),
    atMs: this.sources.time.nowMs(),
  };
  #last: Value | undefined;
  /** Until this site time, a value that is older than the memory is no news. */
  #doubtMs =
    this.memory.markMs > this.memory.armedMs && this.#rows.length > 0 ? this.#unseen.atMs + DOUBT_MS : 0;

  override get blocking(): readonly Source[] {
    const [formula] = this.formulas;
    if (formula === undefined || formula.doubted.length === 0 || formula.live() !== undefined) return [];
    const value = formula.present();
    const isWanted = this.settings.when === undefined ? value !== undefined : value === true;
    return isWanted && this.isNews(value as Value) ? formula.doubted : [];
  }

  /** Returns whether the memory knows nothing of this value yet. */
  protected abstract isNews(value: Value): boolean;

  /** Takes the present value. Returns in how many milliseconds the trigger fires if the value stays. */
  protected abstract judge(value: Value | undefined, nowMs: number): number;

  /** Takes the spells that the table may have missed. The first began at an unknown time. */
  protected abstract review(spells: readonly Spell[], present: Value | undefined, nowMs: number): Review;

  protected fireIfDue(): number {
    const { host, time } = this.sources;
    const { device } = this.options;
    const [formula] = this.formulas;
    const nowMs = host.clock.wallMs();
    if (formula === undefined) {
      const state = host.ownership.serves(device)
        ? host.presence(device)
        : host.queries.device(device)?.state;
      // A device that has not been heard since the start is offline once DEVICE_SILENT has reported it.
      const absence = host.row(device)?.absences?.at(-1);
      const isSilent = absence !== undefined && absence.toMs === undefined && !absence.isExcused;
      return this.judge(state !== "unknown" ? state : isSilent ? "offline" : undefined, nowMs);
    }
    const value = formula.live();
    const skippedMs = formula.take("skipped");
    const fromMs = Math.min(skippedMs, this.#unseen.fromMs);
    // More of a backlog may follow. But the past must be settled before the memory takes another value.
    const waitMs = value === this.#last || value === undefined ? CATCH_UP_MS.quiet : 0;
    if (fromMs !== NEVER && (skippedMs !== NEVER || waitMs === 0))
      this.#unseen = { fromMs, atMs: Math.min(this.#unseen.atMs, time.nowMs() + waitMs) };
    this.#last = value;
    // The review needs the present value. Without it, the end of a doubt would look like a change.
    const isInDoubt = value === undefined && formula.doubted.length > 0;
    if (!isInDoubt && time.nowMs() >= this.#unseen.atMs) this.#review(formula, value, nowMs);
    if (time.nowMs() < this.#doubtMs && value !== undefined) {
      const isBehind = this.isNews(value) && formula.newestMs(nowMs) < this.memory.markMs;
      if (isBehind) return this.#doubtMs - time.nowMs();
      this.#doubtMs = 0;
    }
    // A value can also change by itself, as when a reading gets too old or an hour begins.
    const [turnMs = NEVER] = formula.times(nowMs, nowMs + TICK_MS);
    const reviewMs = isInDoubt ? NEVER : this.#unseen.atMs - time.nowMs();
    return Math.min(this.judge(value, nowMs), reviewMs, turnMs - nowMs);
  }

  /** Returns the present length of `forSeconds`. An unknown one counts as a day, and raises an alert. */
  protected forMs(): number {
    const { forSeconds } = this.settings;
    const seconds = presentSeconds(forSeconds, this.sources, { ...this.options, onlyNews: false }) ?? NEVER;
    if (seconds > DAY_SECONDS)
      this.problem(`The duration ${forSeconds} is unknown or too long, so it counts as a day.`);
    return 1000 * Math.min(seconds, DAY_SECONDS);
  }

  /** A trigger `goes` has no formula. */
  #open(): readonly Formula[] {
    const { when, change = when } = this.settings;
    return change ? [new Formula(this.sources, compile(change, when ? "truth" : "any"), this.options)] : [];
  }

  #review(formula: Formula, present: Value | undefined, nowMs: number): void {
    const { sources, settings, options, memory } = this;
    const forMs = 1000 * Math.min(presentSeconds(settings.forSeconds, sources, options) ?? 0, DAY_SECONDS);
    const fromMs = Math.min(Math.max(this.#unseen.fromMs, memory.markMs, nowMs - LOOK_BACK_MS_MAX), nowMs);
    const { samples, isCut } = finish(formula.samples(Math.floor(fromMs) - forMs - 1, formula.presentMs()));
    const spells = spellsOf(samples, settings);
    const [next, missed] = this.review(spells, present, nowMs);
    // A value that only the history has may still last long enough to be reported.
    const { value, sinceMs = 0 } = spells.at(-1) ?? {};
    const leftMs = value === present ? 0 : sinceMs + forMs - nowMs;
    this.#unseen =
      leftMs > 0 ? { fromMs: sinceMs, atMs: sources.time.nowMs() + leftMs } : { fromMs: NEVER, atMs: NEVER };
    if (next !== memory) this.remember(next, missed);
    // A pause that is too long to look through has ended the condition. A deaf automation is the greater danger.
    const latch = isCut || fromMs > memory.markMs ? undefined : next.latch;
    if (wasPaused(next)) this.remember({ latch, markMs: next.armedMs });
  }
}

/** Fires once when an expression has been true for long enough, and again only after it has been false. */
export class ConditionTrigger extends ValueTrigger {
  readonly #formula = this.formulas[0] as Formula;
  readonly #held = new HeldFor(this.sources.time, () => this.forMs());
  /** Each new sample that leaves the condition true shows that it still is. */
  #sampled = this.sources.time.recall(this.#formula.newestMs(this.sources.host.clock.wallMs()));

  protected isNews(value: Value): boolean {
    return value === (this.memory.latch === undefined);
  }

  protected judge(value: Value | undefined, nowMs: number): number {
    const { memory, lateMs, sources } = this;
    const newestMs = this.#formula.newestMs(nowMs);
    const markMs = Math.max(nowMs, newestMs);
    const leftMs = this.#held.leftMs(value === true);
    if (this.#formula.take("changed") <= newestMs) this.#sampled = sources.time.at(Math.min(newestMs, nowMs));
    if (value === false && memory.latch) this.remember({ latch: undefined, markMs });
    if (leftMs > 0) return leftMs;
    const dueMs = Math.max(nowMs + leftMs, this.#sampled.wallMs());
    const isEarlier = dueMs < memory.armedMs;
    const isMissed = isEarlier || nowMs - dueMs > lateMs;
    if ((isEarlier && !this.isOutageUnknown) || memory.latch === "fired" || (isMissed && memory.latch))
      return NEVER;
    const firing = { dueMs, isMissed, stillHolds: !isEarlier, values: this.#formula.liveInputs() };
    this.remember({ latch: isMissed ? "missed" : "fired", markMs }, firing);
    return NEVER;
  }

  protected review(spells: readonly Spell[], present: Value | undefined, nowMs: number): Review {
    const known = this.memory;
    let [memory, missed]: Review = [known, undefined];
    for (const [at, { value, sinceMs, untilMs }] of spells.entries()) {
      if (value === false && memory.latch && sinceMs >= memory.markMs)
        memory = { ...memory, latch: undefined, markMs: sinceMs };
      const isPresent = value === true && present === true && untilMs === NEVER;
      const dueMs = value === true && at > 0 ? sinceMs + this.forMs() : -NEVER;
      if (isPresent) this.#held.assume(dueMs < memory.armedMs ? NEVER : nowMs - sinceMs);
      // If only the history says that the condition has ended since its last run, that is too little for another.
      if (memory.latch || (isPresent && known.latch !== "fired")) continue;
      if (dueMs <= Math.max(memory.markMs, memory.armedMs) || dueMs > Math.min(untilMs, nowMs)) continue;
      memory = { ...memory, latch: isPresent ? "fired" : "missed", markMs: dueMs };
      missed ??= { dueMs, isMissed: true, values: this.#formula.inputsAt(dueMs) };
    }
    return [memory, missed];
  }
}

/** Fires when a value has changed, or when a device has gone offline or online. */
export class ChangeTrigger extends ValueTrigger {
  protected isNews(value: Value): boolean {
    return value !== this.memory.value;
  }

  protected judge(value: Value | undefined, nowMs: number): number {
    const memory = this.#withValue(this.memory, value, nowMs);
    const firing = firingOf(memory);
    if (firing !== undefined && firing.dueMs <= nowMs) {
      const isMissed = value === undefined || nowMs - firing.dueMs > this.lateMs;
      this.remember({ ...memory, pending: undefined }, { ...firing, isMissed });
      return NEVER;
    }
    if (memory !== this.memory) this.remember(memory);
    return (firing?.dueMs ?? NEVER) - nowMs;
  }

  protected review(spells: readonly Spell[], present: Value | undefined, nowMs: number): Review {
    const known = this.memory;
    let [memory, missed]: Review = [known, undefined];
    for (const { value, sinceMs, untilMs } of spells) {
      if (untilMs <= known.markMs) continue;
      if (sinceMs > known.markMs || memory.value === undefined)
        memory = this.#withValue(memory, value, Math.min(Math.max(sinceMs, known.markMs), nowMs));
      const firing = firingOf(memory);
      const isPresent = untilMs === NEVER && value === present && (memory === known || value !== known.value);
      if (isPresent || firing === undefined || firing.dueMs > Math.min(untilMs, nowMs)) continue;
      memory = { ...memory, pending: undefined };
      missed ??= firing;
    }
    // If only the history says that the value has been away, its return is no reason for a run.
    const isBack = present !== undefined && present === known.value && memory.value !== present;
    return [isBack ? { ...memory, value: present, pending: undefined } : memory, missed];
  }

  #withValue(memory: Memory, value: Value | undefined, markMs: number): Memory {
    const from = memory.value;
    if (value === undefined || value === from) return memory;
    const isWanted = isWantedChange(this.settings, [from, value], this.formulas[0]?.words(0) ?? {});
    const seconds = Math.max(Math.round((markMs - memory.markMs) / 1000), 0);
    const pending = isWanted ? { from: from as Value, forMs: this.forMs(), seconds } : undefined;
    return { ...memory, value, markMs, pending };
  }
}

/** Returns what fires if the value stays. */
function firingOf({ pending, value, markMs }: Memory): Firing | undefined {
  if (pending === undefined || value === undefined) return undefined;
  const { from, forMs, seconds } = pending;
  const details = { from, to: value, ...(seconds !== undefined && { seconds }) };
  return {
    dueMs: markMs + forMs,
    isMissed: true,
    values: { "trigger.from": from, "trigger.to": value },
    details,
  };
}

function wasPaused({ markMs, armedMs }: Memory): boolean {
  return markMs < armedMs;
}
