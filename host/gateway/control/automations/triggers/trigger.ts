/**
 * What all kinds of trigger have in common. A trigger must not fire twice for one cause, even after a restart or a
 * failover. So it has a memory, which its runner stores in the same write as the run.
 */

import { crc32 } from "../../../../../protocols/crc.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Automation, RunView, Start, Values } from "../../../../model/service/automations.ts";
import type { DeviceRow } from "../../../data/state/device-row.ts";
import { LATE_MS } from "../../../data/state/late-data.ts";
import type { Formula, FormulaOptions } from "../../expressions/formula.ts";
import type { Source } from "../../expressions/source.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { Watcher } from "../../expressions/watchers.ts";
import type { Moment, SiteTime } from "../../site-time.ts";
import { lateMsOf } from "../short-forms.ts";
import { triggerText } from "../wording.ts";
import { areHarmless } from "./harmless-steps.ts";
import { isSchedule, scopeOf, type TriggerScope, triggersOf } from "./settings.ts";

export const LOOK_BACK_MS_MAX = 7 * 86_400_000;
export const IDS_MAX = 32;

/** What a trigger must remember so that it never fires twice. It is stored together with the run. */
export interface Memory {
  /** When the trigger was armed. Nothing from before starts a run. */
  readonly armedMs: number;
  /** Everything up to this time has been dealt with. */
  readonly markMs: number;
  /** The condition has not been false since it started a run, or since it was found too late for one. */
  readonly latch?: "fired" | "missed" | undefined;
  /** The last events or scheduled times that have been dealt with. */
  readonly ids?: readonly string[] | undefined;
  /** The last known value of a trigger that watches changes. It has held since `markMs`. */
  readonly value?: Value | undefined;
  /** The change to that value fires when it has held for `forMs`. The former value lasted `seconds`. */
  readonly pending?: { readonly from: Value; readonly forMs: number; readonly seconds?: number } | undefined;
}

export interface Slot {
  /** Identifies the trigger's settings. It is empty while the automation is paused. */
  readonly version: string;
  readonly memory: Memory;
}

export interface Firing extends Pick<RunView, "values"> {
  readonly dueMs: number;
  /** It was found too late, so it only raises an alert. */
  readonly isMissed: boolean;
  /** It was missed, but is still the last word: no later time of its schedule has come, or its condition is still true. */
  readonly stillHolds?: boolean;
  /** What this kind of trigger adds to `trigger.NAME`. */
  readonly details?: Values;
}

/** A firing with the device that its trigger watches. */
export type Fired = Firing & Pick<RunView, "cause" | "device"> & { readonly scope: TriggerScope };

/** The part of a runner (runs/runner.ts) that its triggers use. */
export interface Triggered {
  readonly sources: Sources;
  readonly device: string;
  readonly automation: Automation | undefined;
  readonly slots: readonly Slot[];
  triggers: readonly Trigger[];
  isStartDue: boolean;
  tell(slots: readonly Slot[], at?: number, firing?: Fired): void;
  problem(what: string, cause: string): void;
}

/** The two times of each memory that this node has written. Those of any other memory are recalled. */
const MOMENTS = new WeakMap<Memory, { readonly armed: Moment; mark: Moment }>();

export abstract class Trigger implements Watcher {
  abstract readonly formulas: readonly Formula[];
  readonly settings: Start;
  /** Its formulas are opened with these. */
  readonly options: FormulaOptions;
  /** It does not look, and leaves what happens meanwhile to the trigger that replaces it. */
  isResting = false;
  protected readonly runner: Triggered;
  protected readonly sources: Sources;
  protected readonly lateMs: number;
  /** The data that was stored since this time may not have been looked at. */
  protected readonly fromMs: number;
  readonly #at: number;
  /** The memory's two times. Those of a schedule belong to the calendar instead. */
  readonly #moments: { readonly armed: Moment; mark: Moment } | undefined;

  constructor(runner: Triggered, automation: Automation, at: number, fromMs: number) {
    const { time, watchers } = runner.sources;
    const { maxAgeSeconds } = automation;
    this.settings = triggersOf(automation)[at] as Start;
    const { device = runner.device } = this.settings;
    const takesDoubt = areHarmless(automation.steps);
    this.options = { device, maxAgeSeconds, takesDoubt, onlyNews: true, onNews: () => watchers.wake(this) };
    this.runner = runner;
    this.sources = runner.sources;
    this.lateMs = lateMsOf(automation);
    this.fromMs = fromMs;
    this.#at = at;
    const { armedMs, markMs } = this.memory;
    if (!isSchedule(this.settings))
      this.#moments = MOMENTS.get(this.memory) ?? { armed: time.recall(armedMs), mark: time.recall(markMs) };
  }

