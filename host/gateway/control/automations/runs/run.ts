/**
 * Takes a run through its steps. A step is recorded as begun before it has any effect, so the node that
 * continues a run knows what it may repeat.
 *
 *   pending ─► begun ─► done
 *      │         ├────► failed
 *      ▼         └────► withdrawing ─► failed     a board must not get a state after it was given up
 *   skipped
 */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../../protocols/dropped-errors.ts";
import { codeOf } from "../../../../model/ports.ts";
import type { ActionResult, RunView, Step } from "../../../../model/service/automations.ts";
import { duration } from "../../../../model/wording/amounts.ts";
import type { Formula } from "../../expressions/formula.ts";
import { HeldFor, type Moment } from "../../site-time.ts";
import { lateMsOf } from "../short-forms.ts";
import { stepText, unknownText } from "../wording.ts";
import { decideBranches, hasSameCondition, isConditional } from "./branches.ts";
import { isAboutNotes } from "./note-steps.ts";
import { isAboutRunners } from "./other-runners.ts";
import type { OwedSteps } from "./owed-steps.ts";
import { REPLACED, type RunRecord, type StepRecord } from "./records.ts";
import { ALWAYS_MS, type RunParts, StepActions } from "./step-actions.ts";
import { endsOf, isWait, type Steps, startsOf, switchesOff } from "./timed-steps.ts";
import { isWatched, setsOnlyVariables } from "./variable-steps.ts";

/**
 * A step that has been tried for this long raises an alert, and no longer holds up the steps with `always`.
 */
const STUCK_MS = 30_000;
/** A step with `onFailure: continue` is not tried again once it has been due for this long. */
const CONTINUE_MS = 3000;
const RETRY_MS = { least: 1000, most: 30_000 };
const LOOK_MS = 10_000;
const NOTE_CHARS_MAX = 200;
/** A step that waits for other runners looks at them this often. */
const RUNNERS_MS = 50;
/** Another attempt would end in the same way. */
const FINAL = /^(REQUEST_INVALID|SHADOW_INVALID|IDEMPOTENCY_KEY_REUSED|PAYLOAD_OVERSIZE)$/;

export function viewOf(run: RunRecord, device: string): RunView {
  const { limits, number, startedMs, cause, values, reason } = run;
  const steps = run.steps.map(({ step, state, endedMs, note }) => ({
    summary: stepText(step, device),
    state,
    endedMs,
    note,
  }));
  const outcome = run.steps.some(isOpen) ? "running" : (run.outcome ?? "done");
  return { automation: limits.name, device, number, startedMs, cause, values, outcome, reason, steps };
}

function isOpen({ endedMs }: StepRecord): boolean {
  return endedMs === undefined;
}

function mayAct({ set, command, publish }: Step): boolean {
  return (set ?? command ?? publish) !== undefined;
}

function isLeftOut({ verdict = true, isOwed }: StepRecord): boolean {
  return verdict !== true && !isOwed;
}

export class Run {
  readonly record: RunRecord;
  readonly #runner: RunParts;
  readonly #actions: StepActions;
  readonly #owed: OwedSteps;
  /** When the run had the age `#savedAgeMs`. */
  readonly #saved: Moment;
  readonly #savedAgeMs: number;
  /** This node's failed attempts at each step, in the run's own time. */
  readonly #tries = new Map<StepRecord, { readonly firstMs: number; nextMs: number; isStuck: boolean }>();
  #awaited: { readonly formula: Formula; readonly held: HeldFor } | undefined;

  constructor(record: RunRecord, runner: RunParts, saved: Moment) {
    this.record = record;
    this.#runner = runner;
    this.#actions = new StepActions(record, runner, () => this.ageMs);
    this.#owed = this.#actions.owed;
    this.#saved = saved;
    this.#savedAgeMs = record.ageMs;
  }

