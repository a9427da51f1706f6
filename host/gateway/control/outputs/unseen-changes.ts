/**
 * A change of an output that nobody has witnessed is either a person's press or the default after a power cut. Taking
 * a press for a power cut starts a machine against that person's stop. This module keeps the evidence of a gap, and
 * decides between the two.
 *
 * An interlock can hide a press. If it engages before the device has reported again, the person's "off" looks like the
 * answer to the interlock, whose end would start the machine. So the device is asked just before such a write. If it
 * says "on", the interlock has stopped it. If its first word is "off", nobody can tell, and that is an unseen change.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import {
  decide,
  isHeld,
  isOff,
  isRunning,
  ordinaryWinnerOf,
  presentValue,
  winnerOf,
  withDoubt,
} from "../../../model/arbiter/arbiter.ts";
import type { Decision, Output } from "../../../model/arbiter/decisions.ts";
import type { Traits } from "./recheck.ts";
import { BY_DEVICE, type Report } from "./reports.ts";

/** A press during the gap has been delivered within this time of the retained message that it replaces. */
const DELIVERED_MS = 15_000;

export class UnseenChanges {
  readonly #isLock: boolean;
  /** Since when a retained or repeated message has said that the output is on, by the monotonic clock. */
  #saidOnMs = Number.POSITIVE_INFINITY;
  /** The device's uptime shows that it has run throughout the last gap. */
  #hasKeptRunning = false;
  /** Since the last report, the gateway or its broker was away. With "restarted", the device has restarted meanwhile. */
  #siteGap: "open" | "restarted" | undefined = "open";
  /** An interlock's "off" has gone out that may hide a stop. This outlasts the interlock, until the device reports. */
  hasWrittenBlind = false;

  constructor({ isLock }: Traits) {
    this.#isLock = isLock;
  }

  /** A gap begins. With `hasLeft`, that is only because the device itself has gone. */
  lostSight(hasLeft: boolean): void {
    if (!hasLeft) this.#siteGap ??= "open";
    this.#hasKeptRunning = false;
    this.#saidOnMs = Number.POSITIVE_INFINITY;
  }

  /** Takes what the device's uptime shows about the gap. */
  hasUptime(hasRestarted: boolean): void {
    this.#hasKeptRunning = !hasRestarted;
    if (hasRestarted) this.#siteGap &&= "restarted";
  }

  /** Takes a value that is not live. That is all that a device which cannot be asked may give for days. */
  repeated(value: Value, monotonicMs: number): void {
    this.#saidOnMs = isOff(value) ? Number.POSITIVE_INFINITY : Math.min(this.#saidOnMs, monotonicMs);
  }

  /** Returns whether the interlock would hide a stop of an output that has not reported since the gap. */
  mayHideStop(output: Output, monotonicMs: number): boolean {
    if (this.#isLock) return false;
    if (this.hasWrittenBlind) return true;
    const [winner, below] = [winnerOf(output), ordinaryWinnerOf(output)];
    // After a restore, the retained message comes from the backup too.
    const isKnownOn = monotonicMs - this.#saidOnMs >= DELIVERED_MS && output.doubt?.reason !== "restored";
    if (winner?.rank !== "interlock" || !isOff(winner.value) || isKnownOn) return false;
    const isFollowed = output.decisions.some(
      ({ rank, outcome }) => rank === "condition" && outcome === undefined,
    );
    const wasOn = !isOff(output.seen?.value ?? false) && !isOff(presentValue(below) ?? false);
    return wasOn && !isFollowed && below !== undefined && !isHeld(below);
  }

  /** Takes a report, which ends the gap. If an interlock or a restart may have hidden a press, a person hears of it. */
  take(output: Output, { value, followsPowerLoss }: Report, mayHideStop: boolean, wallMs: number): Output {
    const hasRestarted = this.#siteGap === "restarted";
    this.#siteGap = undefined;
    this.hasWrittenBlind = false;
    if (followsPowerLoss) return output;
    if (isOff(value) && mayHideStop) return this.withHiddenStop(output, value, wallMs);
    const winner = winnerOf(output);
    if (!hasRestarted || typeof value !== "boolean" || winner === undefined) return output;
    const isSentAgain = !isHeld(winner) && !isRunning(winner) && !winner.isUncertain;
    return isSentAgain && presentValue(winner) === !value && output.doubt?.reason === undefined
      ? withDoubt(output, "sent-again", wallMs)
      : output;
  }

  /** Finds a hidden stop if the interlock has ended before the device has answered, and its last word was "off". */
  afterInterlock(output: Output, lastValue: Value | undefined, wallMs: number): Output {
    const isHidden = this.hasWrittenBlind && winnerOf(output)?.rank !== "interlock" && isOff(lastValue);
    return isHidden ? this.withHiddenStop(output, lastValue, wallMs) : output;
  }

  /** Notes that a person may have stopped the output before its interlock did. A later decision still wins. */
  withHiddenStop(output: Output, value: Value | undefined, wallMs: number): Output {
    this.hasWrittenBlind = false;
    const stop = { ...BY_DEVICE, value, atMs: output.seen?.atMs ?? 0, isUncertain: true };
    const next = decide(output, stop, wallMs);
    return ordinaryWinnerOf(next)?.id === BY_DEVICE.id ? withDoubt(next, "unwatched", wallMs) : output;
  }

  /**
   * Returns whether the winner undoes an unseen change. If the device's uptime does not tell what has happened, "off" is
   * sent again, because that does no harm. Anything else needs the gateway's own loss of power as evidence.
   *
   * A timed decision is never sent again, because its time is unknown. Neither is an open command, one from a backup,
   * or one that could unlock a door.
   */
  isSentAgain(winner: Decision, { doubt }: Output, { followsPowerLoss }: Report): boolean {
    if (this.#isLock || this.#hasKeptRunning || !(followsPowerLoss || isOff(presentValue(winner))))
      return false;
    const isKnown = winner.source !== "device" && !winner.isUncertain && doubt?.reason !== "restored";
    return isKnown && winner.delivery !== "command" && !isRunning(winner);
  }
}
