/**
 * What the C library (tardigrade-core.h) takes from the core. The module has no data, and no global that
 * outlives a call. Each call can therefore be given another object of the C program as its whole memory.
 */
import { HLC_BYTES } from "../../assembly/clock/hlc";
import { LAMPORT_BYTES } from "../../assembly/clock/lamport";
import { APPLIED, LAST, LEADER, TERM, VOTE } from "../../assembly/consensus/raft/layout";
import { BREAKER_BYTES } from "../../assembly/resilience/breaker";
import { GCRA_BYTES } from "../../assembly/resilience/gcra";
import { OUTCOMES_CALLS_MAX, outcomesBytesByCount } from "../../assembly/resilience/outcomes";
import { RETRY_BYTES } from "../../assembly/resilience/retry";
import { BUCKET_BYTES } from "../../assembly/resilience/token-bucket";
import { WINDOW_BYTES } from "../../assembly/resilience/window";

export { hlcBoundSet, hlcInit, hlcReceive, hlcReserve, hlcTick } from "../../assembly/clock/hlc";
export { lamportInit, lamportReceive, lamportTick } from "../../assembly/clock/lamport";
export {
  vectorBytes,
  vectorCompare,
  vectorCount,
  vectorGet,
  vectorInit,
  vectorMerge,
  vectorNode,
  vectorTick,
} from "../../assembly/clock/vector";
export { logKind, logPayload, logRun, logTerm } from "../../assembly/consensus/raft/log";
export { outboxDrop, outboxFirst } from "../../assembly/consensus/raft/message";
export {
  raftApplicable,
  raftApplied,
  raftBegin,
  raftBytes,
  raftConfigure,
  raftFlush,
  raftHanded,
  raftInit,
  raftNow,
  raftRestore,
  raftRestoreEntries,
  raftSaved,
  raftStateSequence,
  raftTick,
  raftUnsaved,
} from "../../assembly/consensus/raft/node";
export { propose } from "../../assembly/consensus/raft/proposal";
export {
  compact,
  snapshotDue,
  snapshotInstalled,
  snapshotRefused,
  snapshotSend,
} from "../../assembly/consensus/raft/snapshot";
export { stepMessage } from "../../assembly/consensus/raft/step";
export {
  mapAdd,
  mapBytes,
  mapCompareAndSet,
  mapCount,
  mapDelete,
  mapGet,
  mapInit,
  mapKeyAt,
  mapNext,
  mapSet,
} from "../../assembly/lockfree/hash-map";
export {
  mpmcBytes,
  mpmcClaim,
  mpmcInit,
  mpmcPublish,
  mpmcRelease,
  mpmcTake,
} from "../../assembly/lockfree/mpmc-queue";
export {
  seqlockBytes,
  seqlockCopyAt,
  seqlockCount,
  seqlockInit,
  seqlockNext,
  seqlockPublish,
} from "../../assembly/lockfree/seqlock";
export {
  spscBytes,
  spscCount,
  spscInit,
  spscPublish,
  spscReadAt,
  spscReady,
  spscRelease,
  spscReserve,
  spscWriteAt,
} from "../../assembly/lockfree/spsc-ring";
export { stackBytes, stackInit, stackPop, stackPush } from "../../assembly/lockfree/stack";
export {
  breakerAcquire,
  breakerInit,
  breakerProbes,
  breakerReturn,
  breakerState,
  breakerTripConsecutive,
  breakerTripRates,
  breakerWindowByCount,
} from "../../assembly/resilience/breaker";
export { gcraInit, gcraReserve, gcraTake } from "../../assembly/resilience/gcra";
export { retryInit, retryNext } from "../../assembly/resilience/retry";
export { bucketInit, bucketTake, bucketWaitUs } from "../../assembly/resilience/token-bucket";
export { fixedTake, slidingTake, windowInit } from "../../assembly/resilience/window";

// The sizes that the export writes into the header.

export function breakerBytes(): usize {
  return BREAKER_BYTES + outcomesBytesByCount(OUTCOMES_CALLS_MAX);
}
export function retryBytes(): usize {
  return RETRY_BYTES;
}
export function bucketBytes(): usize {
  return BUCKET_BYTES;
}
export function gcraBytes(): usize {
  return GCRA_BYTES;
}
export function windowBytes(): usize {
  return WINDOW_BYTES;
}
export function hlcBytes(): usize {
  return HLC_BYTES;
}
export function lamportBytes(): usize {
  return LAMPORT_BYTES;
}

// The fields of a Raft node that raft.c reads.

export function raftTerm(at: usize): u64 {
  return load<u64>(at, TERM);
}
export function raftVote(at: usize): u32 {
  return load<u32>(at, VOTE);
}
export function raftLeader(at: usize): u32 {
  return load<u32>(at, LEADER);
}
export function raftLast(at: usize): u64 {
  return load<u64>(at, LAST);
}
export function raftLastApplied(at: usize): u64 {
  return load<u64>(at, APPLIED);
}