  get ageMs(): number {
    return Math.round(this.#savedAgeMs + this.#saved.ageMs());
  }

  /** No step is under way, so a new run can take this one's place. */
  get isReplaceable(): boolean {
    return this.record.steps.every(({ state }) => state !== "begun" && state !== "withdrawing");
  }

  get isWaiting(): boolean {
    return isWait(this.record.steps.find(isOpen)?.step ?? {});
  }

  /** The steps that would still switch something if the run were cancelled now. */
  get owedActions(): readonly Step[] {
    const { steps, hasActed } = this.record;
    return steps
      .filter((one) => hasActed && isOpen(one) && !isLeftOut(one) && this.#owed.isAlways(one))
      .map(({ step }) => step)
      .filter(mayAct);
  }

  /** The run that takes this one's place may take another branch, and must still undo what this one has done. */
  handOver(next: readonly StepRecord[]): void {
    const { needsRun } = this.#owed;
    for (const [at, one] of this.record.steps.entries()) {
      const heir = next[at];
      if (heir === undefined || !isOpen(one)) continue;
      if (one.setsBack) heir.setsBack = true;
      const isOwed = one.step.always ?? (needsRun && this.#owed.isAlways(one));
      if (isOwed && (one.verdict === true || one.isOwed)) heir.isOwed = true;
    }
  }

  /** Gives up all steps but those that count as `always`. */
  #stop(outcome: "done" | "failed" | "cancelled", reason: string): void {
    if ((this.record.outcome ?? "done") !== "done") return;
    this.record.outcome = outcome;
    this.record.reason = reason;
    this.#runner.touch();
  }

  /** A cancelled run may leave something on, so a step that is lost from `from` on raises an alert. */
  cancel(reason: string, from = 0): void {
    const { outcome, hasActed, steps } = this.record;
    const lost = steps
      .slice(from)
      .filter(isOpen)
      .find((one) => !this.#owed.isAlways(one) && !isWait(one.step) && !isLeftOut(one));
    if (lost && hasActed && outcome === undefined) this.#report(lost, "was skipped", reason);
    this.#stop("cancelled", reason);
  }

  /** Does what is due. Returns how long nothing more will be, or undefined when the run has ended. */
  async advance(): Promise<number | undefined> {
    if (this.#saved.isUnknown) this.#endLastWait();
    let pauseMs: number | undefined;
    let isOvertaking = false;
    /** A device of this list is being tried again, and only the list's other devices may go ahead. */
    let list: number | undefined;
    for (const one of this.record.steps.filter(isOpen)) {
      if (list !== undefined && one.step.list !== list) break;
      const isUnsafe = (): boolean => !isLeftOut(one) && !this.#isSafe(one.step);
      if (isOvertaking && isUnsafe()) break;
      const { onlySafeBecause } = this.record;
      if (onlySafeBecause !== undefined && isUnsafe()) this.cancel(onlySafeBecause);
      if (this.record.outcome !== undefined && !one.step.always && this.#owed.isHeldBack(one)) continue;
      one.dueMs ??= this.ageMs;
      const ownMs = await this.#advance(one, this.ageMs - one.dueMs);
      if (!isOpen(one)) return 0;
      pauseMs = Math.min(pauseMs ?? ownMs, ownMs);
      // A valve that does not answer must not keep the pump running.
      const tries = this.#tries.get(one);
      // Nor does a run-on hold up the steps that do not need it.
      const isRunOn = isWait(one.step) && !one.step.always;
      if (this.record.outcome !== undefined && (tries?.isStuck || isRunOn)) continue;
      if (tries === undefined) break;
      if (this.#switchesOff(one)) isOvertaking = true;
      else if (one.step.list === undefined) break;
      else list = one.step.list;
    }
    return pauseMs;
  }

  /** Returns whether a step may run before an earlier "off" is confirmed. */
  #isSafe(step: Step): boolean {
    const { sources, device } = this.#runner;
    return (
      switchesOff(this.#actions.steps, step) ||
      (step.notify ?? step.publish) !== undefined ||
      isAboutRunners(step) ||
      isAboutNotes(step) ||
      (setsOnlyVariables(sources.host, step, device) && !isWatched(sources, step, device))
    );
  }

  /** After an outage of unknown length, the last steps come too early rather than too late. An "off" stays. */
  #endLastWait(): void {
    const { steps, outcome, hasActed } = this.record;
    const [wait, ...rest] = steps.filter((one) => isOpen(one) && !isLeftOut(one));
    const endsOff = (one: StepRecord): boolean =>
      this.#startsOf(one).some((start) => this.#switchesOff(start));
    if (wait === undefined || !isWait(wait.step) || outcome !== undefined || !hasActed) return;
    if (this.#owed.isInRunOn(wait)) return;
    if (rest.length === 0 || rest.some((one) => !this.#owed.isAlways(one) || endsOff(one))) return;
    const note = "The gateway has started without the right time, so it cannot tell how long it was off.";
    this.#stop("failed", this.#report(wait, "was cut short", note));
  }

  close(): void {
    this.#awaited?.formula.close();
    this.#awaited = undefined;
  }

  async #advance(one: StepRecord, dueForMs: number): Promise<number> {
    const { step, state } = one;
    const { outcome, hasActed, limits } = this.record;
    const tries = this.#tries.get(one);
    const isAlways = this.#owed.isAlways(one);
    const isLate = dueForMs > lateMsOf(limits);
    if (outcome !== undefined && !(isAlways && hasActed) && state !== "withdrawing") return this.#giveUp(one);
    if (isConditional(step) && one.verdict === undefined) await this.#decide(one);
    if (isLeftOut(one)) return this.#leaveOut(one);
    if (isWait(step)) return this.#advanceWait(one, dueForMs);
    // The steps after one with `onFailure: continue` must not follow a withdrawal that has taken hours.
    if (state === "withdrawing" && isLate && outcome === undefined)
      this.#stop("failed", this.#report(one, "has failed", "It could not be withdrawn in time."));
    if (isAlways || state === "withdrawing") {
      if (tries && this.ageMs - tries.firstMs > this.#patienceMs(one)) return this.#fail(one, one.note ?? "");
      if (isLate && isAlways) this.#noteLateness(one, dueForMs);
    } else if (isLate) {
      const unsure = "Its node stopped, so it may or may not have run.";
      if (state === "begun") return this.#abandon(one, "has failed", one.note ?? unsure);
      return this.#abandon(one, "was skipped", one.note ?? `It would have been ${duration(dueForMs)} late.`);
    }
    if (isAboutRunners(step)) return this.#advanceAsking(one);
    if (tries !== undefined && this.ageMs < tries.nextMs) return tries.nextMs - this.ageMs;
    try {
      const { overruled, interruptedBy } = (await this.#actions.perform(one)) ?? {};
      if (overruled !== undefined) return this.#overruled(one, overruled);
      if (state !== "withdrawing")
        one.note = interruptedBy && `During the wait, ${interruptedBy} has set another value.`;
      if (isAlways && tries?.isStuck) this.#reportRecovery(one, dueForMs);
      return this.#end(one, state === "withdrawing" ? "failed" : "done");
    } catch (error) {
      if (error === REPLACED) throw error;
      return this.#retryLater(one, error as Error);
    }
  }

  /** The arbiter delivers the end of a timed decision, so a dead lamp need not keep the next runs from starting. */
  #patienceMs(one: StepRecord): number {
    const owed = this.#owed;
    const isLeftToArbiter = !one.step.always && one.state === "begun" && owed.isTimed(one);
    return isLeftToArbiter && !owed.isInRunOn(one) ? lateMsOf(this.record.limits) : ALWAYS_MS;
  }

  /** In "zone 1 off, zone 2 on", the second step is as late as the first, and must not start anything. */
  #noteLateness(one: StepRecord, lateMs: number): void {
    const { steps, outcome } = this.record;
    const tries = this.#tries.get(one);
    if (tries === undefined) this.#report(one, "is late", `It is ${duration(lateMs)} late, and runs now.`);
    if (tries?.isStuck && outcome === undefined)
      this.#stop("failed", this.#report(one, "has not succeeded yet", one.note ?? ""));
    for (const next of steps.slice(steps.indexOf(one) + 1)) {
      const mayStart = mayAct(next.step) && !this.#switchesOff(next);
      if (mayStart && !this.#owed.isAlways(next)) next.dueMs ??= one.dueMs ?? 0;
    }
  }

  #advanceAsking(one: StepRecord): number {
    const { outcome } = this.record;
    // A run that has stopped itself must not wait for its own end.
    const isDone = this.#actions.askRunners(one) || this.record.outcome !== outcome;
    return isDone ? this.#end(one, "done") : RUNNERS_MS;
  }

  #switchesOff({ step }: StepRecord): boolean {
    return switchesOff(this.#actions.steps, step);
  }

  /** Returns the earlier steps whose states this one sets back. */
  #startsOf(end: StepRecord, run: Steps = this.#actions.steps): readonly StepRecord[] {
    const { steps } = this.record;
    return startsOf(run, steps.indexOf(end)).map((at) => steps[at] as StepRecord);
  }

  /** Decides the branch of a step, and keeps the ends of the timed decisions in step with that. */
  async #decide(one: StepRecord): Promise<void> {
    const { steps, hasActed, outcome } = this.record;
    const at = steps.indexOf(one);
    const before = this.#actions.steps;
    let inputs: RunView["values"] = {};
    const chain = decideBranches(steps, at, (text) => {
      using formula = this.#actions.formulaOf(text, "truth");
      const value = formula.live();
      if (value === undefined) inputs = formula.liveInputs();
      return value;
    });
    this.#runner.touch();
    const taken = steps.filter(({ verdict }) => verdict === true);
    for (const end of steps.slice(at)) {
      const starts = this.#startsOf(end, before).filter((start) => taken.includes(start));
      // This run has other values for the states that the run before it would have set.
      const states = starts.flatMap(({ step }) => Object.keys(step.set ?? {}));
      if (end.step.set && Object.keys(end.step.set).every((state) => states.includes(state)))
        delete end.isOwed;
      // "If dry, on; wait; if dry, off" must end although the soil is wet by then.
      if ((end.step.always ? taken : starts).some((start) => hasSameCondition(steps, start, end)))
        end.isOwed = true;
    }
    if (outcome === undefined) await this.#addEnds(before, at);
    for (const end of chain.filter(isLeftOut)) {
      const starts = this.#startsOf(end, before).filter(({ state }) => state === "done");
      const report = ({ message }: Error) =>
        this.#report(end, "may apply although its condition is false", message);
      if (end.verdict === "unknown" && (starts.length > 0 || end.setsBack || (end.step.always && hasActed)))
        end.isOwed = true;
      else if (outcome === undefined)
        for (const start of starts) await this.#actions.prolong(start, at).catch(report);
    }
    const unknown = chain.find(({ verdict }) => verdict === "unknown");
    if (unknown)
      this.#report(unknown, unknown.isOwed ? "runs to be safe" : "was skipped", unknownText("if", inputs));
  }

  /** In "on; if night, wait; if night, off", the first step gets its end only when the branch is taken. */
  async #addEnds(before: Steps, from: number): Promise<void> {
    const after = this.#actions.steps;
    for (const [at, one] of this.record.steps.entries())
      if (one.state === "done" && endsOf(after, at, from).length > endsOf(before, at, from).length)
        // If this is lost, the run still takes its last step, or raises the alert.
        await this.#actions.prolong(one, from).catch(ignoring(OUTAGES, DISK_FAILURES, "COMMAND_TIMEOUT"));
  }

  #leaveOut(one: StepRecord): number {
    const next = this.record.steps[this.record.steps.indexOf(one) + 1];
    // A step is no less late because the one before it was left out.
    if (next !== undefined) next.dueMs ??= one.dueMs ?? this.ageMs;
    one.note ??= "Its branch was not taken.";
    return this.#end(one, "skipped");
  }

  #advanceWait(one: StepRecord, dueForMs: number): number {
    let leftMs: number;
    try {
      leftMs = this.#actions.secondsOf(one) * 1000 - dueForMs;
    } catch (error) {
      return this.#fail(one, (error as Error).message);
    }
    this.#actions.retime(one, dueForMs);
    const { waitUntil } = one.step;
    return waitUntil === undefined ? this.#wait(one, leftMs) : this.#waitUntil(one, waitUntil, leftMs);
  }

  #wait(one: StepRecord, leftMs: number): number {
    if (leftMs > 0) return leftMs;
    const next = this.record.steps[this.record.steps.indexOf(one) + 1];
    // The next step has been due since the wait's end, however late a node finds that.
    if (next !== undefined) next.dueMs ??= this.ageMs + leftMs;
    return this.#end(one, "done");
  }

  #waitUntil(one: StepRecord, text: string, leftMs: number): number {
    const { forSeconds = 0, onTimeout = "fail" } = one.step;
    this.#awaited ??= {
      formula: this.#actions.formulaOf(text, "truth"),
      held: new HeldFor(this.#runner.sources.time, () => 1000 * forSeconds),
    };
    const { formula, held } = this.#awaited;
    const holdMs = held.leftMs(formula.live() === true);
    if (holdMs <= 0) return this.#wait(one, Math.min(leftMs, 0));
    if (leftMs > 0) return Math.min(leftMs, holdMs, formula.stepMs > 1 ? formula.stepMs : LOOK_MS);
    one.note = `The condition was not met within ${duration(this.#actions.secondsOf(one) * 1000)}.`;
    if (onTimeout === "stop") this.#stop("done", one.note);
    return onTimeout === "fail" ? this.#fail(one, one.note) : this.#wait(one, leftMs);
  }

