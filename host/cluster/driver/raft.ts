/** Raft under the driver: its entries are those of the durable log. */
import { decodeMembers, encodeMembers, Raft } from "../../core/raft.ts";
import type { Random } from "../../io/seams.ts";
import type { RaftLog, SnapshotMark } from "../raft-log/raft-log.ts";
import type { Consensus, ConsensusParts, MessageKind } from "./consensus.ts";
import { refusal } from "./proposals.ts";
import { initialState } from "./raft-start.ts";

/** No more is given to the log while so much waits for the disk. */
const PENDING_BYTES_MAX = 8 * 1024 * 1024;
/** A message's first byte (assembly/consensus/raft/message.ts). */
const APPEND_ANSWER = 4;
const CAMPAIGN = 9;

export function openRaft({ core, log, machine, members, options }: ConsensusParts): Consensus {
  const start = initialState(log, machine, members);
  const raft = new Raft(core, options);
  raft.restore(start);
  if (start.entries.length > 0) raft.restoreEntries(start.entries);
  if (start.applied > start.snapshot.index) raft.restoreApplied(start.applied);
  return new DurableRaft(raft, log);
}

interface Save {
  readonly token: number;
  /** Index of the last entry; 0 when term and vote alone were saved. */
  readonly index: number;
  readonly term: number;
  readonly sequence: number;
}

class DurableRaft implements Consensus {
  readonly hasSoleProposer = true;
  readonly #raft: Raft;
  readonly #log: RaftLog;
  /** Given to the log and not durable yet, oldest first. */
  #saves: Save[] = [];
  #handedSequence: number;

  /** What Raft has now is what the log has. */
  constructor(raft: Raft, log: RaftLog) {
    this.#raft = raft;
    this.#log = log;
    this.#handedSequence = raft.stateSequence;
  }

  get node(): Raft {
    return this.#raft;
  }
  get takesProposals(): boolean {
    return this.#raft.role === "leader";
  }
  get proposalEpoch(): number {
    return this.takesProposals ? this.#raft.term : 0;
  }

  begin(nowMs: number, random: Random): void {
    this.#raft.begin(nowMs, random.u32());
  }

  kindOf(message: Uint8Array): MessageKind {
    const kind = message[0];
    return kind === APPEND_ANSWER ? "answer" : kind === CAMPAIGN ? "campaign" : "other";
  }

  get isIdle(): boolean {
    return this.#saves.length === 0;
  }

  feed(): void {
    const raft = this.#raft;
    while (this.#log.pendingBytes < PENDING_BYTES_MAX) {
      const unsaved = raft.takeUnsaved();
      const sequence = raft.stateSequence;
      if (unsaved === undefined && sequence === this.#handedSequence) return;
      const state = { term: raft.term, vote: raft.vote };
      if (unsaved === undefined) this.#add(this.#log.save({ state }), sequence);
      else {
        const { first, last, run } = unsaved;
        const token = this.#log.save({ state, entries: { firstIndex: first, run } });
        this.#add(token, sequence, { index: last, term: raft.termAt(last) });
      }
    }
  }

  durable(token: number): void {
    const saves = this.#saves;
    let done = 0;
    while (done < saves.length && (saves[done] as Save).token <= token) {
      const { index, term, sequence } = saves[done] as Save;
      this.#raft.saved(index, term, sequence);
      done += 1;
    }
    if (done > 0) this.#saves = saves.slice(done);
  }

  compact(index: number): void {
    const raft = this.#raft;
    this.#log.compact({
      index,
      term: raft.termAt(index),
      configuration: encodeMembers(raft.membersAt(index)),
    });
    raft.compact(index);
  }

  install(mark: SnapshotMark): void {
    this.#goOnFrom(mark);
    this.#raft.snapshotInstalled(mark.index, mark.term, decodeMembers(mark.configuration));
  }

  /** The log goes on from a snapshot: behind it where Raft's log goes through its last entry, else empty. */
  #goOnFrom(mark: SnapshotMark): void {
    const raft = this.#raft;
    if (raft.termAt(mark.index) === mark.term) {
      this.feed();
      if (raft.unsaved !== 0 && raft.unsaved <= mark.index) throw refusal("QUEUE_FULL");
      this.#log.compact(mark);
      return;
    }
    const sequence = raft.stateSequence;
    this.#add(this.#log.reset({ ...mark, state: { term: raft.term, vote: raft.vote } }), sequence);
  }

  #add(token: number, sequence: number, last = { index: 0, term: 0 }): void {
    this.#saves.push({ token, ...last, sequence });
    this.#handedSequence = sequence;
  }
}
