/** When readings are sent, and where messages wait while the link is down. */
import { Alarm, AlarmListener } from "./alarm";
import * as tardi from "./tardi";
import { setReadingListener } from "./telemetry";

class BatchTimer implements AlarmListener {
  onAlarm(): void {
    tardi.send_batch();
  }
}
/** A variable of the type BatchTimer would link that class into every app that has an Alarm. */
let timer: AlarmListener | null = null;
let alarm: Alarm | null = null;
let batchMs: u32 = 0;

/**
 * Sends each reading at most `delayMs` after it was recorded, so that the app need not call `sendBatch()`.
 * The readings of that time share one message. Call this in setup() only.
 */
export function sendWithin(delayMs: u32): void {
  timer = new BatchTimer();
  alarm = new Alarm();
  batchMs = delayMs;
  setReadingListener(startTimer);
  // This covers readings that setup() has already recorded.
  startTimer();
}

/** Works like `sendWithin()`, unless that has been called already. */
export function sendWithinByDefault(delayMs: u32): void {
  if (alarm === null) sendWithin(delayMs);
}

/**
 * Sets how long messages wait in RAM without a gateway, before they move to the backlog in flash. A power cut takes
 * at most that much. `saveAfterMs` is 1 s to 1 day, and a minute in an app that does not call this. Returns 0,
 * -ARGUMENT, or -NOT_SUPPORTED on a board without flash for a backlog.
 */
export function keepOffline(saveAfterMs: u32 = 60_000): i32 {
  return tardi.outbox_keep(saveAfterMs);
}

function startTimer(): void {
  const own = changetype<Alarm>(alarm);
  if (!own.isSet) own.set(batchMs, changetype<AlarmListener>(timer));
}
