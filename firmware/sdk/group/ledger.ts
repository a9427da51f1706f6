/**
 * What this board has added to the totals, and the group has not confirmed. The *ledger* is one entry of the key-value storage, so
 * those amounts outlast a restart even without a majority. The system also writes it before each planned restart.
 *
 * A *batch* passes up to four amounts on to the group. They are ordinary changes, because boards with an earlier app must apply
 * them alike, and their tickets follow each other. The ledger names a batch before it is proposed. After a restart, the board's
 * ticket therefore shows how much of it is made. Any other ticket than the one before the batch belongs to a later change.
 *
 * Later versions must read the entry:
 *
 *   +0 the group's digest plus the board's number u32   +4 the batch's first ticket u32   +8 the ticket before it u32
 *   +12 the count of its changes u32   +16 a Part for each total
 */
import { saveAtStop } from "../storage";
import * as tardi from "../tardi";
import { random } from "../timer";
import { identity } from "./node";
import {
  ADD,
  CHANGE_BYTES,
  Change,
  isDeclared,
  ownTicket,
  TICKET_STEP,
  VALUES_MAX,
  writeChange,
} from "./values";

/** A record has room for so many entries. */
export const BATCH_CHANGES_MAX: u32 = 4;

@unmanaged
class Head {
  owner: u32 = 0;
  ticket: u32 = 0;
  ticketBefore: u32 = 0;
  count: u32 = 0;
}

@unmanaged
class Part {
  /** It is 0 for a free part. */
  digest: u32 = 0;
  /** Its place in the batch, from 1, or 0. */
  step: u32 = 0;
  unsent: f64 = 0;
  sent: f64 = 0;
}

const HEAD_BYTES: u32 = 16;
const PART_BYTES: u32 = 24;
const LEDGER_BYTES_MAX: u32 = HEAD_BYTES + VALUES_MAX * PART_BYTES;
const KEY_BYTES: u32 = 15;

let ledgerBytes: u32 = 0;
let isStored: bool = false;
/** The batch comes from before a restart. */
let isResumed: bool = false;
/** A bit for each part that a batch must take in this period. */
let dueParts: u32 = 0;

/** Returns the index of a total's part. A part that this version of the app does not declare stays while there is room. */
export function openPart(digest: u32): i32 {
  if (ledgerBytes == 0) openLedger();
  let index: u32 = 0;
  while (index < VALUES_MAX && partAt(index).digest != digest && partAt(index).digest != 0) index += 1;
  if (index == VALUES_MAX) {
    for (index -= 1; index > 0 && isDeclared(partAt(index).digest); index -= 1);
    partAt(index).unsent = 0;
    partAt(index).sent = 0;
  }
  partAt(index).digest = digest;
  ledgerBytes = max(ledgerBytes, HEAD_BYTES + (index + 1) * PART_BYTES);
  saveAtStop(key(), KEY_BYTES, ledger(), ledgerBytes);
  return index;
}

export function addToPart(index: u32, amount: f64): void {
  partAt(index).unsent += amount;
}

/** Returns what the confirmed sum lacks. */
export function unconfirmedAmount(index: u32): f64 {
  const part = partAt(index);
  return part.step > madeChanges() ? part.sent + part.unsent : part.unsent;
}

/** Begins a period, in which all that the board has added so far is to be passed on. */
export function markDue(): void {
  dueParts = unsentParts();
}

export function hasDue(): bool {
  return dueParts != 0 || isBatchOpen();
}

/** Returns 0 or a negative error code. An unchanged ledger costs no write. */
export function saveLedger(): i32 {
  // A board that has never added anything needs no entry.
  if (!isStored && unsentParts() == 0 && !isBatchOpen()) return 0;
  isStored = true;
  const status = tardi.value_write(key(), KEY_BYTES, ledger(), ledgerBytes);
  // After a restart, the older entry would count its amounts again.
  if (status < 0) tardi.value_remove(key(), KEY_BYTES);
  return status;
}

/** Drops the amounts that belong to a group which this board has left. */
export function forgetUnsent(): void {
  if (ledgerBytes == 0) return;
  for (let index: u32 = 0; index < VALUES_MAX; index += 1) partAt(index).unsent = 0;
  head().count = 0;
  saveLedger();
}