  /** The next steps may rely on this one, so they run only if it was to make something safe. */
  #overruled(one: StepRecord, { by, rank }: NonNullable<ActionResult["overruled"]>): number {
    const at = this.record.steps.indexOf(one);
    const isEnd = this.#startsOf(one).length > 0;
    const isOff = this.#switchesOff(one);
    const note = `It was overruled by ${rank === "override" ? `an override of ${by}` : by}.`;
    // Whoever has decided later, or has overridden the output, expects the automation to give way.
    const isExpected = rank === "ordinary" || isEnd || (rank === "override" && !isOff);
    one.note = note;
    const reason = isExpected ? note : this.#report(one, "was overruled", note);
    if (isOff && !isEnd && !one.step.always) this.record.onlySafeBecause = reason;
    if (isOff || isEnd || one.step.always) return this.#end(one, "skipped");
    if (isExpected) this.cancel(reason, at + 1);
    else this.#stop("failed", reason);
    return this.#giveUp(one);
  }

  #retryLater(one: StepRecord, error: Error): number {
    const code = codeOf(error);
    const nowMs = this.ageMs;
    const note = error.message.slice(0, NOTE_CHARS_MAX);
    // Setting a state again does no harm, and a device's adapter may only not be ready yet.
    const isFinal =
      FINAL.test(code) || (one.step.set === undefined && /^COMMAND_(REJECTED|OUTCOME_UNKNOWN)$/.test(code));
    const goesOn = one.step.onFailure === "continue" && !one.step.always;
    if (one.state === "withdrawing" && code === "DEVICE_UNKNOWN")
      return goesOn ? this.#end(one, "failed") : this.#fail(one, note);
    if (goesOn && one.state !== "withdrawing" && (isFinal || nowMs - (one.dueMs ?? 0) >= CONTINUE_MS)) {
      this.#report(one, "has failed", note);
      return one.state === "pending" ? this.#end(one, "failed") : this.#giveUp(one);
    }
    if (isFinal && one.state === "begun" && !one.step.always) return this.#abandon(one, "has failed", note);
    if (isFinal) return this.#fail(one, note);
    const tries = this.#tries.get(one) ?? { firstMs: nowMs, nextMs: 0, isStuck: false };
    const pauseMs = Math.min(Math.max(RETRY_MS.least, (nowMs - tries.firstMs) / 100), RETRY_MS.most);
    this.#tries.set(one, tries);
    tries.nextMs = nowMs + pauseMs;
    one.note = note;
    if (tries.isStuck || nowMs - tries.firstMs < STUCK_MS) return pauseMs;
    tries.isStuck = true;
    const reason = this.#report(one, "has not succeeded yet", note);
    if (one.step.always) this.#stop("failed", reason);
    return pauseMs;
  }

  /** Fails the run, and gives up the step. */
  #abandon(one: StepRecord, what: string, note: string): number {
    this.#stop("failed", this.#report(one, what, note));
    return this.#giveUp(one);
  }

  #giveUp(one: StepRecord): number {
    const lost = this.#owed.lostBefore(one);
    if (this.#startsOf(one).length > 0 && this.#switchesOff(one))
      one.note = "What this run has switched on still goes off at its time.";
    else if (lost && !isLeftOut(one))
      this.#report(
        one,
        "was skipped",
        `It must follow step ${this.record.steps.indexOf(lost) + 1}, which was not done.`,
      );
    if (one.state === "pending") return this.#end(one, "skipped");
    if (one.step.set === undefined) return this.#end(one, "failed");
    one.state = "withdrawing";
    this.#runner.touch();
    return 0;
  }

  #fail(one: StepRecord, note: string): number {
    this.#stop("failed", this.#report(one, "has failed", note));
    return this.#end(one, "failed");
  }

  /**
   * The alert stands until the next good run, and must not go on saying that something is still switched on.
   */
  #reportRecovery(one: StepRecord, lateMs: number): void {
    const hasTrouble = (other: StepRecord) =>
      other !== one &&
      (other.step.always ?? other.setsBack) &&
      (other.state === "failed" || (isOpen(other) && this.#tries.has(other)));
    if (!this.record.steps.some(hasTrouble))
      this.#report(one, "has succeeded late", `It was ${duration(lateMs)} late.`);
  }

  /** Raises the alert, and returns its text. */
  #report(one: StepRecord, what: string, note: string): string {
    const step = `${this.record.steps.indexOf(one) + 1} (${stepText(one.step, this.#runner.device)}) ${what}`;
    one.note = note;
    this.#runner.problem(`step ${step}`, note);
    return `Step ${step}.`;
  }

  #end(one: StepRecord, state: StepRecord["state"]): number {
    one.state = state;
    one.endedMs = this.#runner.sources.host.clock.wallMs();
    one.values = undefined;
    one.ticket = undefined;
    this.close();
    this.#runner.touch();
    return 0;
  }
}
