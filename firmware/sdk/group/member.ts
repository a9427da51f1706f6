/** One board's part in its group: a round of Raft and of what rests on it, and the summary that the app gets. */
import { APPLIED, MESSAGE_BYTES } from "../../../assembly/consensus/raft/layout";
import { COMMAND, logKind, logPayload } from "../../../assembly/consensus/raft/log";
import { raftApplicable, raftApplied, raftFlush, raftTick } from "../../../assembly/consensus/raft/node";
import { compact } from "../../../assembly/consensus/raft/snapshot";
import { setGuard } from "../dispatch";
import { exactNow, random } from "../timer";
import { awaitGroup } from "../updates";
import {
  dutyStep,
  hasDecision,
  hasLapsed,
  isBacked,
  isCandidate,
  isWilling,
  leaseEndMs,
  retireIfLapsed,
} from "./duty";
import { nextMessage, sendDueSnapshot, writeFrame } from "./frames";
import { identity, isBlank, MESSAGE_BYTES_MAX, NODE, nowMs, ownId, readClock, WORK } from "./node";
import { isNoisy } from "./noise";
import {
  ALONE,
  BACKED,
  BLANK,
  CANNOT_SAVE,
  HAS_DECISION,
  isAlone,
  ON_DUTY,
  PRESENT_MS,
  peerAt,
  presentBits,
  twinNumber,
  WILLING,
} from "./peers";
import { recordApplied, recordFailure, recordIsSaved, recordOpen, recordSave } from "./record";
import { isRequestOpen, pursueRequest } from "./request";
import { hasVote, rosterOpen, rosterStep } from "./roster";
import { applyChange } from "./values";

/** The fields of the summary. firmware/typescript/app/group/summary.ts reads them. */
const HAS_DUTY: u32 = 1;
const HAS_MAJORITY: u32 = 2;
const HAS_VOTE: u32 = 4;
const IS_STRANDED: u32 = 8;
const HAS_REQUEST: u32 = 16;
const HOLDER_SHIFT: u32 = 5;
const TWIN_SHIFT: u32 = 8;
const PRESENT_SHIFT: u32 = 11;
const HAS_LAPSED: u32 = 1 << 16;
const FAILURE_SHIFT: u32 = 17;

/** The roles of the boards, of three bits each. firmware/typescript/app/group/members.ts has their words. */
const AWAY: u32 = 0;
const NEW: u32 = 1;
const VOTER: u32 = 2;
const READY: u32 = 3;
const HOLDER: u32 = 4;
const FAULTY: u32 = 5;

/** A board is stranded after this time without a majority. Every takeover is shorter. */
const STRANDED_MS: u32 = 20_000;
/** Applied entries that stay in the log, so that a board which is a little late needs no snapshot. */
const KEPT_ENTRIES: u64 = 3;
/** A board that has nothing else to say sends a frame after this time, and up to half of it more. */
const ANNOUNCE_MS: u32 = 1024;
/** On a noisy line, a message takes one change of values or of members, and no more. */
const NOISY_MESSAGE_BYTES: u32 = 136;
const NEVER: u64 = u64.MAX_VALUE;

let listener: (() => void) | null = null;
let servesStranded: bool = false;
/** What the app has last read. */
let toldSummary: u32 = 0;
let toldRoles: u32 = 0;
let toldIndex: u64 = 0;
let toldLeaseEndUs: u64 = NEVER;
let majorityUntilMs: u64 = 0;
let strandedAtMs: u64 = 0;
let unservedAtMs: u64 = 0;
let announceAtMs: u64 = 0;

/** `onChange` must call groupSummary(), and must switch off at once if the duty has ended. */
export function openMember(group: u32, size: u32, number: u32, onChange: () => void): void {
  identity.group = group;
  identity.size = size;
  identity.number = number;
  listener = onChange;
  recordOpen();
  rosterOpen();
  // A new group forms only when all its boards have the release, so a blank board cannot wait for it.
  awaitGroup(!isBlank());
  strandedAtMs = nowMs() + STRANDED_MS;
  unservedAtMs = strandedAtMs;
  // Boards on one supply start together.
  announceAtMs = nowMs() + (random() % ANNOUNCE_MS);
  setGuard(endLapsedDuty);
}

/**
 * Lets a willing board take the duty when it has heard of no lease for as long as stranding takes, even though another board may
 * have the duty too. A majority is not enough, because it may consist of boards that only vote.
 */
export function serveWhenStranded(): void {
  servesStranded = true;
}

/** Does all that is due. The app learns that its duty has ended before any frame of this round can leave. */
export function memberStep(): void {
  readClock();
  // The core gets no random number, because dutyStep() decides when this board campaigns.
  raftTick(NODE, nowMs(), 0);
  rosterStep();
  dutyStep();
  // A write to flash can take long, so a duty that has ended goes first.
  tellApp();
  recordSave();
  applyEntries();
  pursueRequest();
  if (isNoisy()) store<u32>(NODE, NOISY_MESSAGE_BYTES, MESSAGE_BYTES);
  raftFlush(NODE);
  store<u32>(NODE, MESSAGE_BYTES_MAX, MESSAGE_BYTES);
  sendDueSnapshot();
  tellApp();
}

