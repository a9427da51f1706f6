/**
 * The states at checkpoints, kept in the store beside the present one: whoever has signed one can hand it
 * out, also after a restart. Each is a whole copy, so PBFT is for stores of settings, not of gigabytes.
 *
 *   pbft/c/<slot>           length u64 | digest
 *   pbft/d/<slot>/<chunk>   a chunk of the snapshot
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { putU53, u53At } from "../../cluster/bytes.ts";
import { CHUNK_BYTES } from "../../cluster/driver/snapshots.ts";
import { idAfter, idText } from "../../cluster/kv/layout.ts";
import type { KvMachine } from "../../cluster/kv/machine.ts";
import { type Checkpoint, DIGEST_BYTES, type Signer } from "../../core/pbft.ts";
import type { StateStore, StateTransaction } from "../../store/state-store.ts";

const HEADS = "pbft/c/";
const HEADS_END = "pbft/c0";
const LARGE_BYTES = 512 * 1024;

const chunkKey = (sequence: number, offset: number): string =>
  `pbft/d/${idText(sequence)}/${offset / CHUNK_BYTES}`;

export interface CheckpointsParts {
  readonly machine: KvMachine;
  readonly store: StateStore;
  readonly signer: Signer;
  readonly onDurable: (checkpoint: Checkpoint) => void;
}

export class Checkpoints {
  readonly #parts: CheckpointsParts;
  /** The newest one that was called durable. */
  #told = 0;
  #newest: number;
  #isFlushing = false;

  constructor(parts: CheckpointsParts) {
    this.#parts = parts;
    this.#newest = this.#held().at(-1)?.sequence ?? 0;
  }

  /** Of the state as it is, unless there is one; those before `low` go. Rejects as the store does. */
  async take(sequence: number, low: number): Promise<void> {
    if (sequence <= this.#newest) return;
    const { machine, store, signer } = this.#parts;
    const chunks = [...machine.snapshot(CHUNK_BYTES)];
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
    const checkpoint = { sequence, bytes, digest: signer.hash(chunks) };
    const old = this.#held().filter((held) => held.sequence < low);
    await store.transaction((transaction) => replace(transaction, old, checkpoint, chunks), {
      isLarge: bytes > LARGE_BYTES,
    });
    this.#newest = sequence;
    this.flush();
  }

  /** Makes a peer's state this one's. Rejects with KV_SNAPSHOT unless it is that of the checkpoint. */
  async restore(checkpoint: Checkpoint, chunks: readonly Uint8Array[]): Promise<void> {
    const { machine, signer } = this.#parts;
    if (!signer.hash(chunks).every((byte, at) => byte === checkpoint.digest[at]))
      throw new TardigradeError(
        "KV_SNAPSHOT",
        "A peer sent a state that differs from the one that the nodes signed.",
      );
    const old = this.#held();
    await machine.restore(chunks, (transaction) => replace(transaction, old, checkpoint, chunks));
    this.#newest = checkpoint.sequence;
  }

  chunk(sequence: number, offset: number): Uint8Array | undefined {
    return this.#parts.store.get(chunkKey(sequence, offset));
  }

  /** Tells of new checkpoints once they are durable. What fails is due again at the next call. */
  flush(): void {
    if (this.#isFlushing || this.#told === this.#newest) return;
    const due = this.#held().filter(({ sequence }) => sequence > this.#told);
    this.#isFlushing = true;
    this.#parts.store.flush().then(
      () => {
        this.#isFlushing = false;
        this.#told = due.at(-1)?.sequence ?? this.#told;
        for (const checkpoint of due) this.#parts.onDurable(checkpoint);
      },
      () => {
        this.#isFlushing = false;
      },
    );
  }

  #held(): Checkpoint[] {
    return [...this.#parts.store.range({ from: HEADS, to: HEADS_END })].map(([key, head]) => ({
      ...{ sequence: idAfter(HEADS, key) ?? 0, bytes: u53At(head, 0) },
      digest: Uint8Array.from(head.subarray(8)),
    }));
  }
}

function replace(
  transaction: StateTransaction,
  old: readonly Checkpoint[],
  checkpoint: Checkpoint,
  chunks: readonly Uint8Array[],
): void {
  for (const { sequence, bytes } of old) {
    transaction.delete(HEADS + idText(sequence));
    for (let offset = 0; offset < bytes; offset += CHUNK_BYTES)
      transaction.delete(chunkKey(sequence, offset));
  }
  const head = new Uint8Array(8 + DIGEST_BYTES);
  putU53(head, 0, checkpoint.bytes);
  head.set(checkpoint.digest, 8);
  transaction.put(HEADS + idText(checkpoint.sequence), head);
  for (const [index, chunk] of chunks.entries())
    transaction.put(chunkKey(checkpoint.sequence, index * CHUNK_BYTES), chunk);
}
