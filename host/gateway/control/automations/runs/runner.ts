/**
 * One automation for one device. It takes its triggers' news in order, and only it writes its record. So a run is
 * stored together with the trigger's memory of having started it.
 */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../../protocols/dropped-errors.ts";
import type { Dispose } from "../../../../io/seams.ts";
import { readsOf } from "../../../../model/alerts/records.ts";
import { reportError } from "../../../../model/ports.ts";
import { type Automation, DEFAULTS, type RunView } from "../../../../model/service/automations.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import type { Sources } from "../../expressions/sources.ts";
import { isLock as isLockAt } from "../../outputs/device-terms.ts";
import type { Reserve } from "../../reserve.ts";
import type { Moment } from "../../site-time.ts";
import { lateMsOf } from "../short-forms.ts";
import { areHarmless } from "../triggers/harmless-steps.ts";
import { triggersOf } from "../triggers/settings.ts";
import type { Fired, Slot, Trigger, Triggered } from "../triggers/trigger.ts";
import { unknownText } from "../wording.ts";
import { devicesOfAutomation } from "./devices-named.ts";
import { Pacing } from "./pacing.ts";
import { REPLACED, type Records, type RunRecord, STATE_PREFIX, type StateRecord } from "./records.ts";
import { Run, viewOf } from "./run.ts";
import type { RunParts } from "./step-actions.ts";
import { runsHoweverLate } from "./timed-steps.ts";
import { setsOnlyVariables } from "./variable-steps.ts";

/** What all runners of a term share. */
export interface RunnerParts {
  readonly sources: Sources;
  readonly records: Records;
  readonly reserve: Reserve;
  readonly isBrokerUp: () => boolean;
  readonly runners: ReadonlyMap<string, Runner>;
  /** Takes the alerts that have just been stored. */
  readonly onAlerts: (runner: Runner, alerts: StateRecord["alerts"]) => void;
}

interface News {
  readonly slots: readonly Slot[];
  /** With this position, only one slot is stored. So no memory says that a trigger has fired before its run starts. */
  readonly at: number | undefined;
  readonly firing: (Fired & { readonly due: Moment }) | undefined;
}

/** Triggers beyond these raise an alert, and are not recorded one by one. */
const QUEUE_MAX = 256;
/** A waiting run is stored this often, which is all that it can lose in an outage of unknown length. */
const CHECKPOINT_MS = 60_000;
const MISSED = {
  late: "Its trigger was found too late, and old data switches nothing.",
  full: "The queue of triggers that wait for the previous run was full.",
  stale: "An outage or a stuck step has held its trigger in the queue for too long.",
};
export const PROBLEM = "problem";

export class Runner implements Triggered, RunParts {
  readonly sources: Sources;
  readonly name: string;
  readonly device: string;
  readonly record: StateRecord;
  readonly shared: RunnerParts;
  /** It is undefined while the automation is paused, or after it was removed. */
  automation: Automation | undefined;
  run: Run | undefined;
  triggers: readonly Trigger[] = [];
  /** The newest memories of its triggers, which may not be stored yet. */
  slots: readonly Slot[];
  /** Its trigger on the gateway's start has yet to fire. */
  isStartDue = false;
  readonly #queue: News[] = [];
  readonly #pacing: Pacing;
  /** A start is audited after the first attempt at a step, which the audit's own sync would slow down. */
  #unaudited: RunView | undefined;
  #hasProblem = false;
  #isDirty = false;
  #isWorking = false;
  #isWoken = false;
  readonly #saves = { begun: 0, done: 0 };
  #stopAlarm: Dispose | undefined;

  constructor(name: string, device: string, record: StateRecord, shared: RunnerParts) {
    this.sources = shared.sources;
    this.name = name;
    this.device = device;
    this.record = record;
    this.shared = shared;
    this.slots = slotsIn(record);
    this.run = record.run && new Run(record.run, this, this.sources.time.recall(record.run.savedMs));
    this.#pacing = new Pacing(record, this.sources.time);
  }

  get key(): string {
    return `${STATE_PREFIX}${this.name}/${this.device}`;
  }

  get isIdle(): boolean {
    return !this.#isWorking && this.run === undefined && Object.keys(this.record.alerts).length === 0;
  }