/** Begins a batch, unless one is open. It begins with the part `first`, or behind the last batch if that is -1. */
export function beginBatch(first: i32): void {
  if (isBatchOpen()) return;
  const batch = head();
  const start: u32 = first < 0 ? lastSentPart() + 1 : first;
  const unsent = unsentParts();
  dueParts &= unsent;
  for (let passed: u32 = 0; passed < VALUES_MAX; passed += 1) {
    const index = (start + passed) % VALUES_MAX;
    const part = partAt(index);
    part.step = 0;
    if (((unsent >> index) & 1) == 0 || batch.count == BATCH_CHANGES_MAX) continue;
    batch.count += 1;
    part.step = batch.count;
    part.sent = part.unsent;
    part.unsent = 0;
    dueParts &= ~(1 << index);
  }
  if (batch.count == 0) return;
  batch.ticket = random() | 1;
  batch.ticketBefore = ownTicket();
  isResumed = false;
  saveLedger();
}

export function isBatchOpen(): bool {
  const batch = head();
  if (madeChanges() == batch.count) batch.count = 0;
  return batch.count != 0;
}

/** Writes up to `most` of the changes that the open batch still lacks, and returns their length. */
export function writeBatch(to: usize, most: u32): u32 {
  const batch = head();
  const made = madeChanges();
  // A setting that was given up has been made after all, or the board was behind.
  if (made == 0 && batch.ticketBefore != ownTicket()) {
    batch.ticketBefore = ownTicket();
    saveLedger();
  }
  let at = to;
  let hasPlace: bool = true;
  // Two new values would take the same place.
  for (let step = made; step < min(batch.count, made + most) && hasPlace; step += 1) {
    let index: u32 = 0;
    while (partAt(index).step != step + 1) index += 1;
    hasPlace = writeChange(at, ADD, partAt(index).digest, partAt(index).sent);
    const change = changetype<Change>(at);
    change.ticket = batch.ticket + TICKET_STEP * step;
    change.expectedTicket = step == 0 ? batch.ticketBefore : change.ticket - TICKET_STEP;
    at += CHANGE_BYTES;
  }
  return <u32>(at - to);
}

/** Returns how many changes of the last batch the group has made. */
function madeChanges(): u32 {
  const batch = head();
  if (batch.count == 0) return BATCH_CHANGES_MAX;
  const last = (ownTicket() - batch.ticket) / TICKET_STEP;
  if (last < batch.count && ownTicket() != 0) return last + 1;
  return isResumed && ownTicket() != batch.ticketBefore ? batch.count : 0;
}

/** Returns a bit for each part that has something to pass on. */
function unsentParts(): u32 {
  let bits: u32 = 0;
  for (let index: u32 = 0; index < VALUES_MAX; index += 1)
    if (partAt(index).unsent != 0 && isDeclared(partAt(index).digest)) bits |= 1 << index;
  return bits;
}

function lastSentPart(): u32 {
  let last: u32 = VALUES_MAX - 1;
  for (let index: u32 = 0; index < VALUES_MAX; index += 1)
    if (partAt(index).step > partAt(last).step) last = index;
  return last;
}

function openLedger(): void {
  const owner = identity.group + identity.number;
  const bytes = tardi.value_read(key(), KEY_BYTES, ledger(), LEDGER_BYTES_MAX);
  isResumed = bytes > 0 && head().owner == owner;
  if (!isResumed) memory.fill(ledger(), 0, LEDGER_BYTES_MAX);
  head().owner = owner;
  isStored = bytes > 0;
  ledgerBytes = isResumed ? bytes : HEAD_BYTES;
}

function head(): Head {
  return changetype<Head>(ledger());
}

function partAt(index: u32): Part {
  return changetype<Part>(ledger() + HEAD_BYTES + index * PART_BYTES);
}

// These two are functions, because a constant would take its memory in apps that never use it.
function ledger(): usize {
  return memory.data(LEDGER_BYTES_MAX, 8);
}

/** This is "setting:#group+", for which the system keeps room. */
function key(): usize {
  return memory.data<u8>([115, 101, 116, 116, 105, 110, 103, 58, 35, 103, 114, 111, 117, 112, 43]);
}
