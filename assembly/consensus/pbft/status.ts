/**
 * Each heartbeat a replica tells all where it stands and whether it suspects the primary. The others send it
 * again what it lacks, and all leave a view that f + 1 want to leave (4.5.2).
 */
import { checkpointsResend } from "./checkpoints";
import { COMMIT, DECIDED, header, Message, outboxIsHalfFull, STATUS, send, TO_ALL } from "./message";
import { newView } from "./new-view";
import { isOfThisView } from "./ordering";
import { requestsForward, waitedUs } from "./requests";
import { batchLength, batchOf, PREPARES, placeOf, Slot } from "./slots";
import { node, primaryOf, REPLICAS_MAX } from "./state";
import { enterView, sendViewChange } from "./view-change";

const IS_ACTIVE: u32 = 1;
const SUSPECTS: u32 = 2;
/** The timeout doubles with each view that fails, so many times at most. */
const DOUBLINGS_MAX: u32 = 5;
/** A calm time lasts this many timeouts. */
const CALM_TIMEOUTS: u64 = 16;
const RESENT_SLOTS_MAX: u64 = 32;

@unmanaged
class Peer {
  view: u64 = 0;
  /** Its view, or the next one. */
  wants: u64 = 0;
  needsAfter: u64 = 0;
  heardUs: u64 = 0;
  answeredUs: u64 = 0;
}

const peers: usize = memory.data(<i32>(REPLICAS_MAX * offsetof<Peer>()), 8);
let heartbeatAtUs: u64 = 0;
let calmSinceUs: u64 = 0;
/** The commit at the last heartbeat: who is behind that has lost something. */
let earlierCommit: u64 = 0;

export function statusTick(): void {
  // The time for a new view runs from when 2f + 1 wait for it.
  if (node.isActive == 0 && countFrom(node.view, false) < node.quorum) node.viewSinceUs = node.nowUs;
  relax();
  const own = peerOf(node.id);
  const wanted = own.wants;
  own.wants = node.view + (suspects() ? 1 : 0);
  followOthers();
  if (node.nowUs < heartbeatAtUs && own.wants <= wanted) return;
  sendStatus();
  requestsForward();
  earlierCommit = node.commit;
}

function suspects(): bool {
  return hasWaited(timeoutAfter(node.failedViews));
}

function timeoutAfter(failedViews: u32): u64 {
  return node.timeoutUs << min(max(failedViews, 1) - 1, DOUBLINGS_MAX);
}

/** Whether the new view, the oldest request or the primary's heartbeat has taken longer than this. */
function hasWaited(timeoutUs: u64): bool {
  if (node.isActive == 0) return node.nowUs - node.viewSinceUs > timeoutUs;
  if (waitedUs() > timeoutUs) return true;
  const primary = primaryOf(node.view);
  return primary != node.id && node.nowUs - max(peerOf(primary).heardUs, node.viewSinceUs) > timeoutUs;
}

/**
 * Halves the timeout after a calm time, in which nothing took more than half of the shorter timeout. One decided
 * request is not enough: slow replicas would go back to a timeout that they cannot meet, and change views for ever.
 */
function relax(): void {
  if (node.failedViews == 0) return;
  const fewer = min(node.failedViews - 1, DOUBLINGS_MAX);
  if (node.isActive == 0 || calmSinceUs < node.viewSinceUs || hasWaited(timeoutAfter(fewer) >> 1))
    calmSinceUs = node.nowUs;
  if (node.nowUs - calmSinceUs < CALM_TIMEOUTS * timeoutAfter(node.failedViews)) return;
  node.failedViews = fewer;
  calmSinceUs = node.nowUs;
}

function followOthers(): void {
  let view = node.view;
  for (let id: u32 = 1; id <= node.replicas; id += 1) {
    const wants = peerOf(id).wants;
    if (wants > view && countFrom(wants, true) > node.faulty) view = wants;
  }
  if (view == node.view) return;
  enterView(view);
  sendStatus();
  sendViewChange();
}

/** Replicas that are in this view or a later one, or else want to be. */
function countFrom(view: u64, isWish: bool): u32 {
  peerOf(node.id).view = node.view;
  let count: u32 = 0;
  for (let id: u32 = 1; id <= node.replicas; id += 1)
    if ((isWish ? peerOf(id).wants : peerOf(id).view) >= view) count += 1;
  return count;
}

