/**
 * Requests that wait to be decided, oldest first. A request is bytes whose number is a multiple of 8.
 *
 *   waiting    Waiting | request            in a batch    bytes u32 | 0 u32 | request
 *
 * The primary is timed by the age of the oldest one. So it cannot starve one client by serving the others,
 * nor all of them by serving one request just before each timeout.
 */
import { Queue, queueDrop, queueFits, queueOf, queueOpen } from "../queue";
import { isRequest } from "./host";
import { header, REQUEST, send, TO_ALL } from "./message";
import { node } from "./state";

const WAITING_BYTES: u32 = 24;
export const ITEM_BYTES: u32 = 8;
/** What peers pass on may fill this share of the room: clients keep the rest. */
const FORWARDED_SHARE: u32 = 4;

@unmanaged
class Waiting {
  sinceUs: u64 = 0;
  /** One more than the view in which this replica proposed it. */
  proposedIn: u64 = 0;
  length: u32 = 0;
  isDone: bool = false;
  isForwarded: bool = false;
}

const pool: Queue = queueOf();

export function requestsOpen(bytes: u32): void {
  queueOpen(pool, bytes);
}

export function fitsBatch(length: u32): bool {
  return length > 0 && (length & 7) == 0 && length <= node.batchBytes - ITEM_BYTES;
}

/** One that was checked. False when there is no room. */
export function requestAdd(at: usize, length: u32): bool {
  if (find(at, length) != 0) return true;
  if (!queueFits(pool, WAITING_BYTES + length)) return false;
  memory.fill(pool.tail, 0, WAITING_BYTES);
  waitingAt(pool.tail).sinceUs = node.nowUs;
  waitingAt(pool.tail).length = length;
  memory.copy(pool.tail + WAITING_BYTES, at, length);
  pool.tail = after(pool.tail);
  return true;
}

/** False for one that nobody asked. */
export function requestFromPeer(at: usize, length: u32): bool {
  if (!fitsBatch(length)) return false;
  if (pool.tail - pool.head > (pool.end - pool.start) / FORWARDED_SHARE || find(at, length) != 0) return true;
  if (!isRequest(at, length)) return false;
  requestAdd(at, length);
  return true;
}

export function requestRemove(at: usize, length: u32): void {
  const found = find(at, length);
  if (found == 0) return;
  waitingAt(found).isDone = true;
  while (pool.head < pool.tail && waitingAt(pool.head).isDone) queueDrop(pool, after(pool.head) - pool.head);
}

/** How long the oldest request has waited in this view. */
export function waitedUs(): u64 {
  return pool.head == pool.tail ? 0 : node.nowUs - max(waitingAt(pool.head).sinceUs, node.viewSinceUs);
}

/** The client may have reached this replica alone: all get what has waited, and the oldest again. */
export function requestsForward(): void {
  for (let at = pool.head; at < pool.tail; at = after(at)) {
    const waiting = waitingAt(at);
    if (node.nowUs - waiting.sinceUs < node.timeoutUs >> 2) return;
    if (waiting.isDone || (waiting.isForwarded && at != pool.head)) continue;
    waiting.isForwarded = true;
    const message = header(REQUEST, 0, 0, 0);
    message.length = waiting.length;
    send(TO_ALL, message, at + WAITING_BYTES);
  }
}

/** Writes a batch of what was not proposed in this view; its bytes. */
export function batchMake(to: usize): u32 {
  let bytes: u32 = 0;
  for (let at = pool.head; at < pool.tail; at = after(at)) {
    const waiting = waitingAt(at);
    if (waiting.isDone || waiting.proposedIn == node.view + 1) continue;
    if (bytes + ITEM_BYTES + waiting.length > node.batchBytes) break;
    waiting.proposedIn = node.view + 1;
    store<u64>(to + bytes, waiting.length);
    memory.copy(to + bytes + ITEM_BYTES, at + WAITING_BYTES, waiting.length);
    bytes += ITEM_BYTES + waiting.length;
  }
  return bytes;
}

/** Whether it holds nothing but what clients have asked. */
export function batchIsValid(batch: usize, bytes: u32): bool {
  for (let at = batch; at < batch + bytes; at += ITEM_BYTES + load<u32>(at)) {
    const length = load<u32>(at);
    if (!fitsBatch(length) || ITEM_BYTES + length > <u32>(batch + bytes - at)) return false;
    if (find(at + ITEM_BYTES, length) == 0 && !isRequest(at + ITEM_BYTES, length)) return false;
  }
  return true;
}

export function batchDone(batch: usize, bytes: u32): void {
  for (let at = batch; at < batch + bytes; at += ITEM_BYTES + load<u32>(at))
    requestRemove(at + ITEM_BYTES, load<u32>(at));
}

function find(request: usize, length: u32): usize {
  for (let at = pool.head; at < pool.tail; at = after(at)) {
    const waiting = waitingAt(at);
    if (waiting.isDone || waiting.length != length) continue;
    if (memory.compare(at + WAITING_BYTES, request, length) == 0) return at;
  }
  return 0;
}

function waitingAt(at: usize): Waiting {
  return changetype<Waiting>(at);
}

function after(at: usize): usize {
  return at + WAITING_BYTES + waitingAt(at).length;
}
