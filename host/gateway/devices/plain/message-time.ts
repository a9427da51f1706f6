/** Decides when the values of a third-party message were measured. */
import { timeOfLocal } from "../../../core/time-zone.ts";
import { BELIEVED_FROM_MS, isSetTime } from "../../../model/wall-clock.ts";
import { BACKFILL_DAYS } from "../links/proxy-port.ts";
import type { PayloadTime } from "./payload-time.ts";

/**
 * A time this close to the arrival is the arrival, given in whole seconds or by a clock that is a little off.
 */
export const LIVE_MS = 2000;
/** A time further ahead than this comes from a wrong clock. */
export const CLOCK_SLACK_MS = 120_000;
const QUARTER_MS = 900_000;
const ZONE_MS_MAX = 14 * 3_600_000;
const BACKFILL_MS = BACKFILL_DAYS * 86_400_000;

export interface Arrival {
  readonly arrivedMs: number;
  /** The broker kept the message while the gateway was away. */
  readonly isLate: boolean;
}

export interface MessageTime {
  /** It is absent if the time of arrival counts. */
  readonly timeMs?: number;
  /** The message is too old to be stored. */
  readonly isTooOld?: boolean;
  /** The message seems to be older than its arrival, which the user should hear of. */
  readonly isDoubtful?: boolean;
  /** Why the payload's time does not count. */
  readonly note?: string;
}

export const TOO_OLD =
  `The payload's time is more than ${BACKFILL_DAYS} days ago, which is too old to store. ` +
  "Check the device's clock.";

/** `device.zoneMs` is what live messages have shown that one must add to its times without a zone. */
export function timeOfMessage(
  device: { zoneMs?: number },
  time: PayloadTime | undefined,
  { arrivedMs, isLate }: Arrival,
): MessageTime {
  if (time === undefined) return {};
  if (time.isOfSending && !isLate && time.ms < arrivedMs - CLOCK_SLACK_MS)
    return { note: "The device's clock is behind, so the time of arrival counts." };
  if (time.hasZone) return checked(time.ms, arrivedMs);
  if (isLate) {
    const zoneMs = device.zoneMs ?? timeOfLocal(undefined, time.ms) - time.ms;
    const late = checked(Math.min(time.ms + zoneMs, arrivedMs), arrivedMs);
    return late.isTooOld || late.note !== undefined ? late : { timeMs: late.timeMs ?? arrivedMs };
  }
  device.zoneMs = arrivedMs - time.ms;
  const note =
    `The payload's time names no time zone, so the time of arrival counts. ${time.remedy ?? ""}`.trim();
  // Zones differ by quarters of an hour, so any other difference means that the message is not from now.
  const restMs = Math.abs(device.zoneMs - Math.round(device.zoneMs / QUARTER_MS) * QUARTER_MS);
  const isOld = restMs > CLOCK_SLACK_MS || Math.abs(device.zoneMs) > ZONE_MS_MAX;
  return { note, isDoubtful: isOld && time.remedy !== undefined };
}

function checked(timeMs: number, arrivedMs: number): MessageTime {
  if (timeMs < BELIEVED_FROM_MS.device)
    return { note: "The device's clock is not set, so the time of arrival counts." };
  // A gateway that does not know the time cannot judge that of a device.
  if (!isSetTime(arrivedMs)) return { timeMs };
  if (timeMs > arrivedMs + CLOCK_SLACK_MS)
    return { note: "The payload's time is in the future, so the time of arrival counts." };
  if (timeMs < arrivedMs - BACKFILL_MS) return { isTooOld: true, note: TOO_OLD };
  return timeMs > arrivedMs - LIVE_MS ? {} : { timeMs };
}

/** The same for a reading with a time of its own, which counts even if it is a moment ago. */
export function timeOfReading(timeMs: number, arrivedMs: number): MessageTime {
  const time = checked(timeMs, arrivedMs);
  return time.note === undefined ? { timeMs: time.timeMs ?? Math.min(timeMs, arrivedMs) } : time;
}
