/**
 * The state machine that delivers one output. It says when the winner is due to be sent, and what a report
 * means: an answer, the echo of an older write, a default after a restart, or a change at the device.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { growingDelayMs } from "../../../core/policy/growing-delay.ts";
import {
  amend,
  decide,
  decisionIn,
  deliveryName,
  expire,
  isHeld,
  isOff,
  isRunning,
  markApplied,
  ordinaryWinnerOf,
  presentValue,
  put,
  winnerOf,
  withDoubt,
  withdraw,
  withSeen,
} from "../../../model/arbiter/arbiter.ts";
import { type Decision, type Output, SLOTS } from "../../../model/arbiter/decisions.ts";
import { isEqualAnswer, isNearAnswer } from "../../../model/value-answers.ts";
import { timerName } from "./device-timer.ts";
import { assertPhase, NEXT_PHASE, type Phase, type PhaseEvent } from "./phases.ts";
import { Recheck, type Traits } from "./recheck.ts";
import { BY_DEVICE, isAnswered, type Moment, type Report } from "./reports.ts";
import { UnseenChanges } from "./unseen-changes.ts";

export const REPEAT_MS = 5000;
/** A sensor on a radio network takes only a few messages a day, so desired values are repeated seldom. */
const PAUSE_MS_MAX = { desired: 3_600_000, other: 30_000 };
/** Many devices keep their settings in EEPROM, which a write every few seconds would wear out. */
export const REFUSED_MS = 600_000;
/** A device has refused a value when it has answered so many writes with the same other value. */
const REFUSALS = 3;
/** So many corrections within REFUSED_MS raise an alert, and after so many the next ones wait. */
const CORRECTIONS_MAX = { alert: 5, quick: 12 };
/** A device's timer may end this much before the gateway's. */
const EARLY_MS = 5000;
/** A device may show that it has restarted this long after it has reported its defaults. */
export const RESTART_NOTICE_MS = 15_000;
/** A value that has moved, and then stood still for this long, has stopped short. */
const STILL_MS = 45_000;
/** After so many writes without an answer, a device that may be asleep is tried less often. */
const QUICK_SENDS_MAX = 12;
const JUST_STARTED_MS = 90_000;
/** Devices count their uptime in whole seconds, and the message takes a moment to arrive. */
const UPTIME_SLACK_MS = 2000;

export class Delivery {
  /** The value that the device last reported to this node. */
  reported: Value | undefined;
  /** This node has missed no report since then. */
  isWatched = false;
  /** The writes of the present target. */
  sends = 0;
  /** What the last write through an adapter has done with the device's timer. */
  timer: "set" | "unknown" | undefined;
  /** The adapter has not finished the last write, which may be waiting for its bus. */
  isWriting = false;
  /** The board has taken the last write, or has restored its own decision, and has not followed it yet. */
  isWaiting = false;
  /** Why the last write failed. */
  failure: string | undefined;
  /** Since when the output has not been as decided, by the monotonic clock. */
  differsSinceMs: number | undefined;
  /** Names the winner and the ends of the timed decisions. */
  target = "";
  readonly unseen: UnseenChanges;
  #sentMs = Number.NEGATIVE_INFINITY;
  #reportedMs = 0;
  #unanswered: Value[] = [];
  #refusals = 0;
  /** The device has not carried out the last write, for a reason that may pass. */
  #isPostponed = false;
  #phase: Phase = "unsent";
  /** When the phase was last entered. */
  #phaseMs = 0;
  #correctionsMs: number[] = [];
  /** The output before the last change at the device, in case that turns out to be a default. */
  #undo: { readonly output: Output; readonly monotonicMs: number; readonly wasSeen: boolean } | undefined;
  #winnerId = "";
  readonly #recheck: Recheck;
  readonly #traits: Traits;

  constructor(traits: Traits, monotonicMs: number) {
    this.#traits = traits;
    this.unseen = new UnseenChanges(traits);
    this.#recheck = new Recheck(traits, monotonicMs);
  }

  get hasMoved(): boolean {
    return this.#phase === "moving" && this.failure === undefined;
  }

