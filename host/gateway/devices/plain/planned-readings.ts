/** Stores the readings of a message whose shape has a plan (waiting-readings.ts), without decoding it. */
import type { Clock } from "../../../io/seams.ts";
import type { PlainDevice } from "./plain-device.ts";
import type { Received } from "./plain-devices.ts";

export interface PlannedReadings {
  readonly device: string;
  readonly metrics: readonly string[];
  readonly values: readonly number[];
}

/** Returns a promise that they are on the disk, if the sender waits for that. Throws QUEUE_FULL. */
export function storePlanned(
  { port, messages }: PlainDevice,
  { metrics, values }: PlannedReadings,
  { decode, delivery: { topic, payload, hold }, waitedMs }: Received,
  clock: Clock,
): Promise<void> | undefined {
  const timeMs = clock.wallMs() - waitedMs;
  port.heard();
  if (hold !== undefined) port.reserve();
  port.setPatient?.(true, waitedMs);
  port.message({ readings: values.length, timeMs, isDeviceTime: false }, () => {
    for (let at = 0; at < values.length; at += 1)
      port.reading(metrics[at] as string, values[at] as number, timeMs, false, false);
  });
  messages.add({
    topic,
    payload,
    timeMs,
    isRetained: false,
    statesMs: timeMs,
    decode,
    note: undefined,
    isStored: true,
  });
  return hold === undefined ? undefined : port.stored();
}
