/**
 * How news travels (Demers and others, "Epidemic Algorithms for Replicated Database Maintenance", 1987).
 * Rumours are quick and may miss a member; anti-entropy compares digests, and misses nobody.
 */
import { Entry } from "./table";
import { ONLOOKER, PULLS, PUSHES, View } from "./view";
import {
  append,
  begin,
  DIGEST_BYTES,
  extend,
  FACT,
  fits,
  HEADER_BYTES,
  PULL,
  PUSH,
  REPAIR,
  SEND,
  sizeOf,
} from "./wire";

export const FANOUT: u32 = 3;
/** A member passes a rumour on so often for each digit of the group's size. */
const TELLINGS: u32 = 4;
/** In answer to one digest; the next goes on at another place. */
const REPAIRS_MAX: u32 = 32;

/** Begins a packet to the member whose record is `to`. */
export function packet(view: View, to: usize, kind: u8, sequence: u32 = 0, probed: u32 = 0): void {
  begin(SEND, to);
  const header = extend(HEADER_BYTES);
  store<u8>(header, kind);
  store<u32>(header, sequence, 1);
  store<u32>(header, probed, 5);
  append(view.self.record, sizeOf(view.self.record));
}

/** Fills the packet: news of members before facts, and of each the least told first. */
export function addRumours(view: View): void {
  const rumours = view.rumours;
  if (rumours.length == 0) return;
  const limit = TELLINGS * <u32>Math.ceil(Math.log10(<f64>(view.live + 1)));
  // The highest bit marks what is in this packet, until it is full.
  let isFull = false;
  for (let rank: u32 = 0; rank < TAKEN && !isFull;) {
    let next = TAKEN;
    for (let index: u32 = 0; index < rumours.length && !isFull; index++) {
      const entry = rumours.get(index);
      const own = entry.told + (entry.state == FACT ? limit : 0);
      if (own > rank) next = min(next, own);
      else if (!fits(sizeOf(entry.record))) isFull = true;
      else {
        view.write(entry);
        entry.told |= TAKEN;
      }
    }
    rank = next;
  }
  for (let index = rumours.length; index-- > 0;) {
    const entry = rumours.get(index);
    if (entry.told < TAKEN) continue;
    entry.told = entry.told - TAKEN + 1;
    if (entry.told < limit) continue;
    entry.isHot = false;
    rumours.removeAt(index);
  }
}
const TAKEN: u32 = 1 << 31;

/** One round. Who pulls asks a member even when it has nothing to tell. */
export function gossip(view: View): void {
  // Who holds all others for dead was most likely cut off, and must not come back with that news.
  while (view.live == 1 && view.rumours.length > 0) {
    view.rumours.get(0).isHot = false;
    view.rumours.removeAt(0);
  }
  for (let round: u32 = 0; round < FANOUT; round++) {
    const pushes = view.has(PUSHES) && view.rumours.length > 0;
    const pulls = view.has(PULLS) && round == 0;
    const to = pushes || pulls ? anyOther(view, true) : null;
    if (to == null) return;
    packet(view, to.record, pulls ? PULL : PUSH);
    if (pushes) addRumours(view);
  }
}

export function sendDigest(view: View, to: usize, kind: u8): void {
  packet(view, to, kind);
  append(view.table.digest, DIGEST_BYTES);
}

/** Sends the records of the buckets in which the other's digest differs. */
export function repair(view: View, to: usize, digest: usize): void {
  if (view.has(ONLOOKER)) return;
  const table = view.table;
  const first = view.below(table.end);
  let packets: u32 = 0;
  for (let step: u32 = 0; step < table.end; step++) {
    const entry = table.at((first + step) % table.end);
    if (!entry.isUsed || !table.differs(digest, entry.bucket)) continue;
    if (packets == 0 || !fits(sizeOf(entry.record))) {
      if (packets++ == REPAIRS_MAX) return;
      packet(view, to, REPAIR);
    }
    view.write(entry);
  }
}

/** One of the live members, or one of the others. */
export function anyOther(view: View, isLive: bool): Entry | null {
  const count = view.others.length;
  const first = count == 0 ? 0 : view.below(count);
  for (let step: u32 = 0; step < count; step++) {
    const entry = view.others.get((first + step) % count);
    if (entry.isLive == isLive) return entry;
  }
  return null;
}