  /** The device has answered one of this node's writes at once, so it does not sleep. */
  get isAwake(): boolean {
    return this.#recheck.isAwake;
  }

  isSafe(value: Value | undefined): boolean {
    return isOff(value) && !this.#traits.isLock;
  }

  /** Returns whether the device may take a long time for this decision, and should not be pressed. */
  isPatient({ id }: Decision): boolean {
    return id === SLOTS.desired && !this.#traits.isPrompt;
  }

  /** Starts again if something else is to be delivered now. */
  aim(output: Output): void {
    const winner = winnerOf(output);
    const target = `${winner && deliveryName(winner)} ${output.decisions.filter(isRunning).map(({ untilMs }) => untilMs)}`;
    if (target === this.target) return;
    const before = decisionIn(output, this.#winnerId);
    if (before !== undefined && this.#mayStay(output, before)) this.#unanswered = [];
    this.#winnerId = winner?.id ?? "";
    this.target = target;
    this.#correctionsMs = [];
    this.#reset();
  }

  /** Returns the monotonic time at which the winner should be sent, or infinity. */
  dueMs(output: Output, winner: Decision, now: Moment): number {
    const { seen } = output;
    const isBoard = now.boot !== undefined;
    if (winner.delivery === "command" || this.isWriting || this.isWaiting) return Number.POSITIVE_INFINITY;
    if (seen !== undefined && isAnswered(output, now.boot)) {
      if (seen.isDifferent && winner.rank === "interlock") return this.#sentMs + this.#pauseMs(winner, true);
      // An app has had its say, and would act on each repetition.
      if (seen.isDifferent)
        return (isBoard || seen.hasMoved) && !isHeld(winner)
          ? Number.POSITIVE_INFINITY
          : this.#sentMs + Math.max(REFUSED_MS, this.#pauseMs(winner));
      const isTimerRight =
        seen.timer === timerName(output, now.wallMs) || (!isBoard && seen.timer === undefined);
      // An older write may have reached the device since, and its report may be lost.
      if (isTimerRight && this.#unanswered.length === 0)
        return isBoard ? Number.POSITIVE_INFINITY : this.#recheck.dueMs(winner);
    }
    if (this.hasMoved) return this.#phaseMs + STILL_MS;
    // Most devices keep their levels through a restart, and writing a level can switch a lamp on.
    if (this.#phase === "restarted" && typeof winner.value !== "boolean")
      return this.#phaseMs + RESTART_NOTICE_MS;
    if (this.sends === 0)
      return this.isContested(now, CORRECTIONS_MAX.quick) ? this.#sentMs + PAUSE_MS_MAX.other : 0;
    if (this.#phase === "lost") return 0;
    return this.#sentMs + (isBoard && !this.#isPostponed ? REPEAT_MS : this.#pauseMs(winner));
  }

  sent(value: Value, { monotonicMs, boot }: Moment): void {
    if (monotonicMs - this.#sentMs >= REPEAT_MS || boot !== undefined) this.#unanswered = [];
    if (this.#unanswered.at(-1) !== value) this.#unanswered = [...this.#unanswered.slice(-16), value];
    this.sends += 1;
    this.#isPostponed = false;
    this.#sentMs = monotonicMs;
    this.#on("write", monotonicMs);
    this.#recheck.sent(monotonicMs);
  }

  /**
   * The last write has failed for a reason that may pass, so the device's old value is no refusal. `isUntouched` says
   * that the device has not carried it out, so a repetition cannot wear it out.
   */
  missed(isUntouched: boolean): void {
    this.#refusals = 0;
    this.#isPostponed = isUntouched;
  }

  /** A board cannot take the winner just now. Its report of the old value comes before or after that answer. */
  postponed(output: Output, { boot, wallMs }: Moment): Output {
    this.#ended();
    return output.seen?.isDifferent ? withSeen(output, { value: output.seen.value, boot }, wallMs) : output;
  }

  /** Reports may be missed from now on. With `hasLeft`, that is only because the device itself has gone. */
  lostSight(monotonicMs: number, hasLeft = false): void {
    this.isWatched = false;
    this.isWaiting = false;
    this.unseen.lostSight(hasLeft);
    this.#recheck.lostSight(monotonicMs);
  }

  mayHideStop(output: Output, { boot, monotonicMs }: Moment): boolean {
    return boot === undefined && !this.isWatched && this.unseen.mayHideStop(output, monotonicMs);
  }

  /** The device has connected again, so the last write may be lost. */
  returned(): void {
    this.#on("reconnect");
  }

  isContested({ monotonicMs }: Moment, most: number = CORRECTIONS_MAX.alert): boolean {
    return this.#correctionsMs.filter((ms) => monotonicMs - ms < REFUSED_MS).length >= most;
  }

  mayUndo({ monotonicMs }: Moment): boolean {
    return this.#undo !== undefined && monotonicMs - this.#undo.monotonicMs < RESTART_NOTICE_MS;
  }

  /** Returns whether a write of another value may have reached the device since its last report. */
  mayHaveChanged(output: Output, value: Value): boolean {
    return this.#unconfirmedValues(output).some((one) => one !== value);
  }

  /** Takes the uptime of a third-party device, and finds out whether it has restarted. */
  started(output: Output, uptimeMs: number, now: Moment): Output {
    const isNew = uptimeMs < JUST_STARTED_MS;
    const mayUndo = (isNew || !this.#undo?.wasSeen) && this.mayUndo(now);
    const undo = mayUndo && winnerOf(output)?.id === SLOTS.device ? this.#undo : undefined;
    // A change that was reported before the device started cannot be its default.
    const startedMs = now.monotonicMs - uptimeMs - UPTIME_SLACK_MS;
    const before = undo !== undefined && undo.monotonicMs >= startedMs ? undo.output : undefined;
    const { seen, doubt } = before ?? output;
    if (seen === undefined || (this.isWatched && !isNew && before === undefined)) return output;
    // A backup lacks what followed the restart, and a person may have stopped the machine then.
    if (doubt?.reason === "restored" && !(before === undefined ? this.isWatched : undo?.wasSeen))
      return output;
    // Without the slack, a start that was handled at once would count again after each gap.
    const bootMs = now.wallMs - uptimeMs - (uptimeMs > 0 ? UPTIME_SLACK_MS : 0);
    const hasRestarted = seen.atMs > now.wallMs ? isNew : bootMs >= seen.atMs;
    this.unseen.hasUptime(hasRestarted);
    if (!hasRestarted) return output;
    this.#undo = undefined;
    const next = this.restarted(
      before === undefined ? output : withoutChange(output, before, now.wallMs),
      now,
    );
    this.aim(next);
    if (next !== output) this.#on("restart", now.monotonicMs);
    return next;
  }

  /**
   * The device has its defaults again. If it had switched itself on, it has also lost its reason for that.
   */
  restarted(output: Output, now: Moment): Output {
    const next = this.unconfirmed(output, now);
    const last = ordinaryWinnerOf(next);
    const isOwnOn = next !== output && last?.source === "device" && last.value === true && !last.isUncertain;
    return isOwnOn ? amend(next, last, { isUncertain: true }, now.wallMs) : next;
  }

  /** Forgets the device's answer, so that the winner is sent again. */
  unconfirmed(output: Output, now: Moment): Output {
    if (output.seen === undefined || (output.seen.answers ?? output.seen.value) === undefined) return output;
    this.#reset();
    this.#unanswered = [];
    return withSeen(output, { boot: now.boot }, now.wallMs);
  }

  take(stored: Output, report: Report, now: Moment): Output {
    const output = this.unseen.take(stored, report, this.mayHideStop(stored, now), now.wallMs);
    this.aim(output);
    const winner = winnerOf(output);
    const isOpen = report.isShared || (report.change === undefined && report.value !== presentValue(winner));
    const hasTaken = this.sends > 0 ? report.isAnswer || this.isWaiting : winner?.isUncertain === true;
    // What the group has just confirmed may be the earlier write, which is no refusal of the winner.
    if (report.isShared && this.isWaiting && !report.isWaiting) this.#ended();
    this.isWaiting = report.isWaiting === true && isOpen && hasTaken;
    const next =
      winner === undefined || presentValue(winner) === undefined || this.isWaiting
        ? output
        : this.#interpret(output, winner, report, now);
    this.reported = report.value;
    this.#reportedMs = now.monotonicMs;
    this.isWatched = true;
    this.#recheck.reported(now.monotonicMs);
    this.#on("report");
    return next;
  }

  /** An interlock that is delivered as a hold is answered for as long as the board reports that hold. */
  takeHold(output: Output, level: boolean, heldAt: boolean | undefined, now: Moment): Output {
    const wasAnswered = isAnswered(output, now.boot) && !output.seen?.isDifferent;
    if (heldAt !== level) return wasAnswered ? this.unconfirmed(output, now) : output;
    return wasAnswered ? markApplied(output, now.wallMs) : this.answered(output, level, false, now);
  }

  /** Takes the last known value for the answer of a device that does not repeat itself. */
  assumed(output: Output, value: Value | undefined, now: Moment): Output {
    const isHidden = isOff(value) && this.mayHideStop(output, now);
    return this.answered(
      isHidden ? this.unseen.withHiddenStop(output, value, now.wallMs) : output,
      value,
      this.hasMoved,
      now,
    );
  }

  /** Notes that the device has answered the winner with this value. */
  answered(output: Output, value: Value | undefined, isDifferent: boolean, now: Moment): Output {
    const { wallMs, boot } = now;
    const applied = isDifferent ? output : markApplied(output, wallMs);
    const timer = boot !== undefined || this.timer === "set" ? timerName(applied, wallMs) : this.timer;
    const answers = deliveryName(winnerOf(applied) as Decision);
    this.#unanswered = [];
    if (!isDifferent) this.#reset();
    return withSeen(
      applied,
      { value, answers, boot, timer, ...(isDifferent && { isDifferent, hasMoved: this.hasMoved }) },
      wallMs,
    );
  }

  #interpret(output: Output, winner: Decision, report: Report, now: Moment): Output {
    const { value, change, isAnswer, mayBeMeasured } = report;
    const { seen } = output;
    const wanted = presentValue(winner) as Value;
    const isNear = isNearAnswer(wanted, value, report.accepts);
    if (change !== undefined && !mayBeMeasured && change.uptimeMs !== seen?.changeUptimeMs) {
      if (isAnswer) this.#unanswered = [];
      return this.#changed(output, report, now);
    }
    // Only a short hello brings a board's last answer into a new boot.
    // Its checksum has shown that nothing has changed.
    const isUnchanged = isAnswer && seen?.boot !== now.boot && isAnswered(output, seen?.boot);
    // After a restore, a write would cancel the timer of a decision that the backup lacks.
    const mayHaveKept =
      isUnchanged ||
      this.#phase === "restarted" ||
      (output.doubt?.reason === "restored" && winner.rank === "ordinary");
    const isKept =
      mayHaveKept && this.sends === 0 && !isAnswered(output, now.boot) && !output.decisions.some(isRunning);
    if ((winner.delivery === "command" || isKept) && isNear) return this.answered(output, value, false, now);
    const isRefused = isAnswered(output, now.boot) && seen?.isDifferent === true;
    if (this.#isPostponed && now.boot !== undefined)
      return isNear ? this.answered(output, value, false, now) : output;
    if (this.sends > 0 && this.#unanswered.length > 0) {
      if (!isAnswer) return output;
      if (now.boot !== undefined)
        return this.answered(output, value, !isNear && !(mayBeMeasured && winner.id === SLOTS.desired), now);
      // The device had confirmed the winner, and has another value when that is repeated.
      if (isHeld(winner) && isAnswered(output, undefined) && !isRefused && !isNear)
        return this.#changed(output, report, now);
      return this.#answerOfAdapter(output, winner, { value, isNear }, now);
    }
    // The state did not exist yet when it was written.
    if (isRefused && seen?.value === undefined && value !== undefined) return this.unconfirmed(output, now);
    if (isRefused && isNear) return this.answered(output, value, false, now);
    if (value === undefined || seen?.value === undefined || value === seen.value) return output;
    if (mayBeMeasured && !isHeld(winner)) return output;
    if (isNear && isAnswered(output, now.boot) && isEqualAnswer(wanted, value))
      return this.answered(output, value, false, now);
    const early = expire(output, now.wallMs, now.wallMs + EARLY_MS);
    if (early !== output && presentValue(winnerOf(early)) === value)
      return this.answered(early, value, false, now);
    if (this.#unconfirmedValues(output).some((one) => isEqualAnswer(one, value)))
      return withSeen(output, { value, boot: now.boot }, now.wallMs);
    return this.#changed(output, report, now);
  }

  #answerOfAdapter(
    output: Output,
    winner: Decision,
    { value, isNear }: { readonly value: Value | undefined; readonly isNear: boolean },
    now: Moment,
  ): Output {
    // After "on, off, on", the first "on" that is reported answers only the first write.
    const at = this.#unanswered.indexOf(value as Value);
    if (at >= 0 && at < this.#unanswered.length - 1) {
      this.#unanswered.splice(0, at + 1);
      return output;
    }
    const isUnchanged = value === this.reported;
    // A near value that the device had before may also mean that the write was lost.
    if (isNear && (at >= 0 || !isUnchanged || this.sends > 1))
      return this.answered(output, value, false, now);
    const distance = (one: Value | undefined): number =>
      typeof one === "number" ? Math.abs(one - Number(presentValue(winner))) : Number.NaN;
    if (distance(value) < distance(this.reported) && !isHeld(winner)) this.#on("progress", now.monotonicMs);
    if (!isUnchanged) this.#refusals = 0;
    if (this.#phase !== "sent") return output;
    if (now.monotonicMs - this.#sentMs >= REPEAT_MS) {
      if (!this.isPatient(winner)) this.returned();
      return output;
    }
    this.#on("otherValue");
    this.#refusals += 1;
    // "Off" is worth trying for as long as it takes.
    return this.#refusals < REFUSALS || this.isSafe(presentValue(winner))
      ? output
      : this.answered(output, value, true, now);
  }

  #changed(stored: Output, report: Report, now: Moment): Output {
    const { value, change, isPolled } = report;
    const { wallMs, monotonicMs, boot } = now;
    const isUncertain = change === undefined && !this.isWatched;
    const earliestMs = isPolled ? Math.ceil(wallMs - (monotonicMs - this.#reportedMs)) : wallMs;
    const atMs = Math.min(change?.atMs ?? (isUncertain ? (stored.seen?.atMs ?? 0) : earliestMs), wallMs);
    // Just after a start, an end from before the change may still be waiting for its run.
    const output = expire(stored, wallMs, atMs);
    const winner = winnerOf(output);
    const seen = { value, boot, changeUptimeMs: change?.uptimeMs };
    if (winner !== undefined && isHeld(winner)) {
      this.#correctionsMs = [...this.#correctionsMs.slice(-CORRECTIONS_MAX.quick), monotonicMs];
      this.#reset();
      return withSeen(output, seen, wallMs);
    }
    // A board says when it has restarted, so its change is no default.
    if (
      isUncertain &&
      boot === undefined &&
      winner !== undefined &&
      this.unseen.isSentAgain(winner, output, report)
    ) {
      this.#reset();
      return withDoubt(withSeen(output, seen, wallMs), "sent-again", wallMs);
    }
    const proposal = { ...BY_DEVICE, value, atMs, ...(isUncertain && { isUncertain }) };
    const next = decide(output, proposal, wallMs, change?.later);
    const won = winnerOf(next) as Decision;
    // A change from before an override has met the decision below that override, which may undo it.
    const below = won.rank === "override" ? winnerOf(withdraw(output, won.id, wallMs)) : undefined;
    if (below !== undefined && isHeld(below)) return withSeen(output, seen, wallMs);
    if (won.id !== SLOTS.device) return withSeen(next, seen, wallMs);
    if (boot === undefined) this.#undo = { output, monotonicMs, wasSeen: !isUncertain };
    const answered = withSeen(
      next,
      { ...seen, answers: deliveryName(won), timer: output.seen?.timer },
      wallMs,
    );
    // An "on" that somebody has pressed may have been lost in a power cut too.
    const wasMeant = winner?.source !== "device" || (winner.atMs > 0 && winner.value === true);
    if (isUncertain && wasMeant) return withDoubt(answered, "unwatched", wallMs);
    if (!isPolled) return answered;
    // A polled device can restart between two polls, and may pass through other values on the way to its default.
    if (winner?.source !== "device") return withDoubt(answered, "replaced", wallMs);
    return output.doubt?.reason === "replaced" ? { ...answered, doubt: output.doubt } : answered;
  }

  /** Returns the values that this node or another may have sent since the last report that counted. */
  #unconfirmedValues(output: Output): readonly Value[] {
    const winner = winnerOf(output);
    // No node has sent the end of a run if the decision that was confirmed before it still wins.
    const outlastsEnds = winner !== undefined && output.seen?.answers === deliveryName(winner);
    const newer = output.decisions.filter(
      (one) =>
        one.revision > (output.seen?.revision ?? 0) &&
        !(one.delivery ?? one.hasYielded) &&
        !(outlastsEnds && one.outcome === "ended") &&
        !this.#mayStay(output, one),
    );
    const isKnownHere = this.isWatched && this.#unanswered.length === 0;
    return isKnownHere
      ? []
      : [...this.#unanswered, ...newer.flatMap((one) => [one.value ?? [], presentValue(one) ?? []].flat())];
  }

  /**
   * If a step that was given up has arrived after all, only "off" undoes it. A door must not unlock again.
   */
  #mayStay(output: Output, { source, rank, outcome, forMs }: Decision): boolean {
    const isGivenUp =
      source === "automation" && rank === "ordinary" && outcome === "withdrawn" && forMs === undefined;
    return isGivenUp && !this.isSafe(presentValue(winnerOf(output)));
  }

  /** With `isQuick`, the pause stays short, whatever the value is and however often it was sent. */
  #pauseMs(winner: Decision, isQuick = this.#isPostponed): number {
    const mayPress = this.#traits.isPrompt || this.sends < QUICK_SENDS_MAX;
    const isUrgent =
      typeof winner.value === "boolean" || winner.giveUpMs !== undefined || winner.rank === "interlock";
    const usual = isQuick || (mayPress && isUrgent) ? PAUSE_MS_MAX.other : REFUSED_MS;
    const most = this.isPatient(winner) ? PAUSE_MS_MAX.desired : usual;
    return growingDelayMs({ first: REPEAT_MS, most }, Math.max(this.sends - 1, 0));
  }

  /** The board has given the write up. If it has kept that for a while, the next one can follow at once. */
  #ended(): void {
    this.missed(true);
    if (this.isWaiting) this.returned();
    this.isWaiting = false;
  }

  #on(event: PhaseEvent, monotonicMs = this.#phaseMs): void {
    const next = NEXT_PHASE[this.#phase][event];
    if (next === undefined) return;
    assertPhase(next, this.sends);
    this.#phase = next;
    this.#phaseMs = monotonicMs;
  }

  #reset(): void {
    this.sends = 0;
    this.#phase = "unsent";
    this.timer = undefined;
    this.isWriting = false;
    this.isWaiting = false;
    this.failure = undefined;
    this.#isPostponed = false;
    this.#refusals = 0;
  }
}

/** Puts back what a supposed change at the device has replaced. */
function withoutChange(output: Output, before: Output, nowMs: number): Output {
  let next = withDoubt(withdraw(output, SLOTS.device, nowMs), before.doubt?.reason, nowMs);
  for (const id of [SLOTS.device, SLOTS.override]) {
    const decision = decisionIn(before, id);
    if (decision !== undefined) next = put(next, decision, nowMs);
  }
  return next;
}
