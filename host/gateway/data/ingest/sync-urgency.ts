/** Decides which messages may wait for a shared sync (shared-syncs.ts). */
import type { Numbered, Session } from "./session.ts";

/** A device with this many unacknowledged messages could soon fill its outbox. */
const PENDING_MAX = 3;
/** A board that sends this soon after an acknowledgement may have been waiting for it. */
const PROMPT_MS = 100;

/**
 * Only readings wait, because people and automations react to events. An adapter knows whether its sender is
 * patient. For a board, the timing of its messages tells.
 */
export function mayWaitForSync(
  session: Session,
  message: Numbered,
  nowMs: number,
  isPatient = nowMs - session.acknowledgedMs >= PROMPT_MS,
): boolean {
  return isPatient && message.kind === "telemetry" && session.pendingCount < PENDING_MAX;
}
