/**
 * What must always hold in one Raft node. A simulation's judge sees a bug only when it leads to a wrong answer,
 * which may take a crash at exactly the wrong moment. These checks fail at the step that has the bug.
 *
 * They hold for any message, including a forged one. assembly/README.md explains how they are compiled.
 */
import {
  APPLIED,
  CANDIDATE,
  COMMIT,
  ENTRIES_MASK,
  FIRST,
  HANDED,
  ID,
  LAST,
  LEADER,
  LEADING,
  MEMBER_COUNT,
  MEMBERS_MAX,
  OUTBOX_BYTES,
  OUTBOX_HEAD,
  OUTBOX_TAIL,
  PAYLOAD_MASK,
  READS_COUNT,
  READS_MAX,
  READY_COUNT,
  ROLE,
  SAVED,
  STATE_SEQUENCE,
  TERM,
  TERM_START,
  VOTE,
} from "./layout";
import { logPayloadRoom, logRoom, logTerm } from "./log";

/** The snapshot holds only applied entries, those are committed, and the log has all committed ones. */
declare function raftIndexesAreOrdered(holds: bool): void;
/** Each ring and table stays inside its memory. The raw loads and stores of this folder rely on that. */
declare function raftStaysInItsMemory(holds: bool): void;
/** A candidate or a leader has used the vote of its term for itself. */
declare function raftCandidateVotesForItself(holds: bool): void;
/** A leader's log ends in its own term, because it could commit nothing otherwise (thesis 3.6.2). */
declare function raftLeaderOwnsItsTerm(holds: bool): void;
declare function raftTermNeverFalls(holds: bool): void;
/** A second vote in one term could elect a second leader (thesis 3.4). */
declare function raftVotesOncePerTerm(holds: bool): void;
/** A new term or vote gets a new sequence number, which holds messages back until the disk has it. */
declare function raftSavesTermAndVote(holds: bool): void;
/** The commit index never falls, and no message replaces the entry at it. */
declare function raftKeepsCommittedEntries(holds: bool): void;
/** A leader never commits an entry of an earlier term by counting its copies (thesis 3.6.2). */
declare function raftLeaderCommitsItsOwnTerm(holds: bool): void;

/** The node's state before the present step. Steps never nest, so all nodes can share these. */
let termBefore: u64 = 0;
let voteBefore: u32 = 0;
let sequenceBefore: u32 = 0;
let commitBefore: u64 = 0;
let commitTermBefore: u64 = 0;

export function noteBeforeStep(at: usize): void {
  termBefore = load<u64>(at, TERM);
  voteBefore = load<u32>(at, VOTE);
  sequenceBefore = load<u32>(at, STATE_SEQUENCE);
  commitBefore = load<u64>(at, COMMIT);
  commitTermBefore = logTerm(at, commitBefore);
}

/** Checks what has changed since noteBeforeStep(), and the state that results. */
export function checkStep(at: usize): void {
  const term = load<u64>(at, TERM);
  const commit = load<u64>(at, COMMIT);
  const isSameVote = load<u32>(at, VOTE) == voteBefore;
  raftTermNeverFalls(term >= termBefore);
  raftVotesOncePerTerm(term > termBefore || voteBefore == 0 || isSameVote);
  raftSavesTermAndVote((term == termBefore && isSameVote) || load<u32>(at, STATE_SEQUENCE) != sequenceBefore);
  raftKeepsCommittedEntries(commit >= commitBefore && logTerm(at, commitBefore) == commitTermBefore);
  if (load<u8>(at, ROLE) == LEADING && commit > commitBefore)
    raftLeaderCommitsItsOwnTerm(logTerm(at, commit) == term);
  checkNode(at);
}

export function checkNode(at: usize): void {
  const applied = load<u64>(at, APPLIED);
  const commit = load<u64>(at, COMMIT);
  const last = load<u64>(at, LAST);
  raftIndexesAreOrdered(load<u64>(at, FIRST) - 1 <= applied && applied <= commit && commit <= last);
  raftIndexesAreOrdered(load<u64>(at, SAVED) <= last && load<u64>(at, HANDED) <= last);

  // The free space of an overfilled ring wraps around to a huge number.
  raftStaysInItsMemory(logRoom(at) <= load<u32>(at, ENTRIES_MASK) + 1);
  raftStaysInItsMemory(logPayloadRoom(at) <= load<u32>(at, PAYLOAD_MASK) + 1);
  const tail = load<u32>(at, OUTBOX_TAIL);
  raftStaysInItsMemory(load<u32>(at, OUTBOX_HEAD) <= tail && tail <= load<u32>(at, OUTBOX_BYTES));
  raftStaysInItsMemory(
    max(load<u32>(at, READS_COUNT), load<u32>(at, READY_COUNT)) <= load<u32>(at, READS_MAX),
  );
  raftStaysInItsMemory(load<u32>(at, MEMBER_COUNT) <= MEMBERS_MAX);

  const role = load<u8>(at, ROLE);
  const id = load<u32>(at, ID);
  if (role == CANDIDATE || role == LEADING) raftCandidateVotesForItself(load<u32>(at, VOTE) == id);
  if (role != LEADING) return;
  raftLeaderOwnsItsTerm(load<u32>(at, LEADER) == id && load<u64>(at, TERM_START) <= last);
  raftLeaderOwnsItsTerm(logTerm(at, last) == load<u64>(at, TERM));
}
