/**
 * Reconciles the outputs of one device. Each pass ends what is due, compares the winners with what the device
 * has confirmed, and sends the difference. A pass can be repeated at any time.
 */

import type { Hello, Shadow, Value } from "../../../../protocols/messages.generated.ts";
import type { Dispose } from "../../../io/seams.ts";
import {
  deadlineOf,
  expire,
  finish,
  isDesiredReplaced,
  isHeld,
  isOff,
  markApplied,
  ordinaryWinnerOf,
  presentValue,
  winnerOf,
  withdraw,
} from "../../../model/arbiter/arbiter.ts";
import { type Decision, type Output, type Outputs, SLOTS } from "../../../model/arbiter/decisions.ts";
import { reportError } from "../../../model/ports.ts";
import { isEqualAnswer } from "../../../model/value-answers.ts";
import type { Observation } from "../../data/adapter-writes.ts";
import { isVersionAmbiguous } from "../../data/state/desired-replica.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { afterUnknownOutage, followDeadlines } from "../site-time.ts";
import { AdapterChannel, alwaysAnswers } from "./adapter-channel.ts";
import { BoardChannel } from "./board-channel.ts";
import { boardValueOf, withLastAnswer } from "./board-reports.ts";
import { BoardUnits } from "./board-units.ts";
import { afterFirstReport, afterRemoval, needsReport, needsWriter, withoutRevival } from "./caution.ts";
import type { Unsent } from "./channel.ts";
import { Delivery } from "./delivery.ts";
import { adopt, isAdopted } from "./desired-values.ts";
import { isBoard, isLock, isShared, mayBeMeasured, reportedIn } from "./device-terms.ts";
import { withLapsedAction } from "./given-up.ts";
import { type MinimumTimes, Relays } from "./minimum-times.ts";
import type { ReconcilerParts, Role } from "./reconciler-parts.ts";
import { lockedStatesOf } from "./refusals.ts";
import { type Change, isAnswered, type Moment, type Report } from "./reports.ts";
import { SwitchHolds, withWishUnderHold } from "./switch-holds.ts";
import { nameOf, Witnessed } from "./witnessed.ts";

/** A stand-in that gets no reports writes only this often, because the device may have an owner after all. */
const BLIND_SENDS_MAX = 3;
const NEVER = Number.POSITIVE_INFINITY;
/** The longest time until the next pass. Node's timers overflow after 24 days. */
const ALARM_MS_MAX = 86_400_000;

/** An automation has switched something off without a run. Its run may follow when runs can start again. */
export interface OffWithoutRun {
  readonly atMs: number;
  /** Until this monotonic time, a step of that automation that switches off repeats the same decision. */
  untilMs: number;
}

export class DeviceReconciler {
  readonly id: string;
  /** Nothing is pending, timed or doubtful, so only an event needs a pass. */
  isIdle = false;
  /** They are called after each pass. */
  readonly listeners = new Set<() => void>();
  /** The decisions that wait for the disk before they are sent, by nameOf(). */
  readonly unstored = new Set<string>();
  /** The key is the writer and the state, with a space between them. */
  readonly offsWithoutRun = new Map<string, OffWithoutRun>();
  /** The outputs that are not switched on, because they wait for an input. */
  readonly withheld = new Set<string>();
  /** The outputs whose winner is not sent, because this node may lack a later decision. */
  readonly outdated = new Set<string>();
  readonly units = new BoardUnits(() => this.row);
  readonly relays: Relays;
  readonly holds: SwitchHolds;
  readonly #parts: ReconcilerParts;
  readonly #takeEdit: ReturnType<typeof followDeadlines>;
  readonly #deliveries = new Map<string, Delivery>();
  readonly #witnessed = new Witnessed();
  /** A node that is catching up cannot tell yet what these reports mean. */
  readonly #postponed = new Map<string, Report>();
  /** The states that the device has reported since this node's start. */
  readonly #heard = new Set<string>();
  #board: BoardChannel;
  readonly #adapter: AdapterChannel;
  #alarm: { readonly atMs: number; readonly stop: Dispose } | undefined;
  #isPassQueued = false;
  #isClosed = false;

