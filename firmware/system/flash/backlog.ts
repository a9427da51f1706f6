/**
 * Decides when the outbox moves to flash (spill.ts), and when that backlog is sent (replay.ts).
 *
 * A hello names the oldest message in RAM, and the gateway expects the session to go on from there. Moving
 * messages to flash makes the last hello untrue, so a new one must follow before anything else is sent.
 */
import {
  ARGUMENT,
  BACKLOG_WAITS,
  JOURNAL_FAILED,
  NOT_SUPPORTED,
  SEVERITY_ERROR,
} from "../../../assembly/errors/codes.generated";
import { backlogEmptied, backlogFilled, backlogHasMessages, backlogNeedsHello } from "../backlog-status";
import { SYSTEM, SYSTEM_BYTES } from "../crash-log";
import { hasBacklog } from "../flash-area";
import { hal_now_us } from "../hal";
import { outboxCount, outboxIsHalfFull, outboxOldestSequence } from "../outbox";
import {
  sessionGeneration,
  sessionHasGateway,
  sessionHelloRequested,
  sessionIsOpen,
  sessionIsStalled,
} from "../session";
import { sleepIsQuiet } from "../sleep";
import { batchClose, errorSeldom, readingsBatched } from "../telemetry";
import { NEVER } from "../timers";
import { NO_RECORD } from "./log";
import { keptCheck } from "./recording";
import { replayAcknowledged, replayIsDone, replaySend, replayStart } from "./replay";
import {
  backlogLog,
  isUndelivered,
  spill,
  spillClock,
  spillCopy,
  spillForget,
  spillOpen,
  spillRetireCopy,
} from "./spill";

const DELAY_MS_DEFAULT: u32 = 60_000;
const DELAY_MS_MIN: u32 = 1000;
const DELAY_MS_MAX: u32 = 86_400_000;
/** A gateway that has just answered gets this long to answer the new hello, before more is moved. */
const HELLO_US: u64 = 3_000_000;
const FAILED_US: u64 = 60_000_000;
/**
 * Each outage leaves a range of numbers missing at the gateway, which keeps track of 64 for each boot. After
 * this many outages without catching up, current messages wait for the backlog, which adds no range.
 */
const OUTAGES_MAX: u32 = 32;

let delayMs: u32 = DELAY_MS_DEFAULT;
/** 0 while nothing waits. */
let spillAt: u64 = 0;
let oldest: u32 = 0;
let pausedUntil: u64 = 0;
/** The generation of the session in which the backlog is being sent, or 0. */
let replayedIn: u32 = 0;
let outages: u32 = 0;

/** The app's import. Messages move to flash when they have waited for `ms` without a gateway. */
export function outbox_keep(ms: u32): i32 {
  if (!hasBacklog()) return report(NOT_SUPPORTED);
  if (ms < DELAY_MS_MIN || ms > DELAY_MS_MAX) return -ARGUMENT;
  delayMs = ms;
  return 0;
}

/** Returns true while current messages must wait for the backlog. */
export function backlogGoesFirst(): bool {
  return outages > OUTAGES_MAX && sessionHasGateway();
}

/** Moves the outbox to flash if that is due. Returns when to call again. */
export function backlogPoll(now: u64): u64 {
  if (outboxCount() == 0) spillRetireCopy();
  const isConnected = sessionIsOpen() && !sleepIsQuiet();
  const isFlowing = isConnected && !sessionIsStalled() && !backlogGoesFirst();
  if (isConnected && backlogNeedsHello()) pausedUntil = now + HELLO_US;
  else if (outboxCount() + readingsBatched() == 0) spillAt = 0;
  else if (isFlowing) {
    // If the link turns out to be down, the delay counts from the last acknowledgement.
    if (spillAt == 0 || outboxOldestSequence() != oldest) spillAt = now + <u64>delayMs * 1000;
    oldest = outboxOldestSequence();
    return NEVER;
  } else {
    if (spillAt == 0) spillAt = now + <u64>delayMs * 1000;
    if (now >= pausedUntil && (now >= spillAt || outboxIsHalfFull())) backlogSave();
  }
  if (isConnected && backlogNeedsHello()) sessionHelloRequested();
  return spillAt == 0 ? NEVER : max(spillAt, pausedUntil);
}

/** Moves the outbox to flash now. */
export function backlogSave(): void {
  if (outboxCount() == 0) spillRetireCopy();
  if (outboxCount() + readingsBatched() == 0) return;
  spillAt = 0;
  replayedIn = 0;
  backlogFilled();
  // The open batch must not push older messages out of RAM.
  let isSaved = !outboxIsHalfFull() || spill();
  batchClose();
  isSaved = isSaved && spill();
  keptCheck();
  if (isSaved) return;
  pausedUntil = hal_now_us() + FAILED_US;
  report(JOURNAL_FAILED);
}

/** Protects the messages that wait for the radio from a power cut. */
export function backlogCopy(): void {
  if (outboxCount() == 0 || (sessionIsOpen() && !sleepIsQuiet())) return;
  spillCopy();
  keptCheck();
}

/** Sends the backlog in an open session, after everything else. Returns when to call again. */
export function backlogSend(now: u64): u64 {
  if (!backlogHasMessages() || !sessionIsOpen()) return NEVER;
  if (replayedIn != sessionGeneration()) {
    replayedIn = sessionGeneration();
    outages += 1;
    spillClock();
    keptCheck();
    if (sessionHasGateway()) replayStart();
    else report(BACKLOG_WAITS);
  }
  if (!sessionHasGateway()) return NEVER;
  if (!replayIsDone()) return replaySend(now);
  backlogEmptied();
  outages = 0;
  spillForget();
  return now;
}

export function backlogAcknowledged(): void {
  if (sessionIsOpen() && replayedIn == sessionGeneration()) replayAcknowledged();
}

/** Looks for a backlog at boot. It is sent even if the app does not start. */
export function backlogOpen(): void {
  spillOpen();
  const log = backlogLog();
  let record = log.first();
  while (record != NO_RECORD && !isUndelivered(record)) record = log.next(record);
  if (record == NO_RECORD) spillForget();
  else backlogFilled();
}

function report(code: u32): i32 {
  errorSeldom(code, SEVERITY_ERROR, SYSTEM, SYSTEM_BYTES, 0, hal_now_us());
  return -(<i32>code);
}
