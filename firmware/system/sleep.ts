/**
 * Sleep for batteries. Periodic timers rest at once, and the link rests when the gateway is done with the board. Alarms,
 * edges and the limits of outputs go on.
 *
 *   awake --sleepBegin--> leaving --the gateway's answer, or time up--> asleep --sleepEnd--> awake, says hello
 *
 * A leaving board says when it will return, and the gateway answers once nothing waits. A gateway of 0.7.0 and a console
 * do not know that message, so the board gives them LINGER_US. In a duty cycle (duty-cycle.ts), the link also rests
 * while the app is awake.
 */

import { SleepKey } from "../../assembly/codec/keys.generated";
import {
  KIND_BACKLOG,
  KIND_DURABLE_ACK,
  KIND_LINK_RECEIPT,
  KIND_SLEEP,
} from "../../assembly/codec/schema.generated";
import { backlogHasMessages } from "./backlog-status";
import { buildEnd, buildStart, buildUint, built } from "./build";
import { commandsAreOpen } from "./commands";
import { cycleConnectsAt, cycleLinkRested, hasCycle } from "./duty-cycle";
import { hasBacklog } from "./flash-area";
import { hal_has_app_data, hal_may_sleep, hal_now_us, hal_sleep } from "./hal";
import { linkIsSerial, linkIsUp, linkSend } from "./link";
import { outboxCount, outboxUnsent } from "./outbox";
import { parseUint } from "./parse";
import { sessionAnswersSleep, sessionIsOpen } from "./session";
import { IS_COMPACT } from "./sizes";
import { NEVER, timersPause, timersResume } from "./timers";

/** How long the board waits for the gateway's next message. */
const DRAIN_US: u64 = 3_000_000;
const LINGER_US: u64 = 250_000;
/** A gateway that never stops talking, or a command that never ends, keeps the board awake for this long at most. */
const LEAVING_US_MAX: u64 = 120_000_000;

/** The last sign that the link is needed. It is NEVER while the app is awake. */
let neededAt: u64 = NEVER;
let latestAt: u64 = NEVER;
let wakeAt: u64 = NEVER;
let isQuiet: bool = false;
let isDeep: bool = false;
let hasSlept: bool = false;

const UNASKED: u8 = 0;
const ASKED: u8 = 1;
const RELEASED: u8 = 2;
let leave: u8 = UNASKED;
let request: u8 = 0;

/** The small and the compact base have no room for the agreement with the gateway, or for a duty cycle. */
export function plansSleep(): bool {
  return !IS_COMPACT && hal_has_app_data() != 0 && hal_may_sleep() != 0;
}

export function sleepBegin(now: u64): void {
  neededAt = now;
  isDeep = false;
  timersPause();
  if (!plansSleep()) return;
  latestAt = now + LEAVING_US_MAX;
  wakeAt = NEVER;
  leave = UNASKED;
}

/** Notes that the sleep which has just begun ends after `ms` at the latest. */
export function sleepLasts(ms: u32): void {
  if (plansSleep()) wakeAt = hal_now_us() + <u64>ms * 1000;
}
/** Returns NEVER if only a pin or the app ends the sleep. */
export function sleepEndsAt(): u64 {
  return wakeAt;
}

/** An update is coming in: the link stays up for its next piece. */
export function sleepPutOff(): void {
  if (neededAt != NEVER) stayUntil(hal_now_us() + DRAIN_US);
}

/** A port calls this while its radio joins the network, which takes longer than DRAIN_US. */
export function link_connecting(): void {
  stayUntil(hal_now_us());
}

function stayUntil(at: u64): void {
  neededAt = max(neededAt, at);
  if (plansSleep()) latestAt = at + LEAVING_US_MAX;
}

export function sleepEnd(now: u64): void {
  if (hal_may_sleep() == 0) return;
  if (!hasCycle()) sleepWakeLink();
  if (neededAt == NEVER) return;
  neededAt = NEVER;
  isDeep = false;
  timersResume(now);
}

export function sleepWakeLink(): void {
  if (!isQuiet) return;
  isQuiet = false;
  hasSlept = true;
  hal_sleep(0);
}
export function sleepRestLink(): void {
  isQuiet = true;
  hal_sleep(1);
}

/** Takes note of a message from the gateway, before the system acts on it. */
export function sleepHear(kind: u32): void {
  if (!plansSleep() || kind == KIND_LINK_RECEIPT) return;
  neededAt = max(neededAt, hal_now_us());
  if (kind == KIND_SLEEP) {
    if (leave == ASKED && parseUint(SleepKey.request) == request) leave = RELEASED;
  } else if (kind != KIND_DURABLE_ACK && kind != KIND_BACKLOG) leave = UNASKED;
}

/** Asks to leave once all else has been sent. Returns when sleepPoll() is due because of that. */
export function sleepSend(now: u64): u64 {
  if (!plansSleep() || neededAt == NEVER || outboxUnsent() > 0 || commandsAreOpen()) return NEVER;
  if ((hasBacklog() && backlogHasMessages()) || !askToLeave(now)) return NEVER;
  neededAt = max(neededAt, now);
  return now + DRAIN_US;
}

function askToLeave(now: u64): bool {
  if (leave != UNASKED || !sessionAnswersSleep()) return false;
  const returnsAt = hasCycle() ? cycleConnectsAt() : wakeAt;
  request += 1;
  buildStart(KIND_SLEEP);
  buildUint(SleepKey.request, request);
  if (returnsAt != NEVER) buildUint(SleepKey.ms, min<u64>((max(returnsAt, now) - now) / 1000, u32.MAX_VALUE));
  if (linkSend(built(), buildEnd()) == 0) leave = ASKED;
  return leave == ASKED;
}

/** Lets the link rest when that is due. Returns when to ask again. */
export function sleepPoll(now: u64): u64 {
  if (hal_may_sleep() == 0 || isQuiet || neededAt == NEVER) return NEVER;
  const hasMessages = outboxCount() > 0 || (hasBacklog() && backlogHasMessages());
  const until = plansSleep() ? leavesAt(hasMessages) : neededAt + (hasMessages ? DRAIN_US : LINGER_US);
  if (now < until) return until;
  if (plansSleep()) askToLeave(now);
  if (hasCycle()) cycleLinkRested(sessionIsOpen() && !hasMessages);
  sleepRestLink();
  return NEVER;
}

function leavesAt(hasMessages: bool): u64 {
  if (leave == RELEASED && !hasMessages) return 0;
  if (commandsAreOpen() && sessionIsOpen()) return latestAt;
  // Nothing tells a board whether anybody listens at its serial line, and one that does answers within LINGER_US.
  const expectsAnswer = sessionIsOpen() ? sessionAnswersSleep() : linkIsUp() && !linkIsSerial();
  return min(neededAt + (hasMessages || expectsAnswer ? DRAIN_US : LINGER_US), latestAt);
}

export function sleepDeepen(): void {
  isDeep = true;
}
/** Returns true if the link rests, and the app wants the board to power down. */
export function sleepIsDeep(): bool {
  return isQuiet && isDeep;
}

export function sleepIsQuiet(): bool {
  return isQuiet;
}

/** True once after the link has rested: the gateway has given the session up by then. */
export function sleepHasEnded(): bool {
  if (hal_may_sleep() == 0) return false;
  const has = hasSlept;
  hasSlept = false;
  return has;
}
