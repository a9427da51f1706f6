/**
 * One node of Multi-Paxos or Fast Paxos, in a WebAssembly instance of its own, with the methods of raft.ts
 * where they mean the same. assembly/consensus/paxos/index.ts says in what order it is called. A ballot goes
 * by the name of a term here, and so does a value's tag where it tells entries apart.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { codeOfStatus } from "./core.ts";
import { FixedMemory } from "./fixed-memory.ts";
import { readPaxosBytes } from "./paxos-bytes.ts";
import {
  decodeMembers,
  encodeMembers,
  type Raft,
  type RaftMember,
  type RaftOptions,
  type RaftRole,
  type RaftStatus,
} from "./raft.ts";

export interface PaxosOptions extends Omit<RaftOptions, "leaseMs" | "reads"> {
  /** With fast rounds. */
  readonly isFast: boolean;
  /** In place of the one that was built. */
  readonly module?: WebAssembly.Module;
}

/** What a node had on its disk. */
export interface PaxosJournal {
  readonly ballot: number;
  /** As takeJournal() gave them. */
  readonly chunks: readonly Uint8Array[];
}

interface Mark {
  readonly index: number;
  readonly term: number;
  readonly configuration: Uint8Array;
}

type Exports = { readonly memory: WebAssembly.Memory } & Readonly<
  Record<
    | ("open" | "state" | "replay" | "restored" | "restoreApplied" | "begin" | "tick" | "step" | "flush")
    | ("propose" | "change" | "transfer" | "read" | "takeRead" | "takeMessage" | "takeJournal" | "saved")
    | ("entries" | "setApplied" | "tagOf" | "configOf" | "rebaseTo" | "fill" | "takesProposals")
    | ("snapshotDue" | "snapshotOffset" | "snapshotSend" | "snapshotTaken"),
    (...numbers: number[]) => number
  >
>;

/** Offsets of assembly/consensus/paxos/state.ts. */
const U64 = { ballot: 0, commit: 8, applied: 16, first: 24, last: 32, applicable: 40, fastFrom: 48 } as const;
const U32 = {
  written: 56,
  dropped: 64,
  malformed: 68,
  violations: 72,
  epoch: 76,
  role: 80,
  leader: 84,
} as const;
const ROLES: readonly RaftRole[] = ["follower", "pre-candidate", "candidate", "leader"];
/** Of message.ts and record.ts there. */
const MESSAGE = { length: 4, to: 12, total: 40, context: 48, bytes: 64 } as const;
const RECORD = { length: 24, kind: 28, bytes: 32, base: 3 } as const;
const ENTRY_BYTES = 16;
const CONFIG_BYTES_MAX = 136;

let built: WebAssembly.Module | undefined;

export class Paxos implements Disposable {
  readonly id: number;
  readonly #raw: Exports;
  readonly #memory: FixedMemory;
  readonly #times: readonly [electionMs: number, heartbeatMs: number];
  /** Length of the snapshot whose chunk came last. */
  #comingBytes = 0;
  #members: { readonly epoch: number; readonly list: readonly RaftMember[] } | undefined;

