/**
 * One replica of PBFT, in a WebAssembly instance of its own. assembly/consensus/pbft/index.ts says in what
 * order it is called.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { codeOfStatus } from "./core.ts";
import { FixedMemory } from "./fixed-memory.ts";
import { readPbftBytes } from "./pbft-bytes.ts";

/** The signer of requests; replicas are 1 to n. */
export const CLIENT = 0;
export const DIGEST_BYTES = 32;
export const SIGNATURE_BYTES = 64;

/** One party's private key, and the public keys of all. */
export interface Signer {
  readonly id: number;
  /** 4 or 7. */
  readonly replicas: number;
  hash(parts: readonly Uint8Array[]): Uint8Array;
  sign(bytes: Uint8Array): Uint8Array;
  verify(signer: number, bytes: Uint8Array, signature: Uint8Array): boolean;
}

/** f + 1: so many replicas have an honest one among them. */
export function weakQuorum({ replicas }: Pick<Signer, "replicas">): number {
  return Math.floor(replicas / 3) + 1;
}

export interface PbftOptions {
  readonly signer: Signer;
  /** Whether a request is signed by somebody who may ask. It must not depend on the replica or the time. */
  readonly isRequest: (request: Uint8Array) => boolean;
  /** Slots from one checkpoint to the next, 64 at most; the same on all replicas. */
  readonly period: number;
  /** 256 KiB at most; the same on all replicas. */
  readonly batchBytes: number;
  /** In place of the one that was built. */
  readonly module?: WebAssembly.Module | undefined;
}

export interface Checkpoint {
  readonly sequence: number;
  /** Length and hash of the state. */
  readonly bytes: number;
  readonly digest: Uint8Array;
}

type Exports = { readonly memory: WebAssembly.Memory } & Readonly<
  Record<
    | ("open" | "messageBytes" | "state" | "stable" | "restoreView" | "replay" | "begin" | "tick" | "step")
    | ("submit" | "withdraw" | "flush" | "takeJournal" | "takeMessage" | "saved" | "batch" | "checkpoint"),
    (...numbers: number[]) => number
  >
>;

/** Offsets of assembly/consensus/pbft/state.ts and message.ts. */
const U64 = { view: 0, commit: 8, low: 16, stable: 24, last: 32 } as const;
const U32 = { written: 40, dropped: 48, malformed: 52, violations: 56, isActive: 60 } as const;
export const MESSAGE = {
  ...{ kind: 0, signer: 4, view: 8, sequence: 16, digest: 24, signature: 56 },
  ...{ length: 120, flags: 124, body: 128 },
} as const;
const ENVELOPE_BYTES = 8;
const ITEM_BYTES = 8;

let built: WebAssembly.Module | undefined;

export class Pbft {
  readonly id: number;
  readonly #replicas: number;
  readonly #raw: Exports;
  readonly #memory: FixedMemory;

