/**
 * The shared values, which are the state that Raft replicates.
 *
 * A proposal or its answer can be lost, so a board repeats it, and a total must still count it once. The state therefore has
 * a *ticket* for each board. A change names the ticket that it expects and a new one, and does nothing if the ticket is
 * another. A board sees from its ticket whether its change was made, even if it has caught up by a snapshot.
 *
 * A value has a place under the digest of its name, so versions of an app may declare different values. A change also names the
 * place to take if its value has none. That is a free one, or else one that the proposer's app does not use.
 *
 *   state    +0 ticket u32 * 5   +20 unused   +24 digest u32 * 8, 0 for a free place   +56 value f64 * 8
 */
import { APPLIED, LAST } from "../../../assembly/consensus/raft/layout";
import { spendChange } from "./budget";
import { identity, NODE, SIZE_MAX } from "./node";

export const STATE_BYTES: u32 = 120;
export const STATE: usize = memory.data(STATE_BYTES, 8);
export const VALUES_MAX: u32 = 8;

/** The kinds of requests. firmware/typescript/app/group/requests.ts has the same numbers. */
export const NONE: u8 = 0;
export const READ: u8 = 1;
export const ADD: u8 = 3;

/** The tickets of changes that are proposed together follow each other at this distance. A ticket is odd, and so never 0. */
export const TICKET_STEP: u32 = 2;

const DIGESTS: usize = STATE + 24;
const VALUES: usize = STATE + 56;

/** A command in the log. Later versions must read it, and earlier ones must apply it alike. */
@unmanaged
export class Change {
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

export const CHANGE_BYTES: u32 = 32;
const DECLARED: usize = memory.data(4 * VALUES_MAX, 4);

/** Returns false if the app has too many values, or already has this one. */
export function declareShared(digest: u32): bool {
  const free = find(DECLARED, 0);
  if (free < 0 || isDeclared(digest)) return false;
  store<u32>(DECLARED + 4 * free, digest);
  return true;
}

export function isDeclared(digest: u32): bool {
  return find(DECLARED, digest) >= 0;
}

/** Returns the value as far as this board has applied the log, or `initial` if it was never changed. */
export function readShared(digest: u32, initial: f64): f64 {
  const place = find(DIGESTS, digest);
  return place < 0 ? initial : load<f64>(VALUES + 8 * place);
}

export function ownTicket(): u32 {
  return load<u32>(ticketAt(identity.number));
}

/** Returns whether the log has entries that are not applied. The leader takes one proposal at a time, so that records stay small. */
export function isLogBusy(): bool {
  return load<u64>(NODE, LAST) != load<u64>(NODE, APPLIED);
}

/** Writes a change of this board, whose tickets the caller sets. Returns whether its value has a place already. */
export function writeChange(at: usize, kind: u8, digest: u32, value: f64): bool {
  memory.fill(at, 0, CHANGE_BYTES);
  const change = changetype<Change>(at);
  change.kind = kind;
  change.number = <u8>identity.number;
  change.digest = digest;
  change.value = value;
  if (find(DIGESTS, digest) >= 0) return true;
  change.place = <u8>sparePlace();
  change.displaced = load<u32>(DIGESTS + 4 * <u32>change.place);
  return false;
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
  if (number == identity.number) spendChange(change.ticket == change.expectedTicket + TICKET_STEP);
}

function ticketAt(number: u32): usize {
  return STATE + 4 * (number - 1);
}

function sparePlace(): u32 {
  const free = find(DIGESTS, 0);
  if (free >= 0) return free;
  let place = VALUES_MAX - 1;
  while (place > 0 && isDeclared(load<u32>(DIGESTS + 4 * place))) place -= 1;
  return place;
}

function find(digests: usize, digest: u32): i32 {
  for (let place: u32 = 0; place < VALUES_MAX; place += 1)
    if (load<u32>(digests + 4 * place) == digest) return place;
  return -1;
}
