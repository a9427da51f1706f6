/** Connects one trigger of an automation to its runner, which stores the trigger's memory. */

import { crc32 } from "../../../../../protocols/crc.ts";
import { type Automation, DEFAULTS, type Start } from "../../../../model/service/automations.ts";
import type { FormulaOptions } from "../../expressions/formula.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { Moment, SiteTime } from "../../site-time.ts";
import { DAY_SECONDS } from "../config.ts";
import { presentSeconds } from "../short-forms.ts";
import { triggerText } from "../wording.ts";
import { EventTrigger } from "./event.ts";
import { ScheduleTrigger } from "./schedule.ts";
import { scopeOf, triggersOf } from "./settings.ts";
import type { Firing, Memory, Slot, Trigger, Triggered, TriggerParts } from "./trigger.ts";
import { ChangeTrigger, ConditionTrigger } from "./values.ts";

export interface Arming {
  /** Nobody has looked at the data since this time. */
  readonly fromMs: number;
  /** A trigger that is new, was edited or was paused counts from this time. */
  readonly armedMs: number;
}

/** The two times of each memory that this node has written. Those of any other memory are recalled. */
const MOMENTS = new WeakMap<Memory, { readonly armed: Moment; mark: Moment }>();

/** Returns a slot for each trigger of the settings. One whose settings are the same keeps its memory. */
export function slotsFor(
  settings: Automation,
  before: readonly Slot[],
  armed: Moment,
  time: SiteTime,
): readonly Slot[] {
  const armedMs = armed.wallMs();
  const versions = triggersOf(settings).map((start) => versionOf(start, settings.triggers && start.device));
  return versions.map((version, at) => {
    const {
      latch,
      ids,
      markMs = armedMs,
    } = (!versions.includes(before[at]?.version ?? "") && before[at]?.memory) || {};
    // The latch outlives an edit, so that a new limit does not repeat the last run. After a pause, the history since
    // the mark tells whether the condition has been false.
    const memory = { latch, ids, armedMs, markMs: latch && before[at]?.version === "" ? markMs : armedMs };
    MOMENTS.set(memory, { armed, mark: time.at(memory.markMs) });
    return before.find((one) => one.version === version) ?? { version, memory };
  });
}

export class ArmedTrigger implements TriggerParts, Trigger {
  readonly sources: Sources;
  readonly settings: Start;
  readonly options: FormulaOptions;
  readonly idPrefix: string;
  readonly lateMs: number;
  readonly fromMs: number;
  readonly formulas: Trigger["formulas"];
  /** It does not look, and leaves what happens meanwhile to the trigger that replaces it. */
  isResting = false;
  readonly #runner: Triggered;
  readonly #at: number;
  readonly #trigger: Trigger;
  /** The memory's two times. Those of a schedule belong to the calendar instead. */
  readonly #moments: { readonly armed: Moment; mark: Moment } | undefined;

  constructor(runner: Triggered, automation: Automation, at: number, fromMs: number, sources: Sources) {
    const { lateSeconds = DEFAULTS.lateSeconds, maxAgeSeconds } = automation;
    const settings = triggersOf(automation)[at] as Start;
    const { device = runner.device, when, event, gateway } = settings;
    const { time, watchers } = sources;
    this.sources = sources;
    this.settings = settings;
    this.options = { device, maxAgeSeconds, onlyNews: true, onNews: () => watchers.wake(this) };
    this.idPrefix = device === runner.device ? "" : `${device}/`;
    this.lateMs = lateSeconds * 1000;
    this.fromMs = fromMs;
    this.#runner = runner;
    this.#at = at;
    const { armedMs, markMs } = this.memory;
    const isSchedule = (settings.at ?? settings.everyMinutes) !== undefined;
    this.#moments = isSchedule
      ? undefined
      : (MOMENTS.get(this.memory) ?? { armed: time.recall(armedMs), mark: time.recall(markMs) });
    if (gateway !== undefined) this.#trigger = { formulas: [], look: () => this.#fireAtStart() };
    else if (isSchedule) this.#trigger = new ScheduleTrigger(this);
    else if (when !== undefined) this.#trigger = new ConditionTrigger(this);
    else this.#trigger = event === undefined ? new ChangeTrigger(this) : new EventTrigger(this);
    this.formulas = this.#trigger.formulas;
  }

  get isOutageUnknown(): boolean {
    return this.#moments?.mark.isUnknown ?? false;
  }

  get memory(): Memory {
    return (this.#runner.slots[this.#at] as Slot).memory;
  }

  look(): number | undefined {
    this.#updateTimes();
    return this.isResting ? undefined : this.#trigger.look();
  }

  /** Stores the memory again if its wall times are out of date. */
  #updateTimes(): void {
    const { armed, mark } = this.#moments ?? {};
    if (armed && mark && Math.abs(mark.wallMs() - this.memory.markMs) >= 1)
      this.#tell({ armedMs: armed.wallMs(), markMs: mark.wallMs() });
  }

  event(event: Parameters<NonNullable<Trigger["event"]>>[0]): void {
    if (this.isResting || this.#trigger.event === undefined) return;
    this.look();
    this.#trigger.event(event);
  }

  remember(change: Partial<Memory>, firing?: Firing): void {
    const { markMs = this.memory.markMs } = change;
    if (this.#moments && markMs !== this.memory.markMs) this.#moments.mark = this.sources.time.at(markMs);
    this.#tell(change, firing);
  }

  forMs(): number {
    const { forSeconds } = this.settings;
    const seconds =
      presentSeconds(forSeconds, this.sources, { ...this.options, onlyNews: false }) ??
      Number.POSITIVE_INFINITY;
    if (seconds > DAY_SECONDS)
      this.problem(`The duration ${forSeconds} is unknown or too long, so it counts as a day.`);
    return 1000 * Math.min(seconds, DAY_SECONDS);
  }

  problem(cause: string): void {
    this.#runner.reportTrigger(cause);
  }

  #tell(change: Partial<Memory>, firing?: Firing): void {
    const { slots } = this.#runner;
    const { version, memory } = slots[this.#at] as Slot;
    const { device } = this.options;
    const scope = firing && scopeOf(this.settings, device, firing.details);
    const next = { ...memory, ...change };
    if (this.#moments) MOMENTS.set(next, this.#moments);
    this.#runner.tell(
      slots.with(this.#at, { version, memory: next }),
      this.#at,
      scope && { ...firing, device, scope, cause: triggerText(this.settings) },
    );
  }

  /** The runner remembers that this has fired, because triggers are armed more often than gateways start. */
  #fireAtStart(): undefined {
    if (!this.#runner.isStartDue) return;
    this.#runner.isStartDue = false;
    this.#tell({}, { dueMs: this.sources.host.clock.wallMs(), isMissed: false, values: {} });
  }
}

/** A trigger of version 0.4.0 must keep its checksum, so newer keys count only if they are used. */
function versionOf(start: Start, device: string | undefined): string {
  const { when, forSeconds, event, equals, at, everyMinutes, days, change, from, to, goes } = start;
  const newer = (change ?? goes ?? device) ? [change, from, to, goes, device] : [];
  const keys = [when, forSeconds, event, equals, at, everyMinutes, days, ...newer];
  return crc32(new TextEncoder().encode(JSON.stringify(keys))).toString(36);
}
