/** A replica of PBFT as the driver runs it. An entry is a slot; its payload is the batch. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Consensus, ConsensusNode } from "../../cluster/driver/consensus.ts";
import { Journal } from "../../cluster/driver/journal.ts";
import { refusal } from "../../cluster/driver/proposals.ts";
import { ENTRY_KIND, encodeRun } from "../../cluster/raft-log/entry.ts";
import type { RaftLog } from "../../cluster/raft-log/raft-log.ts";
import { FIXED_MEMBERS } from "../../cluster/service/protocol.ts";
import type { Pbft } from "../../core/pbft.ts";
import type { RaftMember, RaftRole, RaftStatus } from "../../core/raft.ts";
import { TICK } from "./bundle.ts";
import type { Checkpoints } from "./checkpoints.ts";
import { ASK, CHUNK, type StateTransfer } from "./state-transfer.ts";
import type { Ticks } from "./ticks.ts";

export interface DrivenParts {
  readonly pbft: Pbft;
  readonly members: readonly RaftMember[];
  readonly ticks: Ticks;
  readonly transfer: StateTransfer;
  readonly checkpoints: Checkpoints;
  /** What ticks and transfer have to send. */
  readonly outbox: (readonly [to: number, message: Uint8Array])[];
  readonly applied: () => number;
}

/** After the replica has replayed the log. */
export function pbftConsensus(parts: DrivenParts, log: RaftLog, begin: Consensus["begin"]): Consensus {
  const { pbft, checkpoints } = parts;
  const journal = new Journal(log, pbft);
  let { low } = pbft;
  return {
    ...{ node: new DrivenReplica(parts), begin, takesProposals: false, proposalEpoch: 0 },
    kindOf: () => "other",
    get isIdle() {
      return journal.isIdle;
    },
    feed: () => {
      if (pbft.low === low) journal.feed();
      else journal.rebased(pbft.low);
      low = pbft.low;
    },
    durable: (token) => {
      journal.durable(token);
      // A slot may be decided now, and make room for the next.
      pbft.flush();
    },
    // The journal is cut at stable checkpoints, and `fill` never asks for it.
    compact: () => undefined,
    install: () => checkpoints.flush(),
  };
}

class DrivenReplica implements ConsensusNode {
  readonly fill = 0;
  /** Who needs a state asks for it. */
  readonly snapshotDue = 0;
  readonly #parts: DrivenParts;
  readonly #pbft: Pbft;

  constructor(parts: DrivenParts) {
    this.#parts = parts;
    this.#pbft = parts.pbft;
  }

  [Symbol.dispose](): void {}

  tick(nowMs: number): void {
    const { ticks, transfer, checkpoints } = this.#parts;
    ticks.tick(nowMs);
    transfer.tick(nowMs);
    checkpoints.flush();
    this.#pbft.tick(nowMs);
  }

  step(message: Uint8Array, nowMs: number, from: number): "done" | "chunk" {
    const { ticks, transfer, members } = this.#parts;
    if (!members.some(({ id }) => id === from)) return "done";
    if (message[0] === CHUNK) return transfer.isAwaited(from, message) ? "chunk" : "done";
    if (message[0] === ASK) transfer.answer(from, message);
    else if (message[0] === TICK) ticks.take(from, message, nowMs);
    else this.#pbft.step(from, message, nowMs);
    return "done";
  }

  flush(): void {
    this.#pbft.flush();
  }
  takeMessages(send: (to: number, message: Uint8Array) => void): void {
    this.#pbft.takeMessages(send);
    for (const [to, message] of this.#parts.outbox.splice(0)) send(to, message);
  }

  /** One slot at a time: reads and checkpoints are of the state between two. */
  entries(first: number): { readonly run: Uint8Array; readonly count: number } {
    const payload = this.#pbft.batch(first);
    return { run: encodeRun([{ term: 0, kind: ENTRY_KIND.command, flags: 0, payload }]), count: 1 };
  }
  setApplied(): void {}
  termAt(): number {
    return 0;
  }

  sendSnapshot(): void {}
  snapshotTaken(_index: number, bytes: number): void {
    this.#parts.transfer.taken(bytes);
  }
  snapshotRefused(): void {
    this.#parts.transfer.refused();
  }

  // One node's word does not count: commands and reads come signed, by Replica.submit().
  propose(): never {
    throw refusal("RAFT_NOT_LEADER");
  }
  read(): never {
    throw refusal("RAFT_NO_LEADER");
  }
  takeReads(): [] {
    return [];
  }
  change(): never {
    throw new TardigradeError("ARGUMENT", FIXED_MEMBERS);
  }
  transfer(): never {
    return this.change();
  }

  get members(): readonly RaftMember[] {
    return this.#parts.members;
  }
  membersAt(): readonly RaftMember[] {
    return this.members;
  }
  get leader(): number {
    return this.#pbft.primary;
  }
  get role(): RaftRole {
    return this.leader === this.#pbft.id ? "leader" : this.leader === 0 ? "candidate" : "follower";
  }
  /** Terms begin at 1, views at 0. */
  get term(): number {
    return this.#pbft.term + 1;
  }
  get first(): number {
    return this.#pbft.low + 1;
  }
  get last(): number {
    return Math.max(this.#pbft.last, this.commit);
  }
  get commit(): number {
    return this.#pbft.commit;
  }
  get applicable(): number {
    return this.commit;
  }
  get applied(): number {
    return this.#parts.applied();
  }
  get status(): RaftStatus {
    const { role, term, leader, commit, applied, first, last } = this;
    return { role, term, vote: 0, leader, commit, applied, first, last, saved: commit, ...this.#pbft.counts };
  }
}