  /** Takes the triggers' new memories. With `at`, only that trigger's has changed, and it may have fired. */
  tell(slots: readonly Slot[], at?: number, fired?: Fired): void {
    const queue = this.#queue;
    const isFull = queue.length >= QUEUE_MAX;
    if (isFull && queue.pop()?.firing)
      this.problem("a run was skipped", "Its triggers came faster than its runs could be stored.");
    const counts = fired !== undefined && !this.#isOutOfService(fired);
    const firing = counts ? { ...fired, due: this.sources.time.at(fired.dueMs) } : undefined;
    // After an outage the triggers look one after another, but "on" and "off" must run in their true order.
    const own = queue.findLastIndex((one) => isFull || (one.at ?? at) === at);
    const isLater = (one: News): boolean =>
      counts && one.firing !== undefined && one.firing.dueMs > fired.dueMs;
    const place = queue.findIndex((one, index) => index > own && isLater(one));
    // News that replaces dropped news must store the dropped slot too.
    queue.splice(place < 0 ? queue.length : place, 0, { slots, at: isFull ? undefined : at, firing });
    this.slots = slots;
    this.wake();
  }

  /** Raises the alert AUTOMATION_FAILED. */
  problem(what: string, cause: string): void {
    const { severity = "error" } = this.automation ?? this.run?.record.limits ?? {};
    const summary = `In the automation ${this.name}${this.device && ` of ${this.device}`}, ${what}`;
    const timeMs = this.sources.host.clock.wallMs();
    const count = (this.record.alerts[PROBLEM]?.count ?? 0) + 1;
    this.record.alerts[PROBLEM] = {
      summary,
      cause,
      severity,
      isOver: false,
      timeMs,
      count,
      reads: this.#reads(),
    };
    this.#hasProblem = true;
    this.touch();
  }

