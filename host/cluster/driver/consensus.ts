/**
 * What the driver needs of a consensus protocol: a machine without IO, and the way in which it keeps its
 * promises in the durable log. Raft is in raft.ts, and the others are in host/library.
 */
import type { Core } from "../../core/core.ts";
import type { Raft, RaftMember, RaftOptions } from "../../core/raft.ts";
import type { Random } from "../../io/seams.ts";
import type { RaftLog, SnapshotMark } from "../raft-log/raft-log.ts";
import type { ReplicatedMachine } from "./replicated-machine.ts";

/**
 * As host/core/raft.ts describes them. An entry's term tells it from others at its index; only with Raft does
 * it rise along the log. A command that was proposed is the entry at `last`.
 */
export type ConsensusNode = Pick<
  Raft,
  | ("tick" | "flush" | "takeMessages" | typeof Symbol.dispose)
  | ("propose" | "read" | "takeReads" | "change" | "transfer")
  | ("applicable" | "entries" | "setApplied" | "termAt" | "membersAt")
  | ("snapshotDue" | "sendSnapshot" | "snapshotTaken" | "snapshotRefused")
  | ("role" | "term" | "leader" | "members" | "status")
  | ("first" | "last" | "commit" | "applied" | "fill")
> & {
  /** `from`: whose connection brought it. */
  step(message: Uint8Array, nowMs: number, from: number): ReturnType<Raft["step"]>;
  setElectionMs?(electionMs: number): void;
  /** When a leader's next heartbeat is due. A protocol that states it needs no ticks between heartbeats. */
  readonly heartbeatDueMs?: number;
};

export type MessageKind = "campaign" | "answer" | "read" | "other";

export interface Consensus {
  readonly node: ConsensusNode;
  begin(nowMs: number, random: Random): void;
  readonly takesProposals: boolean;
  /** Only the leader proposes, and once it confirms a read, no further proposal of an earlier one commits. */
  readonly hasSoleProposer?: boolean;
  /** When it changes, the outcome of what this node has proposed may never be known here. */
  readonly proposalEpoch: number;
  /**
   * "campaign" asks this node to lead; after an "answer" to entries nothing has to be sent at once; the
   * sender of a "read" waits for messages that could wait otherwise.
   */
  kindOf(message: Uint8Array): MessageKind;
  /** No proposal waits for this message of the node's: it may leave a little later, with others. */
  readonly canWait?: (to: number, message: Uint8Array) => boolean;
  /** A leader need not tell them of commits. */
  readonly peersLearnAlone?: boolean;
  /** Nothing waits for the disk. */
  readonly isIdle: boolean;
  /** Gives the log what it has not been given. */
  feed(): void;
  /** The log says that all up to this token is durable. */
  durable(token: number): void;
  /** The machine is durable up to this index: the entries up to there go. Throws what the log throws. */
  compact(index: number): void;
  /**
   * The machine has a peer's snapshot, durably. Throws QUEUE_FULL or what the log throws, with nothing done.
   */
  install(mark: SnapshotMark): void;
}

export interface ConsensusParts {
  readonly core: Core;
  readonly log: RaftLog;
  readonly machine: Pick<ReplicatedMachine<unknown>, "appliedIndex" | "appliedTerm" | "restored">;
  /** First members of a new cluster; none for a node that joins one. */
  readonly members: readonly RaftMember[];
  readonly options: RaftOptions;
}

/** A node with what log and machine have kept. Throws RAFT_STATE_LOST, or ARGUMENT for sizes and times. */
export type OpenConsensus = (parts: ConsensusParts) => Consensus;