  /** The memory is from before an outage of unknown length, so its times say nothing about the history. */
  get isOutageUnknown(): boolean {
    return this.#moments?.mark.isUnknown ?? false;
  }

  /** The inputs whose doubt alone keeps it from firing. */
  get blocking(): readonly Source[] {
    return [];
  }

  get memory(): Memory {
    return (this.runner.slots[this.#at] as Slot).memory;
  }

  look(): number | undefined {
    const { armed, mark } = this.#moments ?? {};
    // The memory is stored again when the clock has been set.
    if (armed && mark && Math.abs(mark.wallMs() - this.memory.markMs) >= 1)
      this.#tell({ armedMs: armed.wallMs(), markMs: mark.wallMs() });
    return this.isResting ? undefined : this.fireIfDue();
  }

  /** Returns in how many milliseconds the trigger must look again, if its inputs stay. */
  protected abstract fireIfDue(): number | undefined;

  /** Changes the memory. A firing is stored in the same write. */
  protected remember(change: Partial<Memory>, firing?: Firing): void {
    const { markMs = this.memory.markMs } = change;
    if (this.#moments && markMs !== this.memory.markMs) this.#moments.mark = this.sources.time.at(markMs);
    this.#tell(change, firing);
  }

  protected problem(cause: string): void {
    this.runner.problem("a trigger does not work", cause);
  }

  #tell(change: Partial<Memory>, firing?: Firing): void {
    const { slots } = this.runner;
    const { device } = this.options;
    const memory = { ...this.memory, ...change };
    const scope = firing && scopeOf(this.settings, device, firing.details);
    const fired = scope && { ...firing, device, scope, cause: triggerText(this.settings) };
    if (this.#moments) MOMENTS.set(memory, this.#moments);
    this.runner.tell(slots.with(this.#at, { ...(slots[this.#at] as Slot), memory }), this.#at, fired);
  }
}

/** Returns a slot for each trigger of the settings. One whose settings are the same keeps its memory. */
export function slotsFor(
  settings: Automation,
  before: readonly Slot[],
  armedMs: number,
  time: SiteTime,
): Slot[] {
  const versions = triggersOf(settings).map((start) => versionOf(start, settings.triggers && start.device));
  return versions.map((version, at) => {
    const replaced = versions.includes(before[at]?.version ?? "") ? undefined : before[at];
    const { latch, ids, markMs = armedMs } = replaced?.memory ?? {};
    // The latch outlives an edit, so that a new limit does not repeat the last run. After a pause, the history since
    // the mark tells whether the condition has been false.
    const memory = { latch, ids, armedMs, markMs: latch && replaced?.version === "" ? markMs : armedMs };
    MOMENTS.set(memory, { armed: time.at(armedMs), mark: time.at(memory.markMs) });
    return before.find((one) => one.version === version) ?? { version, memory };
  });
}

/** Returns the oldest time that the data can have which these devices have delivered since `fromMs`. */
export function oldestSince(fromMs: number, rows: readonly (DeviceRow | undefined)[]): number {
  const late = rows.flatMap((row) => row?.late ?? []).filter(({ storedMs }) => storedMs >= fromMs);
  return Math.max(
    Math.floor(late.reduce((oldestMs, one) => Math.min(oldestMs, one.fromMs), fromMs - LATE_MS)),
    0,
  );
}

export function withId({ ids = [] }: Memory, id: string): Pick<Memory, "ids"> {
  return { ids: [...ids, id].slice(-IDS_MAX) };
}

/** A trigger of version 0.4.0 must keep its checksum, so newer keys count only if they are used. */
function versionOf(start: Start, device: string | undefined): string {
  const { when, forSeconds, event, equals, at, everyMinutes, days, change, from, to, goes } = start;
  const newer = (change ?? goes ?? device) ? [change, from, to, goes, device] : [];
  const keys = [when, forSeconds, event, equals, at, everyMinutes, days, ...newer];
  return crc32(new TextEncoder().encode(JSON.stringify(keys))).toString(36);
}
