/**
 * A person may stop a pump during a gap, and an interlock may engage before the device has reported again. Its "off" then
 * looks like the answer to the interlock, whose end would start the pump against that person's stop.
 *
 * So the device is asked just before such a write. If it says "on", the interlock has stopped it. If its first word is
 * "off", nobody can tell, and that counts as an unseen change.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { isHeld, isOff, ordinaryWinnerOf, presentValue, winnerOf } from "../../../model/arbiter/arbiter.ts";
import type { Output } from "../../../model/arbiter/decisions.ts";

/** A press during the gap has been delivered within this time of the retained message that it replaces. */
const DELIVERED_MS = 15_000;

/** All times are monotonic. */
export class HiddenStop {
  /** Since when a retained or repeated message has said that the output is on. */
  #saidOnMs = Number.POSITIVE_INFINITY;

  lostSight(): void {
    this.#saidOnMs = Number.POSITIVE_INFINITY;
  }

  /** Takes a value that is not live. That is all that a device which cannot be asked may give for days. */
  repeated(value: Value, nowMs: number): void {
    this.#saidOnMs = isOff(value) ? Number.POSITIVE_INFINITY : Math.min(this.#saidOnMs, nowMs);
  }

  /** Returns whether the interlock would hide a stop of an output that has not reported since the gap. */
  isPossible(output: Output, nowMs: number): boolean {
    const [winner, below] = [winnerOf(output), ordinaryWinnerOf(output)];
    if (winner?.rank !== "interlock" || !isOff(winner.value) || nowMs - this.#saidOnMs >= DELIVERED_MS)
      return false;
    const isFollowed = output.decisions.some(
      ({ rank, outcome }) => rank === "condition" && outcome === undefined,
    );
    const wasOn = !isOff(output.seen?.value ?? false) && !isOff(presentValue(below) ?? false);
    return wasOn && !isFollowed && below !== undefined && !isHeld(below);
  }
}
