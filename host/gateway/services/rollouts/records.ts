/**
 * What a site stores of its rollouts. No box keeps anything of its own, so any can go on.
 *
 *   rollouts/list                  the newest rollouts: one key, so that no two open ones get one device
 *   rollouts/plan/<plan>/<part>    the devices of one, in the order of its waves
 *   rollouts/report/<id>/<device>  written by the box that serves the device
 *   rollouts/release/<id>          written after rollouts/file/<id>/<part>
 */
import type { DevicePhase, RolloutPolicy, RolloutView } from "../../../model/service/rollouts.ts";

export const LIST_KEY = "rollouts/list";

export interface Rollout extends Omit<RolloutView, "waves" | "problems" | "watchMs"> {
  readonly release: string;
  readonly sequence: number;
  readonly policy: RolloutPolicy;
  readonly plan: string;
  /** Devices of the plan up to the end of each wave. */
  readonly ends: readonly number[];
  /** Rises with each change of state. */
  readonly step: number;
  /** It was paused or reverted by itself, and somebody should hear of it. */
  readonly isAlarming?: boolean;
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
  readonly problem?: string;
  readonly before?: Figures;
  readonly after?: Figures;
}

export function parseList(text: string | undefined): readonly Rollout[] {
  return JSON.parse(text ?? "[]");
}