function sendStatus(): void {
  heartbeatAtUs = node.nowUs + node.heartbeatUs;
  // After a restart it learns again what it has applied, to be able to tell others.
  let known = node.low;
  while (known < node.commit && placeOf(known + 1).sequence == known + 1) {
    if (placeOf(known + 1).decided.kind == 0) break;
    known += 1;
  }
  const status = header(STATUS, node.view, known, 0);
  store<u64>(status.digest, node.stable);
  store<u64>(status.digest, preparedAgain(), 8);
  status.flags = (node.isActive != 0 ? IS_ACTIVE : 0) | (peerOf(node.id).wants > node.view ? SUSPECTS : 0);
  send(TO_ALL, status, 0);
}

/**
 * Up to where it has prepared what the NEW-VIEW fixes. Also slots that it has long decided: where f or fewer
 * have, nobody believes them, and the others need their votes.
 */
function preparedAgain(): u64 {
  let sequence = max(node.floor, node.low);
  for (; sequence < node.ceiling; sequence += 1) {
    const slot = placeOf(sequence + 1);
    if (slot.sequence != sequence + 1 || !isOfThisView(slot.prepared)) break;
  }
  return sequence;
}

export function onStatus(status: Message): void {
  const peer = peerOf(status.signer);
  const isStalled = status.sequence == peer.needsAfter;
  const hasJoined = status.view == node.view && peer.view != node.view;
  peer.view = status.view;
  peer.wants = status.view + ((status.flags & SUSPECTS) != 0 ? 1 : 0);
  peer.needsAfter = status.sequence;
  peer.heardUs = node.nowUs;
  followOthers();
  if (outboxIsHalfFull()) return;
  const waits = status.view == node.view && (status.flags & IS_ACTIVE) == 0;
  const isDue = node.nowUs - peer.answeredUs >= node.heartbeatUs >> 1;
  if (node.isActive == 0 && waits && status.signer == primaryOf(node.view) && (isDue || hasJoined))
    sendViewChange();
  if (!isDue) return;
  peer.answeredUs = node.nowUs;
  checkpointsResend(status.signer, load<u64>(status.digest));
  if (node.isActive != 0 && node.view > 0 && (waits || status.view < node.view))
    send(status.signer, newView(), newView().body);
  if (node.isActive != 0 && status.view == node.view && !waits) resendRepeatedVotes(status);
  if (!isStalled && status.sequence >= earlierCommit) return;
  for (let sequence = status.sequence + 1; sequence <= status.sequence + RESENT_SLOTS_MAX; sequence += 1) {
    if (placeOf(sequence).sequence != sequence || outboxIsHalfFull()) continue;
    resendDecision(status.signer, placeOf(sequence));
    if (status.view == node.view) resendVotes(status.signer, placeOf(sequence));
  }
}

/** Of slots that the peer has decided, and not prepared in this view. */
function resendRepeatedVotes(status: Message): void {
  const last = min(status.sequence, node.ceiling);
  const after = min(load<u64>(status.digest, 8), last);
  for (let sequence = after + 1; sequence <= min(last, after + RESENT_SLOTS_MAX); sequence += 1)
    if (placeOf(sequence).sequence == sequence && !outboxIsHalfFull())
      resendVotes(status.signer, placeOf(sequence));
}

function resendDecision(to: u32, slot: Slot): void {
  if (slot.decided.kind == 0) return;
  const message = header(DECIDED, 0, slot.sequence, slot.decided.digest);
  message.length = batchLength(slot, message.digest);
  send(to, message, batchOf(slot, message.digest));
}

function resendVotes(to: u32, slot: Slot): void {
  const accepted = slot.accepted;
  if (!isOfThisView(accepted)) return;
  const batch = batchOf(slot, accepted.digest);
  if (accepted.signer != node.id) send(to, slot.vote(PREPARES, node.id), 0);
  else if (batch != 0) send(to, accepted, batch);
  if (isOfThisView(slot.prepared)) send(to, header(COMMIT, node.view, slot.sequence, accepted.digest), 0);
}

function peerOf(id: u32): Peer {
  return changetype<Peer>(peers + (id - 1) * offsetof<Peer>());
}
