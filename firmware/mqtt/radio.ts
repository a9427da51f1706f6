/**
 * Supervises a board's radio. It repeats a join that fails. A driver can also report a link that is long
 * gone, so when no broker answers, the supervisor rejoins and restarts the radio in turns.
 *
 *   pausing --JOIN--> joining --an address--> joined
 *      ^                 |   <--the link is lost--'|
 *      '-----------------'--LEAVE or SWITCH_OFF----'
 */
import {
  NETWORK_DOWN,
  NETWORK_REJOINED,
  RADIO_RESTARTED,
  RECOVERY_DEGRADE,
} from "../../assembly/errors/codes.generated";
import { RECOVERY_BYTES, recoveryNext, recoveryReset } from "../../assembly/errors/recovery";
import { BACKOFF_EXPONENTIAL, backoffUs, JITTER_EQUAL } from "../../assembly/resilience/retry";
import { hal_random } from "./hal";

/** What the board must do with its radio. firmware/component/mqtt.c has the same numbers. */
const NOTHING: u32 = 0;
const JOIN: u32 = 1;
export const LEAVE: u32 = 2;
const SWITCH_OFF: u32 = 3;

const PAUSING: u32 = 0;
const JOINING: u32 = 1;
const JOINED: u32 = 2;

const SECOND_US: u32 = 1_000_000;
/** Drivers report no end for some attempts, such as one that gets no address. */
const JOIN_US: u64 = 30 * SECOND_US;
/** A driver may report a failure, and then succeed by itself. */
const FAILED_US: u64 = 2 * SECOND_US;
/** It is twice the longest time between two attempts at a broker that refuses the board. */
const SILENCE_US: u64 = 120 * SECOND_US;
const PAUSE_MAX_US: u32 = 8 * SECOND_US;
/** Starting a radio can hold the app up for a second, so a broken one is tried less often. */
const BROKEN_PAUSE_MAX_US: u32 = 60 * SECOND_US;
const NEVER: u64 = u64.MAX_VALUE;

const LADDER: usize = memory.data(<i32>RECOVERY_BYTES, 8);
let state: u32 = PAUSING;
/** Ends the pause or the attempt. */
let deadline: u64 = 0;
let failedAt: u64 = NEVER;
let escalateAt: u64 = NEVER;
let failures: u32 = 0;
/** The error code that names the last escalation, or 0. */
let remedy: u32 = 0;

/** Lets the next step join, as after a boot or a sleep. */
export function radioStart(): void {
  state = PAUSING;
  deadline = 0;
  radioWorks();
}

/** Notes that a broker has answered. Returns the code of the escalation that came before, or 0. */
export function radioWorks(): u32 {
  const code = remedy;
  recoveryReset(LADDER);
  escalateAt = NEVER;
  failures = 0;
  remedy = 0;
  return code;
}

export function radioIsJoined(): bool {
  return state == JOINED;
}

/** Takes the driver's status, as `tardi_radio_t` describes it, and returns what the board must do. */
export function radioStep(status: i32, isOnline: bool, now: u64): u32 {
  if (isOnline || escalateAt == NEVER) escalateAt = now + SILENCE_US;
  if (state == PAUSING) {
    if (now < deadline) return NOTHING;
    awaitAddress(now);
    return JOIN;
  }
  if (now >= escalateAt) return escalate(now);
  if (status == 0) {
    state = JOINED;
    return NOTHING;
  }
  if (state == JOINED) awaitAddress(now);
  failedAt = status == -NETWORK_DOWN ? min(failedAt, now + FAILED_US) : NEVER;
  if (now < min(deadline, failedAt)) return NOTHING;
  remedy = 0;
  pause(PAUSE_MAX_US, now);
  return LEAVE;
}

/** Notes that the radio has refused to join, and that the board has switched it off. */
export function radioFailed(now: u64): void {
  remedy = RADIO_RESTARTED;
  escalateAt = now + SILENCE_US;
  pause(BROKEN_PAUSE_MAX_US, now);
}

function awaitAddress(now: u64): void {
  state = JOINING;
  deadline = now + JOIN_US;
  failedAt = NEVER;
}

function escalate(now: u64): u32 {
  const isRejoin = recoveryNext(LADDER, RECOVERY_DEGRADE, 1, NEVER, now) == RECOVERY_DEGRADE;
  // The next level would restart the board. The app must keep running, so the ladder begins again.
  if (!isRejoin) recoveryReset(LADDER);
  remedy = isRejoin ? NETWORK_REJOINED : RADIO_RESTARTED;
  escalateAt = now + SILENCE_US;
  pause(PAUSE_MAX_US, now);
  return isRejoin ? LEAVE : SWITCH_OFF;
}

/** The pause has at least a second, so that the driver's events about leaving cannot end the next attempt. */
function pause(capUs: u32, now: u64): void {
  if (failures < u32.MAX_VALUE) failures += 1;
  state = PAUSING;
  deadline =
    now + backoffUs(BACKOFF_EXPONENTIAL, 2 * SECOND_US, capUs, failures, JITTER_EQUAL, hal_random(), 0);
}
