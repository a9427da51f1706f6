/**
 * Decides whether this board has the duty. Two boards must never have it together, although the first may be cut off, and
 * may hang with its output on. Nobody can ask such a board, so the next one must outwait it.
 *
 * The duty is the lease of Raft's leader (assembly/consensus/raft/reads.ts). The leader has it for LEASE_MS after it has sent a
 * heartbeat that a majority has answered. Each board of that majority votes for nobody for QUIET_MS after that heartbeat, and
 * again after a restart. Any new leader needs the vote of one of them.
 *
 *     heartbeat      the lease ends                      the pin is off at the latest     the first vote
 *         ├── LEASE_MS: 2 s ──┼──────── a watchdog: up to 5.5 s ────────┼── drift: 0.5 s ──┤
 *
 * member.ts looks at the lease before every callback of the app, so no callback begins with the output on after the lease has
 * ended. One that began earlier either returns, or the watchdog resets the board, and a reset switches every output off. The
 * same holds while the system erases flash. A Pico's watchdog waits 4 s. An ESP32's waits 5 s, and its pins follow 0.2 s later.
 * The build refuses a duty on a Pico W, whose watchdog is slower. The rest covers clocks that are each up to 2 % wrong, which is also about as much as a UART tolerates.
 *
 * A leader that hands over needs no such wait. It switches off first, and only then asks its successor to campaign.
 *
 * A leader whose lease has lapsed has failed, and *retires* if the others can go on without it. It sends no more heartbeats, and
 * asks its successor to campaign. Otherwise each contact of a loose wire would start its load again, and renew the others' silence.
 *
 * The boards campaign in turns, which begin behind the last leader. Its load may be what made it restart, for example
 * by a dip in the supply. If it could win again, the other boards would stay idle while it fails for ever.
 */
import { campaign } from "../../../assembly/consensus/raft/election";
import {
  COMMIT,
  ELECTION_AT,
  FORCED,
  hasFlag,
  LEADER,
  LEASE_REVOKED,
  LED_SINCE,
  QUIET_UNTIL,
  setFlag,
  TERM,
  TERM_START,
  TRANSFER_TO,
  VOTE,
} from "../../../assembly/consensus/raft/layout";
import { MEMBER_HEARD } from "../../../assembly/consensus/raft/member-layout";
import { memberOf } from "../../../assembly/consensus/raft/members";
import { CAMPAIGN, outboxTake } from "../../../assembly/consensus/raft/message";
import { heardByQuorum, leaseHolds } from "../../../assembly/consensus/raft/reads";
import { follow } from "../../../assembly/consensus/raft/role";
import { transferTo } from "../../../assembly/consensus/raft/transfer";
import { identity, isLeader, LEASE_MS, NODE, nowMs, numberOf } from "./node";
import { isNoisy } from "./noise";
import { anyPeerSays, CANNOT_SAVE, HAS_DECISION, ON_DUTY, peerAt, WILLING } from "./peers";
import { recordFailure } from "./record";

/** Boards campaign this far apart, because Raft's random wait of up to QUIET_MS would double the time of a takeover. */
const TURN_MS: u32 = 250;
/** An election that has lost a frame is repeated after this time. */
const ELECTION_RETRY_MS: u32 = 600;
/** The last leader waits this many turns more, so that every other board can repeat its election first. */
const LEADER_TURNS: u32 = 2;
const HAND_OVER_MS: u32 = 1500;
/** After a handover has failed, the next one waits for this time, because each costs writes to flash. */
const HAND_OVER_PAUSE_MS: u32 = 5000;
/** A successor must have answered a heartbeat within this time. */
const ANSWERED_MS: u32 = 1200;
/** A board that a leader has heard this long before its lapse may still be working. */
const RECENT_MS: u32 = 20_000;
const ASK_AGAIN_MS: u32 = 300;
/** A line that fails all the time would wear the flash with elections. So a board retires only once in this time, after a burst. */
const RETIRE_EVERY_MS: u32 = 900_000;
const RETIRE_BURST: u32 = 4;
/** After a person's change, the app gets this long to follow it before the duty begins. */
const FOLLOW_MS: u32 = 5000;
/** A change that cannot be made keeps a leader from the duty for this time at most. */
const DECISION_MS_MAX: u32 = 15_000;

let isOffered: bool = false;
let wantsHandOver: bool = false;
/** This is 0 unless the board is handing over. */
let handOverUntilMs: u64 = 0;
let pauseUntilMs: u64 = 0;
/** The number of the last leader. After a restart, the saved vote stands for it until a leader is heard. */
let lastLeader: u32 = 0;
let hasRetired: bool = false;
let retiredUntilMs: u64 = 0;
let isServing: bool = false;
let hasOwnDecision: bool = false;
let followedAtMs: u64 = 0;
let beginByMs: u64 = 0;
let informedAtMs: u64 = 0;

/** Says whether the app is ready to serve. */
export function offerDuty(isReady: bool): void {
  isOffered = isReady;
}

/** Returns whether this board has the duty, and another one is ready to take it. */
export function handOverDuty(): bool {
  wantsHandOver = leaseEndMs() != 0 && successor() != 0;
  return wantsHandOver;
}

/** Says whether a person's change of a setting waits at this board. It may be an "off", so no duty begins meanwhile. */
export function noteDecision(isWaiting: bool): void {
  hasOwnDecision = isWaiting;
}

export function hasDecision(): bool {
  return hasOwnDecision;
}

/** Keeps this board from beginning the duty for this time, in place of any earlier one. */
export function putOffDuty(ms: u32): void {
  informedAtMs = nowMs() + ms;
}

export function isWilling(): bool {
  return isOffered;
}

/** A board that cannot save cannot be elected, so it does not invite a handover. */
export function isCandidate(): bool {
  return isOffered && recordFailure() == 0;
}