  /** An empty node; restore() and begin() follow. Throws ARGUMENT. */
  constructor(options: PaxosOptions) {
    const { id, isFast, entries = 4096, payloadBytes = 1 << 22, messageBytes = 1 << 18 } = options;
    const { outboxBytes = 1 << 21, electionMs = 1000, heartbeatMs = 100 } = options;
    built ??= new WebAssembly.Module(readPaxosBytes());
    this.id = id;
    this.#raw = new WebAssembly.Instance(options.module ?? built).exports as unknown as Exports;
    const scratch = this.#raw.open(id, Number(isFast), entries, payloadBytes, outboxBytes, messageBytes);
    if (scratch === 0 || !(heartbeatMs > 0 && heartbeatMs <= electionMs / 3))
      throw new TardigradeError(
        "ARGUMENT",
        "The Paxos node's options are invalid: its id or a buffer size is out of range, or heartbeatMs is not above 0 and at most a third of electionMs.",
      );
    this.#memory = new FixedMemory(this.#raw.memory, {
      state: this.#raw.state(),
      scratch,
      scratchBytes: messageBytes,
    });
    this.#times = [electionMs, heartbeatMs];
  }

  /** The collector takes the instance. */
  [Symbol.dispose](): void {}

  /** `members` are those that the cluster began with. Throws ARGUMENT for a journal that is none. */
  restore({ ballot, chunks }: PaxosJournal, members: readonly RaftMember[]): void {
    this.rebase({ index: 0, term: 0, configuration: encodeMembers(members) });
    const base = chunks.flatMap(basesOf).at(-1);
    if (base !== undefined) this.#must(this.#raw.replay(this.#memory.put(base), 1));
    for (const chunk of chunks) this.#must(this.#raw.replay(this.#memory.put(chunk), 0));
    this.#raw.restored(ballot);
  }

  restoreApplied(index: number): void {
    this.#must(this.#raw.restoreApplied(index));
  }

  /** `moreDice` makes the tags of this life unlike all others. */
  begin(nowMs: number, dice: number, moreDice: number): void {
    this.#raw.begin(nowMs, ...this.#times, moreDice, dice);
  }
  tick(nowMs: number, dice: number): void {
    this.#raw.tick(nowMs, dice);
  }
  flush(): void {
    this.#raw.flush();
  }

  step(message: Uint8Array, nowMs: number): "done" | "chunk" {
    if (this.#must(this.#raw.step(this.#memory.put(message), nowMs)) === 0) return "done";
    this.#comingBytes = this.#memory.u64(this.#memory.layout.scratch + MESSAGE.total);
    return "chunk";
  }

  propose(command: Uint8Array): "appended" {
    this.#must(this.#raw.propose(this.#memory.put(command)));
    return "appended";
  }
  change(members: readonly RaftMember[]): void {
    this.#must(this.#raw.change(this.#memory.put(encodeMembers(members))));
  }
  transfer(id: number): void {
    this.#must(this.#raw.transfer(id));
  }

  read(context: number): void {
    this.#raw.read(context);
  }
  takeReads(): { readonly context: number; readonly index: number }[] {
    const context = this.#raw.takeRead();
    return context === 0 ? [] : [{ context, index: this.commit }];
  }

  /** It may write to the journal, since it takes its messages to itself. */
  takeMessages(send: (to: number, message: Uint8Array) => void): void {
    for (let at = this.#raw.takeMessage(); at !== 0; at = this.#raw.takeMessage()) {
      const end = at + this.#memory.u32(at + MESSAGE.length);
      send(this.#memory.u32(at + MESSAGE.to), this.#memory.bytes.subarray(at, end));
    }
  }

  /** Records for the disk, good until the next call; when there are none, all up to `written` was given. */
  takeJournal(): Uint8Array {
    return this.#memory.scratched(this.#raw.takeJournal());
  }
  saved(written: number): void {
    this.#raw.saved(written);
  }

  entries(first: number, last: number): { readonly run: Uint8Array; readonly count: number } {
    const run = this.#memory.scratched(this.#raw.entries(first, last));
    let count = 0;
    for (let at = 0; at < run.length; count += 1)
      at += ENTRY_BYTES + ((this.#memory.u32(this.#memory.layout.scratch + at + 8) + 7) & ~7);
    return { run: run.slice(), count };
  }
  setApplied(index: number): void {
    this.#raw.setApplied(index);
  }
  termAt(index: number): number {
    return this.#raw.tagOf(index);
  }

  /** Of a decided slot that is held. */
  markAt(index: number): Mark {
    const configuration = this.#memory.scratched(this.#raw.configOf(index)).slice();
    return { index, term: this.termAt(index), configuration };
  }
  /** The caller's state is durable up to the mark, its own or a peer's. Throws QUEUE_FULL. */
  rebase({ index, term, configuration }: Mark): void {
    this.#must(this.#raw.rebaseTo(index, term, this.#memory.put(configuration)));
    this.#members = undefined;
  }

  membersAt(index: number): readonly RaftMember[] {
    return decodeMembers(this.markAt(index).configuration);
  }
  /** They count from when they are decided. */
  get members(): readonly RaftMember[] {
    const { epoch } = this;
    if (this.#members?.epoch !== epoch) this.#members = { epoch, list: this.membersAt(this.commit) };
    return this.#members.list;
  }

  get snapshotDue(): number {
    return this.#raw.snapshotDue();
  }
  sendSnapshot(_peer: number, snapshot: Parameters<Raft["sendSnapshot"]>[1]): void {
    const { index, term, bytes } = snapshot;
    const offset = Math.min(this.#raw.snapshotOffset(index), bytes);
    const room = this.#memory.layout.scratchBytes - MESSAGE.bytes - CONFIG_BYTES_MAX;
    const chunk = snapshot.read(offset, Math.min(bytes - offset, room));
    this.#raw.snapshotSend(index, term, bytes, offset, this.#memory.put(chunk));
  }
  snapshotTaken(index: number, bytes: number): void {
    this.#raw.snapshotTaken(index, bytes, Number(bytes >= this.#comingBytes));
  }
  snapshotRefused(): void {
    this.#raw.snapshotTaken(0, 0, 0);
  }

  /** A leader stays one while it recovers in its next ballot. */
  get role(): RaftRole {
    return this.leader === this.id ? "leader" : (ROLES[this.#memory.stateU32(U32.role)] ?? "follower");
  }
  get takesProposals(): boolean {
    return this.#raw.takesProposals() !== 0;
  }
  get isInFastRound(): boolean {
    return this.#memory.stateU64(U64.fastFrom) !== 0;
  }
  get term(): number {
    return this.#memory.stateU64(U64.ballot);
  }
  get leader(): number {
    return this.#memory.stateU32(U32.leader);
  }
  /** Counts the changes of the members. */
  get epoch(): number {
    return this.#memory.stateU32(U32.epoch);
  }
  get written(): number {
    return this.#memory.stateU32(U32.written);
  }
  get commit(): number {
    return this.#memory.stateU64(U64.commit);
  }
  get applicable(): number {
    return this.#memory.stateU64(U64.applicable);
  }
  get applied(): number {
    return this.#memory.stateU64(U64.applied);
  }
  get first(): number {
    return this.#memory.stateU64(U64.first);
  }
  get last(): number {
    return this.#memory.stateU64(U64.last);
  }
  get fill(): number {
    return this.#raw.fill();
  }

  get status(): RaftStatus {
    const { role, term, leader, commit, applied, first, last, applicable: saved } = this;
    return {
      ...{ role, term, vote: 0, leader, commit, applied, first, last, saved },
      dropped: this.#memory.stateU32(U32.dropped),
      malformed: this.#memory.stateU32(U32.malformed),
      violations: this.#memory.stateU32(U32.violations),
    };
  }

  #must(status: number): number {
    if (status >= 0) return status;
    throw new TardigradeError(
      codeOfStatus(status),
      `Paxos node ${this.id} rejected the operation; the error code gives the reason.`,
    );
  }
}

/** Whose proposals a message of votes answers. */
export function proposerOf(votes: Uint8Array): number {
  return new DataView(votes.buffer, votes.byteOffset).getUint32(MESSAGE.context, true);
}

/** The records of a chunk that say where a snapshot ends. */
function basesOf(chunk: Uint8Array): Uint8Array[] {
  const view = new DataView(chunk.buffer, chunk.byteOffset, chunk.length);
  const bases: Uint8Array[] = [];
  for (let at = 0; at + RECORD.bytes <= chunk.length;) {
    const end = at + RECORD.bytes + Math.ceil(view.getUint32(at + RECORD.length, true) / 8) * 8;
    if (view.getUint32(at + RECORD.kind, true) === RECORD.base) bases.push(chunk.subarray(at, end));
    at = end;
  }
  return bases;
}
