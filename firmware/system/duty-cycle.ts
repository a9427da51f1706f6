/**
 * Decides at which wake-ups of a duty cycle the board connects. The radio stays off at all others. The app's side is
 * firmware/typescript/app/duty-cycle.ts.
 */
import { CAPABILITY_SLEEP } from "../../assembly/codec/schema.generated";
import { NOT_SUPPORTED } from "../../assembly/errors/codes.generated";
import { setupStatus } from "./app";
import { crashesInARow } from "./crash-log";
import { backlogCopy } from "./flash/backlog";
import { hasBacklog } from "./flash-area";
import { hal_now_us, hal_power_ms, hal_waking_pins } from "./hal";
import { canRetain } from "./memory";
import { outboxIsHalfFull } from "./outbox";
import { hasTimedPowerDown, power_down_for } from "./power-down";
import { retainedCopy } from "./retained";
import {
  cycleBeginsIn,
  hasCycle,
  plansSleep,
  sleepBegin,
  sleepEndsAt,
  sleepLasts,
  sleepRestLink,
  sleepWakeLink,
} from "./sleep";
import { CONNECT_IN_MS, counted, HAS_UNSENT_ALARM, sleepNotes, WAS_ON_TRIAL } from "./sleep-notes";
import { appStarts, appTraps } from "./supervisor";
import { batchClose } from "./telemetry";
import { bootRecord, takesUpdates } from "./update-record";

/** The causes of a wake-up. Those below are the numbers of pins. */
const BY_TIMER: i32 = 64;
const BY_START: i32 = 65;
const BY_FAILURE: i32 = 66;
/** How a wake-up has ended. */
const WITH_ALARM: u32 = 1;
const WITH_FAILURE: u32 = 2;

/** A boot costs an ESP32-C3 as much as about half a minute of light sleep. */
const POWER_DOWN_MS_MIN: u32 = 30_000;
/** The pause after failed attempts to connect doubles up to so many of the usual intervals, or to this time. */
const BACKOFF_INTERVALS_MAX: u64 = 16;
const BACKOFF_US_MAX: u64 = 21_600_000_000;

let periodUs: u64 = 1;
let intervalUs: u64 = 0;
/** A board that has just started connects at once. */
let connectAt: u64 = 0;
let knownTraps: u32 = 0;

/** The app's import. It begins the cycle in setup(), and returns the cause of this wake-up, or a status. */
export function cycle_begin(): i32 {
  const status = plansSleep() ? setupStatus(CAPABILITY_SLEEP) : -NOT_SUPPORTED;
  if (status < 0) return status;
  cycleBeginsIn(appStarts());
  const hasFailed = appStarts() == 1 ? crashesInARow() != 0 : appTraps() != knownTraps;
  knownTraps = appTraps();
  if (hasFailed) return BY_FAILURE;
  const downMs = hal_power_ms(1);
  if (downMs == 0 || appStarts() > 1) return BY_START;
  const connectInMs = load<u32>(CONNECT_IN_MS);
  connectAt = <u64>(connectInMs - min(connectInMs, downMs)) * 1000;
  sleepRestLink();
  return hal_waking_pins() == 0 ? BY_TIMER : ctz(hal_waking_pins());
}

/** The app's import. It ends a wake-up, and the next one comes after `ms`, or with a change at one of `pins`. */
export function cycle_sleep(pins: u32, ms: u32, connectEveryMs: u32, ending: u32): void {
  if (!hasCycle()) return;
  const now = hal_now_us();
  const notes = sleepNotes();
  periodUs = <u64>max<u32>(ms, 1) * 1000;
  intervalUs = max(<u64>connectEveryMs * 1000, periodUs);
  // A new alarm ends the back-off. An alarm or a failure that lasts must not defeat it.
  const isNewAlarm = ending == WITH_ALARM && !notes.has(HAS_UNSENT_ALARM);
  if (isNewAlarm) notes.missedConnections = 0;
  const isFull = !hasBacklog() && outboxIsHalfFull() && notes.missedConnections == 0;
  if (isNewAlarm || (ending == WITH_FAILURE && notes.failures == 0) || isFull) connectAt = 0;
  notes.set(HAS_UNSENT_ALARM, ending == WITH_ALARM);
  notes.failures = ending == WITH_FAILURE ? counted(notes.failures) : 0;
  planConnection(min(connectAt, now + (notes.missedConnections == 0 ? intervalUs : longestPauseUs())));
  // After an exception, the app goes on from here, also on a board that sleeps lightly.
  if (canRetain()) retainedCopy();
  batchClose();
  // A quicker cycle would wear the flash out. Its messages move there after a minute without a gateway.
  if (hasBacklog() && ms >= POWER_DOWN_MS_MIN) backlogCopy();
  sleepBegin(now);
  sleepLasts(ms);
  // The board keeps its word, so it connects now if the next wake-up would be late.
  if (connectAt + periodUs / 16 < now + periodUs) sleepWakeLink();
  if (hasTimedPowerDown() && ms >= POWER_DOWN_MS_MIN) power_down_for(pins, pins, ms);
}

/** Returns when the board will connect again, if the present connection succeeds. */
export function cycleConnectsAt(): u64 {
  // The gateway must soon learn how a trial has ended.
  if (takesUpdates() && bootRecord().trial != 0) sleepNotes().set(WAS_ON_TRIAL, true);
  if (sleepNotes().has(WAS_ON_TRIAL)) return sleepEndsAt();
  return sleepEndsAt() + (intervalUs / periodUs - 1) * periodUs;
}

export function cycleLinkRested(hasDelivered: bool): void {
  const notes = sleepNotes();
  const pauseUs = min(periodUs << (notes.missedConnections & 31), longestPauseUs());
  notes.missedConnections = hasDelivered ? 0 : counted(notes.missedConnections);
  if (hasDelivered) notes.set(HAS_UNSENT_ALARM, false);
  planConnection(hasDelivered ? cycleConnectsAt() : sleepEndsAt() + pauseUs - periodUs);
  notes.set(WAS_ON_TRIAL, false);
}

function longestPauseUs(): u64 {
  return max(intervalUs, min(intervalUs * BACKOFF_INTERVALS_MAX, BACKOFF_US_MAX));
}

function planConnection(at: u64): void {
  const now = hal_now_us();
  connectAt = at;
  store<u32>(CONNECT_IN_MS, <u32>min<u64>((max(at, now) - now) / 1000, u32.MAX_VALUE));
}
