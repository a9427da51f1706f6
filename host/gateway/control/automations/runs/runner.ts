/**
 * One automation for one device. It takes its trigger's news in order, and alone writes its record, so a run
 * and the memory that it was started are stored together.
 */

import type { Audit } from "../../../../access/audit.ts";
import type { Dispose } from "../../../../io/seams.ts";
import { reportError } from "../../../../model/ports.ts";
import { type Automation, DEFAULTS, type RunView } from "../../../../model/service/automations.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { Moment } from "../../site-time.ts";
import { triggersOf } from "../triggers/settings.ts";
import type { Fired, Slot } from "../triggers/trigger.ts";
import { unknownText } from "../wording.ts";
import { addNotice } from "./notices.ts";
import { Pacing } from "./pacing.ts";
import {
  REPLACED,
  type Records,
  type RunAlert,
  type RunRecord,
  STATE_PREFIX,
  type StateRecord,
} from "./records.ts";
import { Run, viewOf } from "./run.ts";
import { setsOnlyVariables, stepsToRun } from "./variable-steps.ts";

export interface RunnerParts {
  readonly sources: Sources;
  readonly records: Records;
  readonly audit: Pick<Audit, "add"> | undefined;
  readonly isBrokerUp: () => boolean;
  /** Returns the runners of all automations. */
  readonly runners: () => Iterable<Runner>;
  /** Resolves when what its triggers have seen is on disk. It never rejects. */
  readonly keepInputs: (runner: Runner) => Promise<void>;
  /** Takes the alerts that have just been stored. */
  readonly onAlerts: (runner: Runner, alerts: StateRecord["alerts"]) => void;
}

interface News {
  slots: readonly Slot[];
  /** The position of the only trigger whose slot has changed. */
  readonly at: number | undefined;
  /** The slots without this news. */
  former: readonly Slot[];
  readonly firing?: (Fired & { readonly due: Moment }) | undefined;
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

export class Runner {
  readonly name: string;
  readonly device: string;
  readonly record: StateRecord;
  /** It is undefined while the automation is paused, or after it was removed. */
  automation: Automation | undefined;
  /** The newest memories of its triggers, which may not be stored yet. */
  slots: readonly Slot[];
  /** Its trigger on the gateway's start has yet to fire. */
  isStartDue = false;
  readonly #parts: RunnerParts;
  readonly #queue: News[] = [];
  #run: Run | undefined;
  readonly #pacing: Pacing;
  /** A start is audited after the first attempt at a step, which the audit's own sync would slow down. */
  #unaudited: RunView | undefined;
  #hasProblem = false;
  #isDirty = false;
  #isWorking = false;
  #isWoken = false;
  readonly #saves = { begun: 0, done: 0 };
  #stopAlarm: Dispose | undefined;

  constructor(name: string, device: string, record: StateRecord, parts: RunnerParts) {
    this.name = name;
    this.device = device;
    this.record = record;
    this.slots = [{ version: record.version, memory: record.memory }, ...(record.more ?? [])];
    this.#parts = parts;
    this.#run = record.run && this.#open(record.run, parts.sources.time.recall(record.run.savedMs));
    this.#pacing = new Pacing(record, parts.sources.time);
  }

  get key(): string {
    return `${STATE_PREFIX}${this.name}/${this.device}`;
  }

  get run(): Run | undefined {
    return this.#run;
  }

  get isIdle(): boolean {
    return !this.#isWorking && this.#run === undefined && Object.keys(this.record.alerts).length === 0;
  }

  tell(slots: readonly Slot[], at?: number, firing?: Fired): void {
    const isFull = this.#queue.length >= QUEUE_MAX;
    if (isFull && this.#queue.pop()?.firing)
      this.#problem("a run was skipped", "Its triggers came faster than its runs could be stored.");
    const isIgnored = firing === undefined || this.#isOutOfService(firing);
    this.#enqueue({
      slots,
      at,
      former: this.slots,
      firing: isIgnored ? undefined : { ...firing, due: this.#parts.sources.time.at(firing.dueMs) },
    });
    this.slots = slots;
    this.wake();
  }

  /** After an outage the triggers look one after another, but "on" and "off" must run in their true order. */
  #enqueue(news: News): void {
    const { at = 0, slots, firing } = news;
    const queue = this.#queue;
    const own = queue.findLastIndex((one) => (one.at ?? at) === at);
    const place = queue.findIndex(
      (one, index) => index > own && firing && one.firing && one.firing.dueMs > firing.dueMs,
    );
    const later = place < 0 ? [] : queue.splice(place);
    const slot = slots[at] as Slot;
    // No stored memory may say that a trigger has fired whose run has not started.
    const former = later[0]?.former;
    for (const one of later) {
      one.former = one.former.with(at, slot);
      one.slots = one.slots.with(at, slot);
    }
    queue.push(former ? { ...news, former, slots: former.with(at, slot) } : news, ...later);
  }

