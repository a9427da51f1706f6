/** What the reconciler and its two ways to a device, for boards and for adapters, have in common. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Decision, Output } from "../../../model/arbiter/decisions.ts";
import type { Delivery } from "./delivery.ts";

/** A device's timer ends this much after the decision, so that a gateway that is running ends it first. */
export const TIMER_MARGIN_MS = 1000;

/** A decision that the device has not confirmed. */
export interface Unsent {
  /** It switches something off, or belongs to an interlock or to the end of a timed decision. */
  readonly isSafe: boolean;
  readonly state: string;
  readonly value: Value;
  readonly decision: Decision;
  readonly output: Output;
  readonly delivery: Delivery;
  /** It is monotonic. */
  readonly dueMs: number;
}
