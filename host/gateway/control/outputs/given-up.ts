/**
 * Notes a decision that is given up after its request was answered. Nobody may be waiting for the result any more, so
 * the note raises OUTPUT_UNCERTAIN. It is stored with the output, and ends like any other doubt.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { decisionIn, withDoubt } from "../../../model/arbiter/arbiter.ts";
import { type Output, SLOTS } from "../../../model/arbiter/decisions.ts";

const CAUSE_CHARS_MAX = 300;

/** Another doubt stays, because it has its alert already, and may keep the output from being switched on. */
export function givenUp(output: Output, value: Value, cause: string, nowMs: number): Output {
  if ((output.doubt?.reason ?? "given-up") !== "given-up") return output;
  const { doubt, ...rest } = withDoubt(output, "given-up", nowMs);
  const lost = { value, cause: cause.slice(0, CAUSE_CHARS_MAX).toWellFormed() };
  return { ...rest, doubt: doubt && { ...doubt, lost } };
}

export function withoutGivenUp(output: Output, nowMs: number): Output {
  return output.doubt?.reason === "given-up" ? withDoubt(output, undefined, nowMs) : output;
}

/** Notes a desired action, such as a step of brightness, whose time has run out between `before` and `after`. */
export function withLapsedAction(before: Output, after: Output, nowMs: number): Output {
  if (after === before) return after;
  const waiting = decisionIn(before, SLOTS.desired);
  if (waiting?.giveUpMs === undefined || waiting.value === undefined) return after;
  if (decisionIn(after, SLOTS.desired)?.outcome !== "withdrawn") return after;
  return givenUp(after, waiting.value, "It could not be sent in time, and would now come too late.", nowMs);
}
