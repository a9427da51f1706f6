/** What all kinds of trigger have in common. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Automation, RunView, Start, Values } from "../../../../model/service/automations.ts";
import type { Applied } from "../../../data/state/apply-message.ts";
import type { DeviceRow } from "../../../data/state/device-row.ts";
import { LATE_MS } from "../../../data/state/late-data.ts";
import type { Formula, FormulaOptions } from "../../expressions/formula.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { Watcher } from "../../expressions/watchers.ts";
import type { TriggerScope } from "./settings.ts";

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
  /** What this kind of trigger adds to `trigger.NAME`. */
  readonly details?: Values;
}

/** A firing with the device that its trigger watches. */
export type Fired = Firing & Pick<RunView, "cause" | "device"> & { readonly scope: TriggerScope };

export interface TriggerParts {
  readonly sources: Sources;
  readonly settings: Start;
  /** Its formulas are opened with these. */
  readonly options: FormulaOptions;
  /** It keeps the ids of two devices' events apart, since the memory outlives an edit of the device. */
  readonly idPrefix: string;
  readonly lateMs: number;
  /** The data that was stored since this time may not have been looked at. */
  readonly fromMs: number;
  readonly memory: Memory;
  /** The memory is from before an outage of unknown length, so its times say nothing about the history. */
  readonly isOutageUnknown?: boolean;
  /** Changes the memory. A firing is stored in the same write. */
  remember(change: Partial<Memory>, firing?: Firing): void;
  /** Returns the present length of `forSeconds`. An unknown one counts as a day, and raises an alert. */
  forMs(): number;
  problem(cause: string): void;
}

export interface Trigger extends Watcher {
  readonly formulas: readonly Formula[];
  event?(event: Extract<Applied, { readonly severity: string }>): void;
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

/** The part of a runner (runs/runner.ts) that its triggers use. */
export interface Triggered {
  readonly device: string;
  readonly automation: Automation | undefined;
  readonly slots: readonly Slot[];
  isStartDue: boolean;
  tell(slots: readonly Slot[], at?: number, firing?: Fired): void;
  reportTrigger(cause: string): void;
}