  constructor(id: string, parts: ReconcilerParts) {
    this.id = id;
    this.#parts = parts;
    this.#takeEdit = followDeadlines(parts.host);
    this.relays = new Relays(parts.host, parts.time, this);
    this.holds = new SwitchHolds(parts.host, id, () => parts.switches.get(id));
    this.#board = new BoardChannel(parts.host, parts.store);
    this.#adapter = new AdapterChannel(parts.host, parts.store, this);
  }

  get row(): DeviceRow {
    return this.#parts.host.row(this.id) as DeviceRow;
  }

  get outputs(): Outputs {
    return this.#parts.book.all(this.id);
  }

  get now(): Moment {
    const { host } = this.#parts;
    const boot = isBoard(host, this.row)
      ? (this.#board.unwelcomed ?? host.openSession(this.id) ?? this.row).helloBoot
      : undefined;
    return { wallMs: Math.floor(host.clock.wallMs()), monotonicMs: host.clock.monotonicMs(), boot };
  }

  deliveryOf(state: string): Delivery {
    const { host } = this.#parts;
    const { row } = this;
    const delivery =
      this.#deliveries.get(state) ??
      new Delivery(
        { isPrompt: isBoard(host, row) || alwaysAnswers(row), isLock: isLock(host, this.id, state) },
        host.clock.monotonicMs(),
      );
    delivery.reported ??= delivery.isWatched ? undefined : reportedIn(row, state);
    this.#deliveries.set(state, delivery);
    return delivery;
  }

  reported(state: string): Value | undefined {
    const delivery = this.#deliveries.get(state);
    return delivery?.isWatched ? delivery.reported : reportedIn(this.row, state);
  }

  minimumsOf(state: string): MinimumTimes | undefined {
    const minimums = this.#parts.minimumsOf(this.id, state);
    return minimums && this.#parts.roleFor(this.id) !== "none" ? minimums : undefined;
  }

  /** Changes an output, after it has been brought up to the present time. */
  change(state: string, edit: (output: Output, nowMs: number) => Output): Output {
    this.#updateDeadlines();
    return this.#parts.book.change(this.id, state, (output, nowMs) => {
      const aligned = this.units.aligned(state, output, nowMs);
      const before = withLapsedAction(aligned, this.#aged(state, aligned, nowMs), nowMs);
      return this.units.aligned(state, this.units.stamped(state, before, edit(before, nowMs)), nowMs);
    });
  }

  /** Notes that this node has seen the decision made or stated again. Returns whether that is new. */
  witness(state: string, decision: Decision | undefined): boolean {
    const { time } = this.#parts;
    return !!decision && this.#witnessed.add(state, decision, time.nowMs() - time.ageOf(decision.atMs));
  }