  /** An empty replica; restore() and begin() follow. Throws ARGUMENT. */
  constructor({ signer, isRequest, period, batchBytes, module }: PbftOptions) {
    const at = (from: number, length: number): Uint8Array => this.#memory.bytes.subarray(from, from + length);
    const host = {
      hash: (from: number, length: number, to: number) =>
        this.#memory.bytes.set(signer.hash([at(from, length)]), to),
      sign: (from: number, length: number, to: number) =>
        this.#memory.bytes.set(signer.sign(at(from, length)), to),
      verify: (id: number, from: number, length: number, signature: number) =>
        signer.verify(id, at(from, length), at(signature, SIGNATURE_BYTES)),
      isRequest: (from: number, length: number) => isRequest(at(from, length)),
    };
    built ??= new WebAssembly.Module(readPbftBytes());
    this.id = signer.id;
    this.#replicas = signer.replicas;
    this.#raw = new WebAssembly.Instance(module ?? built, { host }).exports as unknown as Exports;
    const scratch = this.#raw.open(signer.id, signer.replicas, period, batchBytes);
    if (scratch === 0)
      throw new TardigradeError(
        "ARGUMENT",
        "The PBFT replica's options are invalid: its id, the number of replicas, the checkpoint period or batchBytes is out of range.",
      );
    this.#memory = new FixedMemory(this.#raw.memory, {
      state: this.#raw.state(),
      scratch,
      scratchBytes: this.#raw.messageBytes(),
    });
  }

  /** `chunks` as takeJournal() gave them. Throws ARGUMENT for a journal that is none. */
  restore(view: number, chunks: readonly Uint8Array[]): void {
    this.#raw.restoreView(view);
    for (const chunk of chunks) this.#must(this.#raw.replay(this.#memory.put(chunk)));
  }
  /** Throws ARGUMENT when the journal begins behind what is applied. */
  begin(
    nowMs: number,
    options: { readonly applied: number; readonly timeoutMs: number; readonly heartbeatMs: number },
  ): void {
    this.#must(this.#raw.begin(nowMs, options.applied, options.timeoutMs, options.heartbeatMs));
  }

  tick(nowMs: number): void {
    this.#raw.tick(nowMs);
  }
  /** `from` must be proven. Throws ARGUMENT for a message that is too long. */
  step(from: number, message: Uint8Array, nowMs: number): void {
    this.#raw.step(from, this.#memory.put(message), nowMs);
  }
  /** A request that the caller has checked. Throws ARGUMENT for its length, or QUEUE_FULL. */
  submit(request: Uint8Array, nowMs: number): void {
    this.#must(this.#raw.submit(this.#memory.put(request), nowMs));
  }
  withdraw(request: Uint8Array): void {
    this.#raw.withdraw(this.#memory.put(request));
  }
  flush(): void {
    this.#raw.flush();
  }

  takeMessages(send: (to: number, message: Uint8Array) => void): void {
    for (let envelope = this.#raw.takeMessage(); envelope !== 0; envelope = this.#raw.takeMessage()) {
      const [to, at] = [this.#memory.u32(envelope), envelope + ENVELOPE_BYTES];
      const end = at + MESSAGE.body + this.#memory.u32(at + MESSAGE.length);
      for (let id = 1; id <= this.#replicas; id += 1)
        if (to === id || (to === 0 && id !== this.id)) send(id, this.#memory.bytes.subarray(at, end));
    }
  }
  /** Records for the disk, good until the next call; when there are none, all up to `written` was given. */
  takeJournal(): Uint8Array {
    return this.#memory.scratched(this.#raw.takeJournal());
  }
  saved(written: number): void {
    this.#raw.saved(written);
  }

  /** Of a decided slot that is not applied yet; good until the next call. */
  batch(sequence: number): Uint8Array {
    return this.#memory.scratched(this.#raw.batch(sequence));
  }
  /** This state is durable here. */
  checkpoint({ sequence, bytes, digest }: Checkpoint): void {
    this.#memory.put(digest);
    this.#raw.checkpoint(sequence, bytes);
  }
  /** What 2f + 1 replicas have signed. */
  get stableCheckpoint(): Checkpoint {
    const at = this.#raw.stable();
    const digest = this.#memory.bytes.slice(at + MESSAGE.digest, at + MESSAGE.digest + DIGEST_BYTES);
    return { sequence: this.stable, bytes: this.#memory.u64(at + MESSAGE.view), digest };
  }

  /** The view, by the name that the journal has for it. */
  get term(): number {
    return this.#memory.stateU64(U64.view);
  }
  /** 0 during a view change. */
  get primary(): number {
    return this.#memory.stateU32(U32.isActive) === 0 ? 0 : (this.term % this.#replicas) + 1;
  }
  get commit(): number {
    return this.#memory.stateU64(U64.commit);
  }
  get low(): number {
    return this.#memory.stateU64(U64.low);
  }
  get stable(): number {
    return this.#memory.stateU64(U64.stable);
  }
  get last(): number {
    return this.#memory.stateU64(U64.last);
  }
  get written(): number {
    return this.#memory.stateU32(U32.written);
  }
  get counts(): { readonly dropped: number; readonly malformed: number; readonly violations: number } {
    const { dropped, malformed, violations } = U32;
    return {
      dropped: this.#memory.stateU32(dropped),
      malformed: this.#memory.stateU32(malformed),
      violations: this.#memory.stateU32(violations),
    };
  }

  #must(status: number): void {
    if (status < 0)
      throw new TardigradeError(
        codeOfStatus(status),
        `PBFT replica ${this.id} rejected the operation; the error code gives the reason.`,
      );
  }
}

/** The requests of a batch, as views of it (assembly/consensus/pbft/requests.ts). */
export function requestsOf(batch: Uint8Array): Uint8Array[] {
  const view = new DataView(batch.buffer, batch.byteOffset, batch.length);
  const requests: Uint8Array[] = [];
  for (let at = 0; at + ITEM_BYTES <= batch.length;) {
    const end = at + ITEM_BYTES + view.getUint32(at, true);
    requests.push(batch.subarray(at + ITEM_BYTES, end));
    at = end;
  }
  return requests;
}