  /** A run keeps its steps, so it may use other devices than the automation does after an edit. */
  #reads(): readonly string[] | undefined {
    const { sources, device, automation, run } = this;
    const running = run && { ...run.record.limits, steps: run.record.steps.map(({ step }) => step) };
    if (automation === undefined) return undefined;
    const all = [automation, ...(running ? [running] : [])];
    return readsOf(
      all.flatMap((one) => devicesOfAutomation(sources, one, device)),
      [device],
    );
  }

  /** If it `isMeant` to leave steps out, they raise no alert. */
  cancel(reason: string, isMeant = false): void {
    if (this.record.queued?.splice(0).length) this.#isDirty = true;
    this.run?.cancel(reason, isMeant ? Number.POSITIVE_INFINITY : 0);
    this.wake();
  }

  /** Has the record stored again. Returns a function that says whether that has happened. */
  touch(): () => boolean {
    const { begun } = this.#saves;
    this.#isDirty = true;
    this.wake();
    return () => this.#saves.done > begun;
  }

  wake(): void {
    this.#isWoken = true;
    if (this.#isWorking) return;
    this.#isWorking = true;
    this.#stopAlarm?.();
    // The rest of the batch that woke it must reach the sources first.
    Promise.resolve()
      .then(() => this.#work())
      .catch((error: unknown) => {
        if (error !== REPLACED) reportError(this.sources.host.monitor, "automations", error);
        this.shared.records.end();
      });
  }

  async save(): Promise<void> {
    const { records, onAlerts } = this.shared;
    const savedMs = this.sources.host.clock.wallMs();
    this.#isDirty = false;
    this.record.run = this.run && Object.assign(this.run.record, { ageMs: this.run.ageMs, savedMs });
    this.#pacing.writeTimes();
    const alerts = { ...this.record.alerts };
    this.#saves.begun += 1;
    await records.write(this.key, this.record);
    this.#saves.done = this.#saves.begun;
    onAlerts(this, alerts);
  }

  close(): void {
    this.#stopAlarm?.();
    this.run?.close();
  }

  async #work(): Promise<void> {
    for (;;) {
      this.shared.records.mustLead();
      this.#isWoken = false;
      const { run } = this;
      this.#pacing.ageQueued(lateMsOf(this.automation ?? {}) + CHECKPOINT_MS, run?.isWaiting === true);
      const pauseMs = await run?.advance();
      if (this.#unaudited) this.#audit("automation start", this.#unaudited);
      this.#unaudited = undefined;
      if (pauseMs === 0) continue;
      if (run !== undefined && pauseMs === undefined) await this.#finish(run);
      else if (run === undefined && this.record.queued?.length) await this.#takeQueued();
      else if (this.#queue.length > 0) await this.#take(this.#queue.shift() as News);
      else if (this.#isDirty || (run && run.ageMs - run.record.ageMs >= CHECKPOINT_MS)) await this.save();
      else if (!this.#isWoken) return this.#sleep(pauseMs);
    }
  }

  #sleep(pauseMs: number | undefined): void {
    const { clock } = this.sources.host;
    this.#isWorking = false;
    if (pauseMs === undefined) return;
    this.#stopAlarm = clock.alarm(Math.min(pauseMs, CHECKPOINT_MS), () => this.wake(), { background: true });
  }

  /** Waits until what the triggers have seen is on disk. Otherwise a restart could take the value before for news. */
  async #keepInputs(): Promise<void> {
    const { log, appender, flush } = this.sources.host;
    const { reserve } = this.shared;
    const inputs = this.triggers.flatMap(({ formulas }) => formulas).flatMap(({ sources }) => sources);
    for (const { device } of inputs) flush(device);
    if (inputs.length > 0 && (appender.lastOwnOffset >= log.syncedEnd || reserve.isInUse))
      await reserve.keep(() => log.durable(appender.lastOwnOffset)).catch(ignoring(OUTAGES, DISK_FAILURES));
  }

  async #take({ slots, at, firing }: News): Promise<void> {
    await this.#keepInputs();
    const { automation, record, run: before } = this;
    const [first, ...more] = at === undefined ? slots : slotsIn(record).with(at, slots[at] as Slot);
    Object.assign(record, first);
    record.more = more.length > 0 ? more : undefined;
    this.#isDirty = true;
    if (firing === undefined || automation === undefined || (before && automation.whileRunning === "ignore"))
      return;
    const { due, ...given } = firing;
    const ageMs = Math.max(due.ageMs(), 0);
    if (this.#pacing.isCoolingDown(ageMs, automation.cooldownSeconds)) return;
    const [guard, values] = this.#guard(automation, firing);
    if (guard === false) return;
    const fired = { ...given, values: shortened({ ...firing.values, ...values }) };
    if (firing.isMissed) {
      const isLock = (device: string, state: string): boolean => isLockAt(this.sources.host, device, state);
      const runsLate =
        firing.stillHolds &&
        guard === true &&
        runsHoweverLate({ ...automation, device: this.device, isLock });
      if (!runsLate) return this.#start(automation, fired, ageMs, MISSED.late);
      const steps = automation.steps.map((step) => (step.set ? { always: true, ...step } : step));
      return this.#start({ ...automation, steps }, fired, ageMs);
    }
    if (guard === undefined) return this.#start(automation, fired, ageMs, unknownText("onlyIf", values));
    if (!before || automation.whileRunning !== "queue") return this.#start(automation, fired, ageMs);
    if (!this.#pacing.addQueued(fired)) return this.#start(automation, fired, ageMs, MISSED.full);
  }

  async #takeQueued(): Promise<void> {
    const next = this.record.queued?.shift();
    this.#isDirty = true;
    if (next && this.automation && !this.#isOutOfService(next))
      await this.#start(this.automation, next, 0, next.isStale ? MISSED.stale : undefined);
  }

  #isOutOfService({ device }: Fired): boolean {
    const { row } = this.sources.host;
    return [this.device, device].some((id) => row(id)?.isOutOfService);
  }

  /** Starts a run, or records why it was skipped. */
  async #start(automation: Automation, firing: Fired, ageMs: number, obstacle?: string): Promise<void> {
    const { steps, triggers: _, ...limits } = automation;
    const { host, time } = this.sources;
    const { record, run: before } = this;
    record.runs += 1;
    const run: RunRecord = {
      number: record.runs,
      startedMs: Math.round(firing.dueMs),
      cause: firing.cause,
      values: firing.values,
      limits,
      scope: firing.scope,
      steps: steps.map((step, at) => ({ step, state: "pending", ...(at === 0 && { dueMs: 0 }) })),
      ageMs,
      savedMs: host.clock.wallMs(),
      hasActed: before?.record.hasActed ?? false,
    };
    const reason = obstacle ?? this.#refusal(automation);
    if (reason !== undefined) {
      const what = `a run was skipped${reason.includes("runsPerHour") ? " because of runsPerHour" : ""}`;
      this.problem(what, reason);
      return this.#archive({ ...viewOf(run, this.device), outcome: "skipped", reason, steps: [] });
    }
    before?.handOver(run.steps);
    before?.close();
    this.run = new Run(run, this, time.at(run.savedMs));
    this.#pacing.started(limits.cooldownSeconds ? run.savedMs - ageMs : undefined);
    this.#hasProblem = false;
    this.#unaudited = viewOf(run, this.device);
    if (before === undefined) return;
    const replaced = viewOf(before.record, this.device);
    await this.#archive({ ...replaced, outcome: "cancelled", reason: "A new run took its place." });
  }

  /** Returns the result of `onlyIf`, and its inputs. */
  #guard({ onlyIf, maxAgeSeconds, steps }: Automation, firing: Fired): readonly [unknown, RunView["values"]] {
    if (onlyIf === undefined) return [true, {}];
    const { isMissed, dueMs, scope } = firing;
    const options = { ...scope, device: this.device, maxAgeSeconds, takesDoubt: areHarmless(steps) };
    using formula = new Formula(this.sources, compile(onlyIf, "truth"), options);
    return isMissed ? [formula.at(dueMs), formula.inputsAt(dueMs)] : [formula.live(), formula.liveInputs()];
  }

  /** Returns why no run can start now. Otherwise it counts the run. */
  #refusal(automation: Automation): string | undefined {
    const { whileRunning, steps, runsPerHour = this.#usualRunsPerHour(automation) } = automation;
    const { run } = this;
    // After an edit, the new steps may not switch off what the old ones have switched on.
    const isSame = JSON.stringify(run?.record.steps.map(({ step }) => step)) === JSON.stringify(steps);
    if (run && !(whileRunning === "restart" && run.isReplaceable && isSame))
      return "The previous run had not ended. If that is expected, set whileRunning.";
    return this.#pacing.count(runsPerHour)
      ? undefined
      : `It has run ${runsPerHour} times within an hour. Look for a loop, or raise runsPerHour.`;
  }

  /** A motion light, a mirrored value and a counter all run often without being in a loop. */
  #usualRunsPerHour(automation: Automation): number {
    const starts = triggersOf(automation);
    const isFrequent =
      automation.whileRunning === "restart" ||
      starts.some(({ change }) => change) ||
      automation.steps.some((step) => setsOnlyVariables(this.sources.host, step, this.device));
    return isFrequent ? DEFAULTS.frequentRunsPerHour : DEFAULTS.runsPerHour * starts.length;
  }

  async #finish(run: Run): Promise<void> {
    const view = viewOf(run.record, this.device);
    const problem = this.record.alerts[PROBLEM];
    await this.save();
    await this.#archive(view);
    if (view.outcome === "done" && problem && !this.#hasProblem)
      this.record.alerts[PROBLEM] = { ...problem, isOver: true };
    this.run = undefined;
    this.#isDirty = true;
  }

  async #archive(view: RunView): Promise<void> {
    await this.shared.records.archive(view);
    this.sources.host.meter.count("tardigrade_automation_runs_total", { outcome: view.outcome });
    this.#audit("automation end", view);
  }

  #audit(action: string, { number, cause, values, outcome, reason, steps }: RunView): void {
    const states = steps.map(({ summary, state }) => `${summary}: ${state}`);
    this.sources.host.audit?.add({
      who: `automation ${this.name}`,
      via: "automation",
      action,
      target: this.device || this.name,
      args: { number, cause, values, reason, steps: states },
      outcome: outcome === "running" || outcome === "done" ? "ok" : outcome,
    });
  }
}

function slotsIn({ version, memory, more = [] }: StateRecord): readonly Slot[] {
  return [{ version, memory }, ...more];
}

/** A device's text can be long, and a record's size is limited. */
function shortened(values: RunView["values"]): RunView["values"] {
  return Object.fromEntries(
    Object.entries(values)
      .slice(0, 32)
      .map(([name, value]) => [name, typeof value === "string" ? value.slice(0, 100).toWellFormed() : value]),
  );
}
