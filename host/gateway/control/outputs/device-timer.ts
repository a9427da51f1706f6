/** The timer that a device gets with a timed decision, so that it ends the decision without the gateway. */
import { isRunning, type Next, nextOf, winnerOf } from "../../../model/arbiter/arbiter.ts";
import type { Output } from "../../../model/arbiter/decisions.ts";

export interface Timer extends Next {
  /** A change at the device cancels it, because that ends an override and is the latest decision. */
  readonly yields: boolean;
}

/**
 * Returns what the device's own timer should do. Only the end of a step may switch on without the gateway.
 */
export function timerOf(output: Output, nowMs: number): Timer | undefined {
  const next = nextOf(output, nowMs);
  if (next === undefined || (next.value === true && next.decision.outcome !== "ended")) return undefined;
  // A number that could not be converted to the winner's unit is never sent.
  const { unit = next.decision.unit } = winnerOf(output) ?? {};
  if ((next.decision.unit ?? unit) !== unit) return undefined;
  const isOverrideAlone = output.decisions.every((one) => !isRunning(one) || one.rank === "override");
  return { ...next, yields: isOverrideAlone && next.decision.rank === "ordinary" };
}

export function timerName(output: Output, nowMs: number): string | undefined {
  const timer = timerOf(output, nowMs);
  return timer && `${timer.value}@${timer.atMs}${timer.yields ? " yields" : ""}`;
}
