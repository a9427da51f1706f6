/**
 * Decides when the link of a board that wants to sleep may rest. The board says when it will return, and the gateway answers
 * once nothing waits. A gateway of 0.7.0 and a console do not know that message, so the board gives them LINGER_US.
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
import { cycleConnectsAt, cycleLinkRested } from "./duty-cycle";
import { hasBacklog } from "./flash-area";
import { hal_may_sleep, hal_now_us } from "./hal";
import { linkIsSerial, linkIsUp, linkSend } from "./link";
import { outboxCount, outboxUnsent } from "./outbox";
import { parseUint } from "./parse";
import { sessionAnswersSleep, sessionIsOpen } from "./session";
import {
  DRAIN_US,
  hasCycle,
  isHeldByPort,
  latestAt,
  neededAt,
  plansSleep,
  sleepEndsAt,
  sleepForgetPortHold,
  sleepIsQuiet,
  sleepNeedsLink,
  sleepRestLink,
  sleeps,
} from "./sleep";
import { NEVER } from "./timers";

const LINGER_US: u64 = 250_000;

/** The number of the sleep for which the latest request stands, or 0. */
let askedFor: u32 = 0;
let isAnswered: bool = false;
let request: u8 = 0;

/** Takes note of a message from the gateway, before the system acts on it. */
export function leavingHear(kind: u32): void {
  if (!plansSleep() || kind == KIND_LINK_RECEIPT) return;
  sleepNeedsLink(hal_now_us());
  if (kind == KIND_SLEEP) {
    if (parseUint(SleepKey.request) == request) isAnswered = true;
  } else if (kind != KIND_DURABLE_ACK && kind != KIND_BACKLOG) askedFor = 0;
}

/** Asks to leave once all else has been sent. Returns when leavingPoll() is due because of that. */
export function leavingSend(now: u64): u64 {
  if (!plansSleep()) return NEVER;
  const isHeld = isHeldByPort;
  sleepForgetPortHold();
  if (neededAt == NEVER || isHeld || outboxUnsent() > 0 || commandsAreOpen()) return NEVER;
  // An update is being checked.
  if (neededAt > hal_now_us()) return neededAt;
  if ((hasBacklog() && backlogHasMessages()) || !askToLeave(now)) return NEVER;
  sleepNeedsLink(now);
  return now + DRAIN_US;
}

function askToLeave(now: u64): bool {
  if (askedFor == sleeps || !sessionAnswersSleep()) return false;
  const returnsAt = hasCycle() ? cycleConnectsAt() : sleepEndsAt();
  request += 1;
  isAnswered = false;
  buildStart(KIND_SLEEP);
  buildUint(SleepKey.request, request);
  if (returnsAt != NEVER) buildUint(SleepKey.ms, min<u64>((max(returnsAt, now) - now) / 1000, u32.MAX_VALUE));
  if (linkSend(built(), buildEnd()) == 0) askedFor = sleeps;
  return askedFor == sleeps;
}

/** Lets the link rest when that is due. Returns when to ask again. */
export function leavingPoll(now: u64): u64 {
  if (plansSleep() && isHeldByPort) askedFor = 0;
  if (hal_may_sleep() == 0 || sleepIsQuiet() || neededAt == NEVER) return NEVER;
  const hasMessages = outboxCount() > 0 || (hasBacklog() && backlogHasMessages());
  const until = plansSleep() ? leavesAt(hasMessages) : neededAt + (hasMessages ? DRAIN_US : LINGER_US);
  if (now < until) return until;
  if (plansSleep()) askToLeave(now);
  if (hasCycle()) cycleLinkRested(sessionIsOpen() && !hasMessages);
  sleepRestLink();
  return NEVER;
}

function leavesAt(hasMessages: bool): u64 {
  if (askedFor == sleeps && isAnswered && !hasMessages) return 0;
  if (commandsAreOpen() && sessionIsOpen()) return latestAt;
  // Nothing tells a board whether anybody listens at its serial line, and one that does answers within LINGER_US.
  const expectsAnswer = sessionIsOpen() ? sessionAnswersSleep() : linkIsUp() && !linkIsSerial();
  return min(neededAt + (hasMessages || expectsAnswer ? DRAIN_US : LINGER_US), latestAt);
}
