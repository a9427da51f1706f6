/**
 * The wall clock of a node in a site. The nodes ask each other for the time. If a majority agrees on another
 * time than this machine has, the node uses theirs and raises CLOCK_OFF. The gateway sees that as a clock
 * that was set, and so moves the readings that it has stored since its start (state/run-clocks.ts).
 *
 * Nodes always report their machine's time, never the corrected one, so corrections cannot feed on each
 * other.
 */

import type { ClockQuality } from "../../../../protocols/app-data.ts";
import { heartbeatClock } from "../../../io/heartbeat-clock.ts";
import type { Clock } from "../../../io/seams.ts";
import {
  CLOCK_TOLERANCE_MS,
  isSetTime,
  passedMs,
  STEP_MS_MIN,
  WallSteps,
} from "../../../model/wall-clock.ts";

/** A slower answer says too little about the time. */
const ROUND_TRIP_MS_MAX = 1_000;
const SAMPLE_KEPT_MS = 3_000;
/** A disagreement without a majority is reported after this long, because a third node may still answer. */
const DOUBT_MS = 10_000;

interface Sample {
  readonly node: string;
  /** The other machine's wall clock less the time that has passed here. */
  readonly baseMs: number;
  readonly takenMs: number;
}

export class SiteClock implements Clock {
  readonly monotonicMs: Clock["monotonicMs"];
  readonly alarm: Clock["alarm"];
  readonly heartbeats: Clock | undefined;
  /** Says what is wrong with this machine's clock; undefined if it agrees with the others. */
  problem: string | undefined;
  readonly #machine: Clock;
  readonly #steps: WallSteps;
  readonly #samples = new Map<string, Sample>();
  #correctionMs = 0;
  #agreedMs: number;

  constructor(machine: Clock) {
    this.#machine = machine;
    this.monotonicMs = () => machine.monotonicMs();
    this.alarm = (delayMs, call, options) => machine.alarm(delayMs, call, options);
    this.#steps = new WallSteps(machine);
    this.heartbeats = machine.heartbeats;
    this.#agreedMs = heartbeatClock(this).monotonicMs();
  }

  sleptMs(): number {
    return this.#machine.sleptMs?.() ?? 0;
  }

  wallMs(): number {
    if (this.#correctionMs === 0) return this.#machine.wallMs();
    // Somebody may have set the machine's clock, rightly or not. The site's time stays.
    this.#correctionMs -= this.#steps.look();
    return this.#machine.wallMs() + this.#correctionMs;
  }

  /** The machine's word counts only for its own time, and not for that of the other nodes. */
  async quality(): Promise<ClockQuality> {
    const quality = (await this.#machine.quality?.()) ?? "unknown";
    return this.#correctionMs === 0 ? quality : "unknown";
  }

  machineWallMs(): number {
    return this.#machine.wallMs();
  }

  /** Takes another node's answer to a request that was sent at `askedMs` by the monotonic clock. */
  hear(node: string, { askedMs, wallMs }: { readonly askedMs: number; readonly wallMs: number }): void {
    const takenMs = heartbeatClock(this).monotonicMs();
    const roundTripMs = this.monotonicMs() - askedMs;
    if (roundTripMs < 0 || roundTripMs > ROUND_TRIP_MS_MAX) return;
    this.#samples.set(node, { node, takenMs, baseMs: wallMs + roundTripMs / 2 - passedMs(this.#machine) });
  }

  /** Corrects the clock by the latest answers. `nodeCount` includes this node. */
  judge(own: string, nodeCount: number): void {
    const nowMs = heartbeatClock(this).monotonicMs();
    this.wallMs();
    const machineMs = this.#machine.wallMs();
    const others = [...this.#samples.values()]
      .filter(({ takenMs }) => nowMs - takenMs < SAMPLE_KEPT_MS)
      .map(({ node, baseMs }) => ({ node, aheadMs: baseMs + passedMs(this.#machine) - machineMs }));
    // A machine that has not learnt the time since it started has no say.
    const votes = [0, ...others.map(({ aheadMs }) => aheadMs)].filter((ms) => isSetTime(machineMs + ms));
    const voters = nodeCount - (others.length + 1 - votes.length);
    const agreedMs = votes.find(
      (one) => votes.filter((other) => Math.abs(other - one) <= CLOCK_TOLERANCE_MS).length > voters / 2,
    );
    if (agreedMs !== undefined) this.#correct(Math.round(agreedMs));
    const differing = others.find(
      ({ aheadMs }) => Math.abs(aheadMs - this.#correctionMs) > CLOCK_TOLERANCE_MS,
    );
    if (agreedMs !== undefined || differing === undefined) this.#agreedMs = nowMs;
    const clock = `The clock of node ${own} is`;
    if (Math.abs(this.#correctionMs) > CLOCK_TOLERANCE_MS / 2)
      this.problem = `${clock} ${spanText(-this.#correctionMs)} the other nodes, so the node uses their time`;
    else if (differing !== undefined && nowMs - this.#agreedMs >= DOUBT_MS)
      this.problem = `${clock} ${spanText(-differing.aheadMs)} that of node ${differing.node}, and no majority shows which is right`;
    else this.problem = undefined;
  }

  #correct(correctionMs: number): void {
    const changeMs = Math.abs(correctionMs - this.#correctionMs);
    // The gateway notices only steps of some size, and small ones would follow the jitter of the network.
    if (correctionMs !== 0 && changeMs < 2 * STEP_MS_MIN) return;
    this.#steps.look();
    this.#correctionMs = correctionMs;
  }
}

/** "2 hours ahead of". It is coarse, so that the alert does not change with every answer. */
function spanText(aheadMs: number): string {
  const seconds = Math.abs(aheadMs) / 1000;
  const units = [
    [86_400, "days"],
    [3_600, "hours"],
    [60, "minutes"],
  ] as const;
  const [size, unit] = units.find(([one]) => seconds >= 1.75 * one) ?? [];
  const amount =
    size === undefined
      ? `${Math.max(5, Math.round(seconds / 5) * 5)} seconds`
      : `${Math.round(seconds / size)} ${unit}`;
  return `about ${amount} ${aheadMs > 0 ? "ahead of" : "behind"}`;
}