  reportTrigger(cause: string): void {
    this.#problem("a trigger does not work", cause);
    this.wake();
  }

  /** If it `isMeant` to leave steps out, they raise no alert. */
  cancel(reason: string, isMeant = false): void {
    if (this.record.queued?.splice(0).length) this.#isDirty = true;
    this.#run?.cancel(reason, isMeant ? Number.POSITIVE_INFINITY : 0);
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
        if (error !== REPLACED) reportError(this.#parts.sources.host.monitor, "automations", error);
        this.#parts.records.end();
      });
  }

  close(): void {
    this.#stopAlarm?.();
    this.#run?.close();
  }

  async #work(): Promise<void> {
    for (;;) {
      this.#parts.records.mustLead();
      this.#isWoken = false;
      const run = this.#run;
      const limitMs = 1000 * (this.automation?.lateSeconds ?? DEFAULTS.lateSeconds) + CHECKPOINT_MS;
      this.#pacing.ageQueued(limitMs, run?.isWaiting === true);
      const pauseMs = await run?.advance();
      if (this.#unaudited) this.#audit("automation start", this.#unaudited);
      this.#unaudited = undefined;
      if (pauseMs === 0) continue;
      if (run !== undefined && pauseMs === undefined) await this.#finish(run);
      else if (run === undefined && this.record.queued?.length) await this.#takeQueued();
      else if (this.#queue.length > 0) await this.#take(this.#queue.shift() as News);
      else if (this.#isDirty || (run && run.ageMs - run.record.ageMs >= CHECKPOINT_MS)) await this.#save();
      else if (!this.#isWoken) return this.#sleep(pauseMs);
    }
  }

  #sleep(pauseMs: number | undefined): void {
    this.#isWorking = false;
    if (pauseMs !== undefined)
      this.#stopAlarm = this.#parts.sources.host.clock.alarm(
        Math.min(pauseMs, CHECKPOINT_MS),
        () => this.wake(),
        { background: true },
      );
  }

  async #save(): Promise<void> {
    const { records, sources, onAlerts } = this.#parts;
    this.#isDirty = false;
    this.record.run =
      this.#run &&
      Object.assign(this.#run.record, { ageMs: this.#run.ageMs, savedMs: sources.host.clock.wallMs() });
    this.#pacing.writeTimes();
    const alerts = { ...this.record.alerts };
    this.#saves.begun += 1;
    await records.write(this.key, this.record);
    this.#saves.done = this.#saves.begun;
    onAlerts(this, alerts);
  }

  async #take({ slots: [first, ...more], firing }: News): Promise<void> {
    // Otherwise a restart could find the value before, and take it for a change.
    await this.#parts.keepInputs(this);
    const { automation, record, run: before } = this;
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
    const obstacle = firing.isMissed
      ? MISSED.late
      : guard === undefined
        ? unknownText("onlyIf", values)
        : undefined;
    if (obstacle || !before || automation.whileRunning !== "queue")
      await this.#start(automation, fired, ageMs, obstacle);
    else if (!this.#pacing.addQueued(fired)) await this.#start(automation, fired, ageMs, MISSED.full);
  }

  async #takeQueued(): Promise<void> {
    const next = this.record.queued?.shift();
    this.#isDirty = true;
    if (next && this.automation && !this.#isOutOfService(next))
      await this.#start(this.automation, next, 0, next.isStale ? MISSED.stale : undefined);
  }

  #isOutOfService({ device }: Fired): boolean {
    const { row } = this.#parts.sources.host;
    return [this.device, device].some((id) => row(id)?.isOutOfService);
  }

  /** Starts a run, or records why it was skipped. */
  async #start(automation: Automation, firing: Fired, ageMs: number, obstacle?: string): Promise<void> {
    const { steps: given, triggers: _, ...limits } = automation;
    const { host } = this.#parts.sources;
    const { record } = this;
    const before = this.#run;
    const steps = stepsToRun(host, given, this.device);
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
    const reason = obstacle ?? this.#refusal({ ...automation, steps });
    if (reason !== undefined) {
      const what = `a run was skipped${reason.includes("runsPerHour") ? " because of runsPerHour" : ""}`;
      this.#problem(what, reason);
      return this.#archive({ ...viewOf(run, this.device), outcome: "skipped", reason, steps: [] });
    }
    // The new run may take another branch, and must still undo what the old one has done.
    for (const [at, one] of run.steps.entries()) if (before?.owes(at)) one.isOwed = true;
    before?.close();
    this.#run = this.#open(run);
    this.#pacing.started(limits.cooldownSeconds ? run.savedMs - ageMs : undefined);
    this.#hasProblem = false;
    this.#unaudited = viewOf(run, this.device);
    if (before)
      await this.#archive({
        ...viewOf(before.record, this.device),
        outcome: "cancelled",
        reason: "A new run took its place.",
      });
  }

  #guard(
    { onlyIf, maxAgeSeconds }: Automation,
    { isMissed, dueMs, scope }: Fired,
  ): readonly [unknown, RunView["values"]] {
    if (onlyIf === undefined) return [true, {}];
    using formula = new Formula(this.#parts.sources, compile(onlyIf, "truth"), {
      ...scope,
      device: this.device,
      maxAgeSeconds,
    });
    return isMissed ? [formula.at(dueMs), formula.inputsAt(dueMs)] : [formula.live(), formula.liveInputs()];
  }

  /** Returns why no run can start now. Otherwise it counts the run. */
  #refusal(automation: Automation): string | undefined {
    const { whileRunning, steps, runsPerHour = this.#usualRunsPerHour(automation) } = automation;
    const run = this.#run;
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
      automation.steps.some((step) => setsOnlyVariables(this.#parts.sources.host, step, this.device));
    return isFrequent ? DEFAULTS.frequentRunsPerHour : DEFAULTS.runsPerHour * starts.length;
  }

  async #finish(run: Run): Promise<void> {
    const [view, problem] = [viewOf(run.record, this.device), this.record.alerts[PROBLEM]];
    await this.#save();
    await this.#archive(view);
    if (view.outcome === "done" && problem && !this.#hasProblem)
      this.record.alerts[PROBLEM] = { ...problem, isOver: true };
    this.#run = undefined;
    this.#isDirty = true;
  }

  async #archive(view: RunView): Promise<void> {
    await this.#parts.records.archive(view);
    this.#parts.sources.host.meter.count("tardigrade_automation_runs_total", { outcome: view.outcome });
    this.#audit("automation end", view);
  }

  #audit(action: string, { number, cause, values, outcome, reason, steps }: RunView): void {
    this.#parts.audit?.add({
      who: `automation ${this.name}`,
      via: "automation",
      action,
      target: this.device || this.name,
      args: {
        number,
        cause,
        values,
        reason,
        steps: steps.map(({ summary, state }) => `${summary}: ${state}`),
      },
      outcome: outcome === "running" || outcome === "done" ? "ok" : outcome,
    });
  }

  #open(record: RunRecord, saved = this.#parts.sources.time.at(record.savedMs)): Run {
    return new Run(
      record,
      {
        ...this.#parts,
        device: this.device,
        save: () => this.#save(),
        changed: () => {
          this.#isDirty = true;
        },
        problem: (what, cause) => this.#problem(what, cause),
        notify: (step, notice) => {
          this.#isDirty = true;
          if (!addNotice(this.record.alerts, step, notice, this.#parts.sources.host.clock.wallMs()))
            this.#problem("a notice was dropped", "Its notices came faster than they could be stored.");
        },
        wake: () => this.wake(),
      },
      saved,
    );
  }

  #problem(what: string, cause: string): void {
    const { severity = "error" } = this.automation ?? this.#run?.record.limits ?? {};
    this.#hasProblem = true;
    this.#raise(PROBLEM, {
      summary: `In the automation ${this.name}${this.device && ` of ${this.device}`}, ${what}`,
      cause,
      severity,
      isOver: false,
    });
  }

  #raise(key: string, alert: Omit<RunAlert, "timeMs" | "count">): void {
    const count = (this.record.alerts[key]?.count ?? 0) + 1;
    this.record.alerts[key] = { ...alert, timeMs: this.#parts.sources.host.clock.wallMs(), count };
    this.#isDirty = true;
  }
}

/** A device's text can be long, and a record's size is limited. */
function shortened(values: RunView["values"]): RunView["values"] {
  return Object.fromEntries(
    Object.entries(values)
      .slice(0, 32)
      .map(([name, value]) => [name, typeof value === "string" ? value.slice(0, 100).toWellFormed() : value]),
  );
}