  /** Reports may be missed from now on. */
  lostSight(hasLeft = false): void {
    const nowMs = this.#parts.host.clock.monotonicMs();
    for (const delivery of this.#deliveries.values()) delivery.lostSight(nowMs, hasLeft);
  }

  /** Returns the outputs with a decision whose reports this node may have missed. */
  unwatched(): readonly string[] {
    return Object.entries(this.outputs).flatMap(([state, output]) =>
      presentValue(winnerOf(output)) === undefined || this.#deliveries.get(state)?.isWatched ? [] : state,
    );
  }

  handedOver(): void {
    this.#deliveries.clear();
    this.relays.forget();
    this.#postponed.clear();
    this.units.forget();
    this.#board = new BoardChannel(this.#parts.host, this.#parts.store);
  }

  /** `refused` is the hello of a board that gets no session, because the log has refused it. */
  greeted(refused?: Hello): void {
    const { now } = this;
    this.#adapter.greeted();
    if (now.boot !== undefined) {
      this.lostSight();
      this.holds.greeted();
      this.units.forget();
      this.#board.greeted(now, refused);
    }
    this.returned();
  }

  /** Sends what is due to a board that wants to sleep, and returns whether something is still on its way. */
  keepsAwake(): boolean {
    this.#board.hasHeardAll();
    this.pass();
    return this.unstored.size > 0 || this.#board.isUnanswered;
  }

  returned(): void {
    for (const delivery of this.#deliveries.values()) delivery.returned();
    this.passSoon();
  }

  takeBoardReport(shadow: Shadow): void {
    const { host } = this.#parts;
    const { now, row } = this;
    const session = this.#board.unwelcomed ?? host.openSession(this.id);
    if (session === undefined) return;
    const startMs = now.wallMs - session.uptime.atLeastUs(now.monotonicMs) / 1000;
    this.#board.reported(shadow, now);
    if (this.#board.unwelcomed) this.holds.takeUnwelcomed(shadow);
    this.units.reported(shadow, session.tables?.states, now.boot);
    for (const state of Object.keys(this.outputs)) {
      const before = this.#parts.book.change(this.id, state, (one, ms) => this.units.aligned(state, one, ms));
      if (this.units.isRetired(state, before)) {
        this.#deliveries.delete(state);
        continue;
      }
      const isAnswer = this.#board.isAnswer(shadow, state);
      const { hasRestarted, uptimeMs, ...told } = boardValueOf(shadow, state, before, { ...now, isAnswer });
      const change = uptimeMs === undefined ? undefined : this.#changeAt(state, uptimeMs, startMs);
      const status = this.holds.statusOf(state);
      if (status?.heldAt !== undefined) {
        this.change(state, (output, nowMs) => withWishUnderHold(output, status, change, nowMs));
        this.#takeHeld(state, { value: status.heldAt, isWaiting: told.isWaiting, isAnswer });
        continue;
      }
      if (hasRestarted)
        this.change(state, (output) => {
          const next = this.deliveryOf(state).restarted(output, now);
          return status === undefined ? withLastAnswer(next, output, told.value, now) : next;
        });
      this.#take(state, {
        ...told,
        isAnswer,
        change,
        // Under a version that this node lacks, another value is one that another node has sent.
        mayBeMeasured:
          mayBeMeasured(host, row, state) &&
          (isAnswer || shadow.version <= this.#parts.store.current(row).version),
      });
    }
    this.passSoon();
  }

  /** The level of a held switch is nobody's decision, even if the interlock has ended before this report. */
  #takeHeld(state: string, report: Report): void {
    this.change(state, (output) =>
      output.seen?.value === report.value ? output : this.deliveryOf(state).unconfirmed(output, this.now),
    );
    this.#take(state, report);
  }

  /** Ages show which decisions came after the change. */
  #changeAt(state: string, uptimeMs: number, startMs: number): Change {
    const { host, book } = this.#parts;
    const atMs = Math.floor(startMs + uptimeMs);
    const changedMs = this.#parts.time.nowMs() - (host.clock.wallMs() - atMs);
    return { uptimeMs, atMs, later: this.#witnessed.lastAfter(state, book.get(this.id, state), changedMs) };
  }

  takeObservation({ states, uptimeMs, pollNow }: Observation): void {
    const before = this.outputs;
    const isPolled = pollNow !== undefined;
    this.#adapter.pollNow = pollNow;
    for (const state of Object.keys(before)) {
      if (uptimeMs !== undefined) {
        const output = this.change(state, (one) => this.deliveryOf(state).started(one, uptimeMs, this.now));
        if (output.seen?.value === undefined && before[state]?.seen?.value !== undefined)
          this.relays.mayHave(state, undefined);
      }
      if (Object.hasOwn(states, state)) this.#take(state, { value: states[state], isAnswer: true, isPolled });
    }
    if (!this.isIdle || this.outputs !== before) this.passSoon();
  }

  /**
   * Takes a change that only a retained message, or another node, has told of. One that is in doubt counts only when
   * the device has had its time to answer.
   */
  takeStoredReport(isUnanswered = false): void {
    for (const [state, output] of Object.entries(this.outputs)) {
      const value = reportedIn(this.row, state);
      if (
        this.deliveryOf(state).isWatched ||
        (!isUnanswered && this.#parts.isInDoubt(this.row, state)) ||
        !isAnswered(output, undefined) ||
        value === output.seen?.value ||
        typeof value !== typeof output.seen?.value
      )
        continue;
      this.#take(state, { value, isAnswer: false });
      this.passSoon();
    }
  }

  /** A report or a hello is still being handled by the link that a pass would send to. */
  passSoon(): void {
    if (this.#isPassQueued) return;
    this.#isPassQueued = true;
    queueMicrotask(() => {
      this.#isPassQueued = false;
      this.pass();
    });
  }

  pass(): void {
    if (this.#isClosed) return;
    try {
      this.#arm(this.#reconcile());
      this.#parts.book.writeSoon(this.id);
    } catch (error) {
      reportError(this.#parts.host.monitor, "outputs", error);
    }
    for (const listener of this.listeners) listener();
  }

  /** Adopts the desired values that have no decision. Returns false if the stored ones are not final yet. */
  adoptDesired(): boolean {
    const { host, store, book } = this.#parts;
    const { row } = this;
    if (!host.ownership.serves(this.id) || host.copies?.isCatchingUp) return false;
    const isAmbiguous = isVersionAmbiguous(row);
    if (store.merge(row)) {
      // Two nodes have used one version, so a different answer may be the answer to the other node.
      for (const [state, output] of isAmbiguous ? Object.entries(this.outputs) : [])
        if (output.seen?.value !== presentValue(winnerOf(output)))
          this.change(state, (before) => this.deliveryOf(state).unconfirmed(before, this.now));
      return false;
    }
    const entries = new Map(Object.entries(store.current(row).entries));
    for (const state of new Set([...entries.keys(), ...Object.keys(this.outputs)])) {
      const stored = entries.get(state);
      if (isAdopted(book.get(this.id, state), stored)) continue;
      const isUncertain = stored !== undefined && this.#parts.isLeftOver(row, state, stored);
      this.change(state, (output, nowMs) => adopt(host, row, { state, stored, isUncertain }, output, nowMs));
    }
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.stop();
  }

  /** Returns the monotonic time of the next pass. */
  #reconcile(): number {
    const { host } = this.#parts;
    const { row, now } = this;
    const role = row.isRemoved ? "none" : this.#parts.roleFor(this.id);
    this.#updateDeadlines();
    this.#forgetPast();
    if (row.isRemoved && host.ownership.serves(this.id))
      for (const state of Object.keys(this.outputs)) this.change(state, afterRemoval);
    if (role === "none") {
      this.isIdle = true;
      return NEVER;
    }
    const isFinal = this.adoptDesired();
    if (!host.copies?.isCatchingUp) for (const [state, report] of this.#postponed) this.#take(state, report);
    this.outdated.clear();
    const all = Object.keys(this.outputs).flatMap((state) => this.#unsentOf(state, role, now));
    // Changes that are being stored together go out together, with one version.
    const unsent = this.unstored.size > 0 && !all.some(({ value }) => isOff(value)) ? [] : all;
    if (isFinal) this.#removeReplaced(now);
    const isComplete = isFinal && this.unstored.size + this.outdated.size === 0;
    const sends = unsent.map(({ delivery }) => delivery.sends);
    const sendMs =
      now.boot === undefined
        ? this.#adapter.send(unsent, isComplete, now)
        : this.#board.send(row, unsent, isComplete, now, this.units.needsReport(this.outputs, now.boot));
    for (const [at, { state, value, delivery }] of unsent.entries())
      if (delivery.sends > (sends[at] as number)) this.relays.mayHave(state, value);
    const mayRelease = role === "owner" && !host.copies?.isCatchingUp;
    // A node that is catching up passes through interlocks that have ended long ago.
    const trusted = host.copies?.isCatchingUp ? this.#witnessed.among(this.outputs) : this.outputs;
    this.#arm(this.holds.send(trusted, all, mayRelease, now));
    const outputs = Object.values(this.outputs);
    const deadlineMs = Math.min(...outputs.flatMap(({ decisions }) => decisions.map(deadlineOf)));
    const isCalm =
      this.outdated.size === 0 &&
      [...this.#deliveries.values()].every((one) => one.differsSinceMs === undefined && !one.mayUndo(now));
    const isAhead = row.reported.version > row.desired.version && host.copies?.hearsAll === false;
    this.isIdle =
      isFinal && isCalm && !isAhead && deadlineMs === NEVER && !outputs.some(({ doubt }) => doubt?.reason);
    return Math.min(sendMs, deadlineMs > now.wallMs ? now.monotonicMs + deadlineMs - now.wallMs : NEVER);
  }

  #unsentOf(state: string, role: Role, now: Moment): readonly Unsent[] {
    const { host } = this.#parts;
    if (this.units.isRetired(state, this.#parts.book.get(this.id, state))) return [];
    const delivery = this.deliveryOf(state);
    const isWitnessed = this.#witnessed.of(state);
    const isCatchingUp = host.copies?.isCatchingUp === true;
    const status = this.holds.statusOf(state);
    // A value may have been decided before its state became read-only.
    const isLocked = lockedStatesOf(host.meanings, this.row).includes(state);
    const output = this.change(state, (stored, nowMs) => {
      const before = delivery.unseen.afterInterlock(stored, this.reported(state), nowMs);
      const level = this.holds.levelFor(state, before);
      if (level !== undefined) return delivery.takeHold(before, level, status?.heldAt, now);
      // After its interlock, a read-only switch is the app's alone again.
      if (status !== undefined && isLocked && winnerOf(before)?.id === SLOTS.device)
        return withdraw(before, SLOTS.device, nowMs);
      if (isAnswered(before, now.boot)) return before.seen?.isDifferent ? before : markApplied(before, nowMs);
      const mayJudge = delivery.isWatched && !delivery.isWaiting && role === "owner" && !isCatchingUp;
      return mayJudge ? withoutRevival(before, delivery.reported, isWitnessed, nowMs) : before;
    });
    delivery.aim(output);
    this.#adapter.pollIfOverruled(state, output);
    const winner = winnerOf(output);
    const isHold = this.holds.levelFor(state, output) !== undefined;
    const restMs = this.relays.restMs(state, winner?.rank, presentValue(winner));
    const wanted = presentValue(winner);
    const isRisky =
      wanted !== undefined &&
      winner?.rank !== "interlock" &&
      !delivery.isSafe(wanted) &&
      !(delivery.isWatched && isEqualAnswer(wanted, delivery.reported));
    const mustWait = isRisky && this.#parts.isWaitingForInput(this.id, state);
    if (isRisky && winner && this.#witnessed.mayBeOutdated(state, winner, host.copies?.incompleteBeforeMs))
      this.outdated.add(state);
    this.withheld[mustWait ? "add" : "delete"](state);
    const isRight =
      restMs > 0 ||
      mustWait ||
      (delivery.isWaiting && winner?.rank !== "interlock" && !isShared(this.row, state)) ||
      presentValue(winner) === undefined ||
      (isLocked && !isHold) ||
      (isAnswered(output, now.boot) && !output.seen?.isDifferent && !delivery.isContested(now));
    delivery.differsSinceMs = isRight ? undefined : (delivery.differsSinceMs ?? now.monotonicMs);
    if (isHold || mustWait) return [];
    const waitMs = Math.max(
      restMs,
      winner?.source === "device" ? this.holds.unconfirmedUntilMs(state) - now.monotonicMs : 0,
    );
    if (waitMs > 0) {
      this.#arm(now.monotonicMs + waitMs);
      return [];
    }
    const actions = output.decisions.filter((one) => one.delivery === "action" && one.outcome === undefined);
    return [
      (!this.outdated.has(state) && winner) || [],
      (winner?.rank ?? "ordinary") === "ordinary" ? actions : [],
    ]
      .flat()
      .flatMap((decision) => {
        const value = presentValue(decision);
        if (value === undefined || isLocked || !this.units.maySend(state, decision, now.boot)) return [];
        if (this.unstored.has(nameOf(state, decision))) return [];
        if (needsWriter(decision, isWitnessed) || (isCatchingUp && !isWitnessed(decision))) return [];
        const hasIt = delivery.isWatched && role === "owner" && isEqualAnswer(value, delivery.reported);
        if ((needsReport(decision, isWitnessed) && !hasIt) || deadlineOf(decision) <= now.wallMs) return [];
        const isSafe =
          delivery.isSafe(value) || decision.rank === "interlock" || decision.outcome === "ended";
        if (role === "stand-in" && (!isSafe || (delivery.sends >= BLIND_SENDS_MAX && !delivery.isWatched)))
          return [];
        // Without a session, older firmware does not report its own changes, and a write would wipe them out.
        if (this.#board.unwelcomed && !delivery.isWatched && !isSafe && !isHeld(decision)) return [];
        const dueMs = decision === winner ? delivery.dueMs(output, decision, now) : 0;
        return dueMs === NEVER ? [] : { state, value, decision, output, delivery, dueMs, isSafe };
      });
  }

  #take(state: string, report: Report): void {
    const { host } = this.#parts;
    const delivery = this.deliveryOf(state);
    this.#postponed.delete(state);
    this.relays.reported(state, report.value);
    if (host.copies?.isCatchingUp && delivery.sends === 0)
      return void this.#postponed.set(state, { ...report, isAnswer: false });
    const { accepts } = host.meanings.ofState(this.row, state);
    const followsPowerLoss = !this.#heard.has(state) && this.#parts.powerLoss.mayHaveHit(this.row);
    const whole = { ...report, accepts, followsPowerLoss, isShared: isShared(this.row, state) };
    this.#heard.add(state);
    this.change(state, (output, nowMs) =>
      afterFirstReport(output, delivery.take(output, whole, this.now), report.value, nowMs),
    );
  }

  /** Takes the desired values that a later decision has replaced out of the shadow. */
  #removeReplaced(now: Moment): void {
    const { store, book } = this.#parts;
    const replaced = Object.keys(store.current(this.row).entries).filter((state) => {
      const output = book.get(this.id, state);
      // An uncertain change may turn out to be another node's desired value.
      return (
        isDesiredReplaced(output) &&
        !ordinaryWinnerOf(output)?.isUncertain &&
        !this.deliveryOf(state).mayUndo(now)
      );
    });
    if (replaced.length > 0 && book.write(this.id) !== undefined)
      store.tryToChange(this.row, Object.fromEntries(replaced.map((state) => [state, null])));
  }

  /**
   * A node ends only the decisions that it has seen made while it is catching up, because it passes through
   * old ones, and just after its start, so that the runs can take their overdue steps in order. An override
   * belongs to no run, and must be over before the first report is read.
   */
  #aged(state: string, output: Output, nowMs: number): Output {
    const { copies, clock } = this.#parts.host;
    if (!copies?.isCatchingUp && clock.monotonicMs() >= this.#parts.runsResumedMs)
      return expire(afterUnknownOutage(output, nowMs), nowMs);
    const isWitnessed = this.#witnessed.of(state);
    const due = output.decisions.find(
      (one) =>
        deadlineOf(one) <= nowMs && (isWitnessed(one) || (one.rank === "override" && !copies?.isCatchingUp)),
    );
    if (due === undefined) return output;
    const next = finish(output, due, deadlineOf(due), nowMs);
    if (isWitnessed(due) && presentValue(winnerOf(next)) !== true) this.witness(state, winnerOf(next));
    return this.#aged(state, next, nowMs);
  }

  #updateDeadlines(): void {
    const edit = this.#takeEdit();
    if (edit === undefined || this.#parts.roleFor(this.id) === "none") return;
    for (const state of Object.keys(this.outputs))
      this.#parts.book.change(this.id, state, (output, nowMs) =>
        edit(output, this.#witnessed.of(state), nowMs),
      );
  }

  #forgetPast(): void {
    const { outputs } = this;
    this.#witnessed.keepOnly(outputs);
    for (const state of this.#deliveries.keys())
      if (!Object.hasOwn(outputs, state)) this.#deliveries.delete(state);
  }

  #arm(atMs: number): void {
    const { clock } = this.#parts.host;
    if (atMs >= (this.#alarm?.atMs ?? NEVER)) return;
    this.#alarm?.stop();
    const ring = (): void => {
      this.#alarm = undefined;
      this.pass();
    };
    const delayMs = Math.min(Math.max(Math.ceil(atMs - clock.monotonicMs()), 1), ALARM_MS_MAX);
    this.#alarm = { atMs, stop: clock.alarm(delayMs, ring, { background: true }) };
  }
}
