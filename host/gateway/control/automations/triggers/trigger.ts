/** What all kinds of trigger have in common. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Automation, RunView, Start, Values } from "../../../../model/service/automations.ts";
import type { Applied } from "../../../data/state/apply-message.ts";
import type { DeviceRow } from "../../../data/state/device-row.ts";
import { LATE_MS } from "../../../data/state/late-data.ts";
import type { Formula } from "../../expressions/formula.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { TriggerScope } from "./settings.ts";

/** What a trigger must remember so that it never fires twice. It is stored together with the run. */
export interface Memory {
  /** When the trigger was armed. Nothing from before starts a run. */
  readonly armedMs: number;
  /** Everything up to this time has been dealt with. */
  readonly markMs: number;
  /** The condition has not been false since it started a run, or since it was found too late for one. */
  readonly latch?: "fired" | "missed" | undefined;
  /** The last events or scheduled times that fired. A step of the clock does not change these ids. */
  readonly ids?: readonly string[];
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

export interface Firing extends Pick<RunView, "cause" | "values"> {
  readonly dueMs: number;
  /** It was found too late, so it only raises an alert. */
  readonly isMissed: boolean;
  /** It may also be one that has had its run, and whose time has moved. */
  readonly isDoubtful?: boolean;
  /** What this kind of trigger adds to `trigger.NAME`. */
  readonly details?: Values;
}

export interface TriggerParts {
  readonly sources: Sources;
  readonly settings: Start;
  readonly device: string;
  /** It keeps the ids of two devices' events apart, since the memory outlives an edit of the device. */
  readonly idPrefix: string;
  readonly lateMs: number;
  readonly maxAgeSeconds: number | undefined;
  /** Returns the present length of `forSeconds`. An unknown one counts as a day, and raises an alert. */
  readonly forMs: () => number;
  readonly problem: (cause: string) => void;
  readonly memory: Memory;
  /** The data that was stored since this time may not have been looked at. */
  readonly fromMs: number;
  /**
   * A clock has been set, so stored times may be out of order. If that was "unwatched", it happened around a
   * restart or a failover, and the memory's times may not fit them either.
   */
  readonly clockStep: "watched" | "unwatched" | undefined;
  /** The only stored events that nobody has looked at, by eventKey(). It is absent if that is unknown. */
  readonly newEvents?: ReadonlySet<string> | undefined;
  /** The `waitingCondition` of each trigger just before the rest that has now ended. */
  readonly waiting?: ReadonlySet<string> | undefined;
  readonly emit: (memory: Memory, firing?: Firing) => void;
  /** Asks for a call of look(). */
  readonly onChange: () => void;
}

export interface Trigger {
  readonly formulas: readonly Formula[];
  /** Names its condition while that is known to be true, but has not lasted long enough. */
  readonly waitingCondition?: string | undefined;
  /** It is called every ten seconds, and returns in how many milliseconds it needs another call. */
  look(): number;
  event?(event: Extract<Applied, { readonly severity: string }>): void;
}

export const IDS_MAX = 32;

/** Returns the oldest time that the data can have which these devices have delivered since `fromMs`. */
export function oldestSince(fromMs: number, rows: readonly (DeviceRow | undefined)[]): number {
  const late = rows.flatMap((row) => row?.late ?? []).filter(({ storedMs }) => storedMs >= fromMs);
  return Math.max(
    Math.floor(late.reduce((oldestMs, one) => Math.min(oldestMs, one.fromMs), fromMs - LATE_MS)),
    0,
  );
}

export function withId(memory: Memory, id: string): Memory {
  return { ...memory, ids: [...(memory.ids ?? []), id].slice(-IDS_MAX) };
}

/** A firing with the device that its trigger watches. */
export type Fired = Firing & { readonly device: string; readonly scope: TriggerScope };

/** The part of a runner (runs/runner.ts) that its triggers use. */
export interface Triggered {
  readonly device: string;
  readonly automation: Automation | undefined;
  readonly record: { readonly run?: object | undefined; readonly lastStartMs?: number | undefined };
  readonly slots: readonly Slot[];
  isStartDue: boolean;
  tell(slots: readonly Slot[], at?: number, firing?: Fired): void;
  reportTrigger(cause: string): void;
  touch(): void;
}