/** An id, a new group and a snapshot must be in flash before another board can rely on them. */
export function hasFrame(): bool {
  return recordIsSaved() && (nextMessage() != 0 || nowMs() >= announceAtMs);
}

/** Writes the frame that hasFrame() has announced, and returns its length. */
export function nextFrame(frame: usize): u32 {
  announceAtMs = nowMs() + ANNOUNCE_MS + (random() % (ANNOUNCE_MS / 2));
  return writeFrame(frame, ownStatus());
}

export function ownStatus(): u32 {
  return (
    (isBlank() ? BLANK : 0) |
    (isCandidate() ? WILLING : 0) |
    (isBacked() ? BACKED : 0) |
    ((toldSummary & HAS_DUTY) != 0 ? ON_DUTY : 0) |
    (recordFailure() != 0 ? CANNOT_SAVE : 0) |
    (hasDecision() ? HAS_DECISION : 0) |
    (isAlone() ? ALONE : 0)
  );
}

/** Returns the state of the group as this board sees it now. The app must act on it before it returns. */
export function groupSummary(): i32 {
  readClock();
  toldSummary = summarize();
  toldRoles = rolesNow();
  toldIndex = load<u64>(NODE, APPLIED);
  watchLease();
  if ((toldSummary & HAS_MAJORITY) != 0 && (toldSummary & HAS_VOTE) != 0) awaitGroup(false);
  return toldSummary;
}

/** Returns the roles that belong to the last summary. The lowest bits are for number 1. */
export function groupRoles(): i32 {
  return toldRoles;
}

/** Returns what tells this group from another of its name, or 0 if the board is blank. */
export function groupOrigin(): i32 {
  return identity.origin;
}

function rolesNow(): u32 {
  let roles: u32 = 0;
  for (let number = identity.size; number >= 1; number -= 1) {
    const peer = peerAt(number);
    let role = AWAY;
    if (number == identity.number) role = roleOf(ownId(), ownStatus());
    else if (peer.isPresent && !peer.says(ALONE)) role = roleOf(peer.id, peer.status);
    roles = (roles << 3) | role;
  }
  return roles;
}

function roleOf(id: u32, status: u32): u32 {
  if ((status & ON_DUTY) != 0) return HOLDER;
  if ((status & CANNOT_SAVE) != 0) return FAULTY;
  return !hasVote(id) ? NEW : (status & WILLING) != 0 ? READY : VOTER;
}

function tellApp(): void {
  readClock();
  const onChange = listener;
  if (summarize() == toldSummary && rolesNow() == toldRoles && load<u64>(NODE, APPLIED) == toldIndex)
    watchLease();
  else if (onChange !== null) onChange();
}

function watchLease(): void {
  const endMs = leaseEndMs();
  toldLeaseEndUs = endMs == 0 ? NEVER : endMs * 1000;
}

/** This runs before every callback of the app, so that a queue of slow callbacks cannot keep the output on. */
function endLapsedDuty(): void {
  if (toldLeaseEndUs != NEVER && exactNow() >= toldLeaseEndUs) tellApp();
}

function summarize(): u32 {
  retireIfLapsed();
  let holder: u32 = 0;
  if (isBacked()) majorityUntilMs = nowMs() + PRESENT_MS;
  for (let number: u32 = 1; number <= identity.size; number += 1) {
    const peer = peerAt(number);
    if (peer.says(BACKED)) majorityUntilMs = max(majorityUntilMs, peer.presentUntilMs);
    if (peer.says(ON_DUTY)) holder = number;
    if (peer.says(ON_DUTY) && peer.says(BACKED)) unservedAtMs = nowMs() + STRANDED_MS;
  }
  const hasMajority = nowMs() < majorityUntilMs;
  if (hasMajority) strandedAtMs = nowMs() + STRANDED_MS;
  const isStranded = nowMs() >= strandedAtMs;
  const hasLease = leaseEndMs() != 0;
  if (hasLease) unservedAtMs = nowMs() + STRANDED_MS;
  const hasDuty = hasLease || (servesStranded && nowMs() >= unservedAtMs && isWilling());
  return (
    (hasDuty ? HAS_DUTY : 0) |
    (hasMajority ? HAS_MAJORITY : 0) |
    (hasVote(ownId()) ? HAS_VOTE : 0) |
    (isStranded ? IS_STRANDED : 0) |
    (isRequestOpen() ? HAS_REQUEST : 0) |
    ((hasDuty ? identity.number : holder) << HOLDER_SHIFT) |
    (twinNumber() << TWIN_SHIFT) |
    (presentBits() << PRESENT_SHIFT) |
    (hasLapsed() ? HAS_LAPSED : 0) |
    (recordFailure() << FAILURE_SHIFT)
  );
}

function applyEntries(): void {
  let index = load<u64>(NODE, APPLIED);
  while (index < raftApplicable(NODE)) {
    index += 1;
    if (logKind(NODE, index) == COMMAND) {
      applyChange(WORK, logPayload(NODE, index, WORK));
      recordApplied();
    }
    raftApplied(NODE, index);
  }
  if (index > KEPT_ENTRIES) compact(NODE, index - KEPT_ENTRIES);
  recordSave();
}
