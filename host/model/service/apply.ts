/** Settings of a group as one transaction, and what any device's were at a time. */
import type { Value } from "../../../protocols/messages.generated.ts";

export interface ApplyRequest {
  readonly desired: Readonly<Record<string, Value>>;
  /**
   * An idempotency key. A request that is repeated with it within a day is applied once, and gets the same
   * response.
   */
  readonly id?: string;
}

export interface ApplyReport {
  readonly id: string;
  readonly devices: number;
  /**
   * "committed" means that every device gets the change, even one that is offline for a while. "aborted"
   * means that none does.
   */
  readonly state: "committed" | "aborted";
  readonly reason?: string;
}

/** One part of what is known of a device, and since when it was so. */
export interface PastPart {
  readonly sinceMs: number;
  readonly value: unknown;
}

export const PAST_PARTS = ["firmware", "desired", "reported", "label", "tags", "place"] as const;

/** What was known about a device at an earlier time. A part is absent if no record of that time is kept. */
export type DevicePast = Partial<Record<(typeof PAST_PARTS)[number], PastPart>> & {
  readonly device: string;
  readonly timeMs: number;
};

export interface ApplyService {
  /** Rejects with DEVICE_UNKNOWN, REQUEST_INVALID, IDEMPOTENCY_KEY_REUSED. */
  applyGroup(tag: string, request: ApplyRequest): Promise<ApplyReport>;
  /** What the node that leads it asks of the one that serves a device. */
  applyStep(device: string, id: string): Promise<void>;
  /** Throws DEVICE_UNKNOWN. */
  deviceAt(device: string, timeMs: number): DevicePast;
}
