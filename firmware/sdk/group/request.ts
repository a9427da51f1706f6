/** The one request that this board has open. It repeats the request until the group has answered it. */
import { APPLIED, READY_COUNT } from "../../../assembly/consensus/raft/layout";
import { raftReadsDrop } from "../../../assembly/consensus/raft/node";
import { propose } from "../../../assembly/consensus/raft/proposal";
import { readBegin, readyAt } from "../../../assembly/consensus/raft/reads";
import { random } from "../timer";
import { BATCH_CHANGES_MAX, beginBatch, isBatchOpen, writeBatch } from "./ledger";
import { isLeader, NODE, nowMs, WORK } from "./node";
import { isNoisy } from "./noise";
import { ADD, CHANGE_BYTES, Change, isLogBusy, NONE, ownTicket, READ, writeChange } from "./values";

const REPEAT_MS: u32 = 700;
const NEVER: u64 = u64.MAX_VALUE;

let kind: u8 = NONE;
let digest: u32 = 0;
let value: f64 = 0;
let ticket: u32 = 0;
/** Only an app with totals sets this, so the optimizer leaves the ledger out of all others. */
let isBatch: bool = false;
let repeatAtMs: u64 = 0;
/** An open read ends when the board has applied the log up to here. */
let readIndex: u64 = NEVER;

/** Replaces the open request. A change that is given up may still be made, but not after a later one. */
export function openRequest(newKind: u32, newDigest: u32, newValue: f64): void {
  kind = <u8>newKind;
  digest = newDigest;
  value = newValue;
  ticket = random() | 1;
  isBatch = false;
  readIndex = NEVER;
  repeatAtMs = 0;
}

/** Makes a batch of the ledger the open request. Returns false if there is nothing to pass on. */
export function openBatch(first: i32): bool {
  openRequest(ADD, 0, 0);
  isBatch = true;
  beginBatch(first);
  return isBatchOpen();
}

export function isRequestOpen(): bool {
  if (isBatch) return isBatchOpen();
  if (kind == READ) return load<u64>(NODE, APPLIED) < readIndex;
  return kind != NONE && ownTicket() != ticket;
}

/** Takes the answers to reads, and repeats the open request when that is due. */
export function pursueRequest(): void {
  for (; load<u32>(NODE, READY_COUNT) > 0; raftReadsDrop(NODE, 1))
    if (load<u64>(readyAt(NODE, 0)) == ticket) readIndex = load<u64>(readyAt(NODE, 0), 8);
  if (!isRequestOpen() || nowMs() < repeatAtMs || isLogBusy()) return;
  repeatAtMs = nowMs() + REPEAT_MS;
  if (kind == READ) readBegin(NODE, ticket);
  else if (isBatch) proposeChanges(writeBatch(WORK, isNoisy() ? 1 : BATCH_CHANGES_MAX));
  else {
    writeChange(WORK, kind, digest, value);
    changetype<Change>(WORK).expectedTicket = ownTicket();
    changetype<Change>(WORK).ticket = ticket;
    proposeChanges(CHANGE_BYTES);
  }
}

/** Each change becomes an entry of its own. A leader with an earlier app makes only the first, and gets the rest again. */
function proposeChanges(bytes: u32): void {
  if (!isLeader()) propose(NODE, WORK, bytes);
  else for (let at: u32 = 0; at < bytes; at += CHANGE_BYTES) propose(NODE, WORK + at, CHANGE_BYTES);
}
