/**
 * What a site stores of its rollouts. No node keeps anything of its own, so any can go on.
 *
 *   rollouts/list                  the newest rollouts: one key, so that no two open ones get one device
 *   rollouts/plan/<plan>/<part>    the devices of one, in the order of its waves
 *   rollouts/notes/<notes>/<part>  what its plan has found beside the devices
 *   rollouts/report/<id>/<device>  written by the node that serves the device
 *   rollouts/release/<id>          written after rollouts/file/<id>/<part>
 */
import type { PlanFinding } from "../../../model/service/rollout-plan.ts";
import type { DevicePhase, RolloutPolicy, RolloutView } from "../../../model/service/rollouts.ts";
import type { ProgramSetting } from "./program-settings.ts";

export const LIST_KEY = "rollouts/list";

export interface Rollout extends Omit<RolloutView, "waves" | "problems" | "watchMs" | "leftOut"> {
  readonly release: string;
  readonly sequence: number;
  /** Without this, a crash of the C firmware around the app says nothing about the release. */
  readonly bringsFirmware?: boolean;
  readonly policy: RolloutPolicy;
  readonly plan: string;
  /** Devices of the plan up to the end of each wave. */
  readonly ends: readonly number[];
  /** Rises with each change of state. */
  readonly step: number;
  /** It was paused or reverted by itself, and somebody should hear of it. */
  readonly isAlarming?: boolean;
  /** It is absent if the plan has nothing to note. */
  readonly notes?: string;
  /** The request's options that also apply to the devices that catch up. */
  readonly force?: boolean;
  readonly revision?: string;
  /** The highest number of a catch-up that has become part of this rollout. No later rollout may get it. */
  readonly lastCatchUp?: number;
}

export interface PlanNotes {
  readonly leftOut: readonly PlanFinding[];
  /** The build that the plan has chosen for each device that reports no revision. */
  readonly revisions: readonly (readonly [device: string, revision: string])[];
}

export interface Figures {
  readonly errors: number;
  readonly restarts: number;
  /** The newest one, in words. */
  readonly crash?: string;
  /** Of the policy's metric, where there were readings. */
  readonly mean?: number;
}

export interface Report {
  readonly phase: DevicePhase;
  /** The last step of the rollout that need not wait for this device any longer. */
  readonly settled?: number;
  /** The board has taken the offer: its "reverted" is news from now on. */
  readonly isBegun?: boolean;
  /** The chip of the board that the report is about, which tells that board from its replacement. */
  readonly chipId?: string;
  /** When the gateway learned that the board had confirmed the release. Reports that 0.6.0 has stored lack it. */
  readonly updatedMs?: number;
  readonly problem?: string;
  readonly before?: Figures;
  /** The settings that the device's C program had before a new firmware. */
  readonly settings?: readonly ProgramSetting[];
  readonly after?: Figures;
}

export function parseList(text: string | undefined): readonly Rollout[] {
  return JSON.parse(text ?? "[]");
}

/** Returns whether the rollout goes on without this device, which says nothing against the release. */
export function isOut({ phase }: Report): boolean {
  return phase === "refused" || phase === "skipped";
}

export function nextIdOf(list: readonly Rollout[]): number {
  return Math.max(0, ...list.map(({ id, lastCatchUp = 0 }) => Math.max(id, lastCatchUp))) + 1;
}

/** Returns whether the devices of its tag catch up. */
export function isInForce({ isKept, state }: Rollout): boolean {
  return isKept === true && state === "done";
}

/** A catch-up that has paused itself waits for devices that are gone again, or that hold the update. */
export function isEndedCatchUp({ catchesUp, state, isAlarming }: Rollout): boolean {
  return catchesUp !== undefined && (state === "done" || (state === "paused" && isAlarming === true));
}

/** Returns whether a report would be stored as it is already. Most are copies, which need not be turned into text. */
export function isStoredAs(report: Report, stored: Report | undefined): boolean {
  if (stored === undefined) return false;
  const keys = Object.keys(report) as (keyof Report)[];
  const isCopy =
    keys.length === Object.keys(stored).length &&
    keys.every((key) => key in stored && report[key] === stored[key]);
  return isCopy || JSON.stringify(report) === JSON.stringify(stored);
}
