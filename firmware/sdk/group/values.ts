/**
 * The shared values, which are the state that Raft replicates, and the one request that this board has open.
 *
 * A proposal or its answer can be lost, so a board repeats it, and a total must still count it once. The state therefore has
 * a *ticket* for each board. A change names the ticket that it expects and a random new one, and does nothing if the ticket is
 * another. A board sees from its ticket whether its change was made, even if it has caught up by a snapshot.
 *
 * A value has a place under the digest of its name, so versions of an app may declare different values. A change also names the
 * place to take if its value has none. That is a free one, or else one that the proposer's app does not use.
 *
 *   state    +0 ticket u32 * 5   +20 unused   +24 digest u32 * 8, 0 for a free place   +56 value f64 * 8
 */
import { APPLIED, LAST, READY_COUNT } from "../../../assembly/consensus/raft/layout";
import { raftReadsDrop } from "../../../assembly/consensus/raft/node";
import { propose } from "../../../assembly/consensus/raft/proposal";
import { readBegin, readyAt } from "../../../assembly/consensus/raft/reads";
import { random } from "../timer";
import { identity, NODE, nowMs, SIZE_MAX } from "./node";

export const STATE_BYTES: u32 = 120;
export const STATE: usize = memory.data(STATE_BYTES, 8);

/** The kinds of requests. firmware/typescript/app/group/requests.ts has the same numbers. */
const NONE: u8 = 0;
const READ: u8 = 1;
const ADD: u8 = 3;

const VALUES_MAX: u32 = 8;
const DIGESTS: usize = STATE + 24;
const VALUES: usize = STATE + 56;
const REPEAT_MS: u32 = 700;
const NEVER: u64 = u64.MAX_VALUE;

/** A command in the log. Later versions must read it. */
@unmanaged
class Change {
  value: f64 = 0;
  digest: u32 = 0;
  expectedTicket: u32 = 0;
  ticket: u32 = 0;
  /** The digest that `place` must still have for the change to take it. */
  displaced: u32 = 0;
  place: u8 = 0;
  number: u8 = 0;
  kind: u8 = 0;
}

const CHANGE_BYTES: u32 = 32;
const REQUEST: usize = memory.data(CHANGE_BYTES, 8);
const DECLARED: usize = memory.data(4 * VALUES_MAX, 4);
let repeatAtMs: u64 = 0;
/** An open read ends when the board has applied the log up to here. */
let readIndex: u64 = NEVER;

/** Returns false if the app has too many values, or already has this one. */
export function declareShared(digest: u32): bool {
  const free = find(DECLARED, 0);
  if (free < 0 || find(DECLARED, digest) >= 0) return false;
  store<u32>(DECLARED + 4 * free, digest);
  return true;
}

/** Returns the value as far as this board has applied the log, or `initial` if it was never changed. */
export function readShared(digest: u32, initial: f64): f64 {
  const place = find(DIGESTS, digest);
  return place < 0 ? initial : load<f64>(VALUES + 8 * place);
}

/** Replaces the open request. A change that is given up may still be made, but not after a later one. */
export function openRequest(kind: u32, digest: u32, value: f64): void {
  const request = changetype<Change>(REQUEST);
  request.kind = <u8>kind;
  request.number = <u8>identity.number;
  request.digest = digest;
  request.value = value;
  request.ticket = random() | 1;
  readIndex = NEVER;
  repeatAtMs = 0;
}

export function isRequestOpen(): bool {
  const request = changetype<Change>(REQUEST);
  if (request.kind == READ) return load<u64>(NODE, APPLIED) < readIndex;
  return request.kind != NONE && load<u32>(ticketAt(identity.number)) != request.ticket;
}

/** Returns whether the log has entries that are not applied. The leader takes one change at a time, so that records stay small. */
export function isLogBusy(): bool {
  return load<u64>(NODE, LAST) != load<u64>(NODE, APPLIED);
}

/** Takes the answers to reads, and repeats the open request when that is due. */
export function pursueRequest(): void {
  const request = changetype<Change>(REQUEST);
  for (; load<u32>(NODE, READY_COUNT) > 0; raftReadsDrop(NODE, 1))
    if (load<u64>(readyAt(NODE, 0)) == request.ticket) readIndex = load<u64>(readyAt(NODE, 0), 8);
  if (!isRequestOpen() || nowMs() < repeatAtMs || isLogBusy()) return;
  repeatAtMs = nowMs() + REPEAT_MS;
  if (request.kind == READ) {
    readBegin(NODE, request.ticket);
    return;
  }
  request.expectedTicket = load<u32>(ticketAt(identity.number));
  request.place = <u8>sparePlace();
  request.displaced = load<u32>(DIGESTS + 4 * <u32>request.place);
  propose(NODE, REQUEST, CHANGE_BYTES);
}

export function applyChange(at: usize, length: u32): void {
  const change = changetype<Change>(at);
  const number = <u32>change.number;
  if (length < CHANGE_BYTES || number - 1 >= SIZE_MAX || change.place >= VALUES_MAX) return;
  if (load<u32>(ticketAt(number)) != change.expectedTicket) return;
  const before = change.kind == ADD ? readShared(change.digest, 0) : 0;
  let place = find(DIGESTS, change.digest);
  if (place < 0) {
    place = change.place;
    if (load<u32>(DIGESTS + 4 * place) != change.displaced) return;
    store<u32>(DIGESTS + 4 * place, change.digest);
  }
  store<f64>(VALUES + 8 * place, before + change.value);
  store<u32>(ticketAt(number), change.ticket);
}

function ticketAt(number: u32): usize {
  return STATE + 4 * (number - 1);
}

function sparePlace(): u32 {
  const free = find(DIGESTS, 0);
  if (free >= 0) return free;
  let place = VALUES_MAX - 1;
  while (place > 0 && find(DECLARED, load<u32>(DIGESTS + 4 * place)) >= 0) place -= 1;
  return place;
}

function find(digests: usize, digest: u32): i32 {
  for (let place: u32 = 0; place < VALUES_MAX; place += 1)
    if (load<u32>(digests + 4 * place) == digest) return place;
  return -1;
}