/** Returns until when this board has the duty, or 0 if it does not have it now. */
export function leaseEndMs(): u64 {
  const mayServe = isOffered && handOverUntilMs == 0 && leaseHolds(NODE);
  if (!mayServe) beginByMs = nowMs() + DECISION_MS_MAX;
  isServing = mayServe && (isServing || nowMs() >= max(informedAtMs, min(followedAtMs, beginByMs)));
  return isServing ? heardByQuorum(NODE) + LEASE_MS : 0;
}

/** Returns for how long this leader has had no answer from a majority. */
export function unansweredMs(): u32 {
  return <u32>(nowMs() - max(heardByQuorum(NODE), load<u64>(NODE, LED_SINCE)));
}

export function hasLapsed(): bool {
  return isLeader() && unansweredMs() >= LEASE_MS;
}

export function isRetiring(): bool {
  return hasRetired && isLeader();
}

/** Call it whenever the time has moved on, so that a late answer cannot hide a lapse. */
export function retireIfLapsed(): void {
  const mayRetire = retiredUntilMs <= nowMs() + (RETIRE_BURST - 1) * RETIRE_EVERY_MS;
  if (hasRetired || !hasLapsed() || !mayRetire || !canOthersServe()) return;
  hasRetired = true;
  retiredUntilMs = max(retiredUntilMs, nowMs()) + RETIRE_EVERY_MS;
  pauseUntilMs = 0;
  setFlag(NODE, LEASE_REVOKED);
}

/** Returns whether this board leads, and a majority answers it. */
export function isBacked(): bool {
  const hasCommitted = load<u64>(NODE, COMMIT) >= load<u64>(NODE, TERM_START);
  return isLeader() && hasCommitted && nowMs() < heardByQuorum(NODE) + LEASE_MS;
}

export function dutyStep(): void {
  lastLeader = numberOf(load<u32>(NODE, LEADER)) || lastLeader || numberOf(load<u32>(NODE, VOTE));
  const isWaiting = hasOwnDecision || anyPeerSays(HAS_DECISION);
  if (isWaiting && !isServing && !anyPeerSays(ON_DUTY)) followedAtMs = nowMs() + FOLLOW_MS;
  retireIfLapsed();
  if (!isLeader()) {
    hasRetired = false;
    wantsHandOver = false;
    handOverUntilMs = 0;
    // A campaign is a vote for oneself, so it must not begin while the board has promised to be quiet.
    const retryMs = min<u64>(
      load<u64>(NODE, ELECTION_AT),
      nowMs() + ELECTION_RETRY_MS * slowness() + turnMs(),
    );
    store<u64>(NODE, max<u64>(load<u64>(NODE, QUIET_UNTIL) + turnMs(), retryMs), ELECTION_AT);
  } else if (hasRetired) {
    const id = successor();
    if (id == 0 || nowMs() < pauseUntilMs) return;
    pauseUntilMs = nowMs() + ASK_AGAIN_MS;
    outboxTake(NODE, CAMPAIGN, id, 0);
  } else if (handOverUntilMs != 0) {
    if (nowMs() >= handOverUntilMs) callOffHandOver();
  } else if ((wantsHandOver || !isOffered) && nowMs() >= pauseUntilMs) {
    wantsHandOver = false;
    if (isBacked() && transferTo(NODE, successor()) == 0) handOverUntilMs = nowMs() + HAND_OVER_MS;
  }
}

/** Boards that can serve come first. If board 2 of three has led, their order is 3, 1, 2. */
function turnMs(): u32 {
  const size = identity.size;
  const last = size + LEADER_TURNS;
  const turn = identity.number == lastLeader ? last : ((identity.number + size - lastLeader - 1) % size) + 1;
  return TURN_MS * slowness() * (isOffered ? turn : last + identity.number);
}

/** On a noisy line, each message is sent several times, and an election must not be given up meanwhile. */
function slowness(): u32 {
  return isNoisy() ? identity.size : 1;
}

/** Returns the id of the next board in the order of numbers that can serve, or 0. */
function successor(): u32 {
  let number = identity.number;
  for (let left = identity.size; left > 1; left -= 1) {
    number = number == identity.size ? 1 : number + 1;
    const peer = peerAt(number);
    const member = memberOf(NODE, peer.id);
    if (!peer.says(WILLING) || member == 0) continue;
    if (hasRetired || nowMs() < load<u64>(member, MEMBER_HEARD) + ANSWERED_MS) return peer.id;
  }
  return 0;
}

/** Returns whether the boards that were heard of late are a majority without this one, and one of them can serve. */
function canOthersServe(): bool {
  let votes: u32 = 0;
  let statuses: u32 = 0;
  for (let number: u32 = 1; number <= identity.size; number += 1) {
    const peer = peerAt(number);
    const isRecent = nowMs() < peer.presentUntilMs + RECENT_MS;
    if (!isRecent || memberOf(NODE, peer.id) == 0 || (peer.status & CANNOT_SAVE) != 0) continue;
    votes += 1;
    statuses |= peer.status;
  }
  return votes > identity.size >> 1 && (statuses & WILLING) != 0;
}

/**
 * A successor that was asked may still campaign, so the lease of this term is void. The board then campaigns for the next term
 * as if it had been asked itself. Only one of the two can win that term.
 */
function callOffHandOver(): void {
  handOverUntilMs = 0;
  pauseUntilMs = nowMs() + HAND_OVER_PAUSE_MS;
  store<u32>(NODE, 0, TRANSFER_TO);
  if (!hasFlag(NODE, LEASE_REVOKED)) return;
  follow(NODE, load<u64>(NODE, TERM), 0);
  setFlag(NODE, FORCED);
  campaign(NODE, false);
}
