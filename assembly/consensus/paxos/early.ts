/**
 * Votes of a fast round that overtook their proposal. They are kept until this node has voted too; else it
 * would learn of the slot heartbeats later, and as the leader give the round up.
 */
import { voterBit } from "./members";
import { Message } from "./message";
import { Record } from "./record";
import { node } from "./state";

/** A power of two. A later slot takes an earlier one's place. */
const SLOTS: u32 = 256;

@unmanaged
class Early {
  slot: u64 = 0;
  ballot: u64 = 0;
  tag: u64 = 0;
  epoch: u32 = 0;
  voters: u32 = 0;
}

const ring: usize = memory.data(<i32>(SLOTS * offsetof<Early>()), 8);

function earlyAt(slot: u64): Early {
  return changetype<Early>(ring + offsetof<Early>() * (<u32>slot & (SLOTS - 1)));
}

/** Of a message in this node's epoch and ballot. */
export function keepEarly(vote: Record, message: Message): void {
  const early = earlyAt(vote.slot);
  early.voters = earlyVoters(vote) | voterBit(message.from);
  early.slot = vote.slot;
  early.ballot = node.ballot;
  early.tag = vote.tag;
  early.epoch = node.epoch;
}

/** Who was heard early to vote for the same, in this epoch and ballot. */
export function earlyVoters(vote: Record): u32 {
  const early = earlyAt(vote.slot);
  const isOfRound = early.epoch == node.epoch && early.ballot == node.ballot;
  return isOfRound && early.slot == vote.slot && early.tag == vote.tag ? early.voters : 0;
}
