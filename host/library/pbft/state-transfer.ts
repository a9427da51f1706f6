/**
 * A replica that is behind the stable checkpoint fetches its state, chunk by chunk, from one peer; from the
 * next when that one is silent or its bytes are not the signed ones. Messages are laid out as the driver's
 * chunks (driver/snapshots.ts), without members.
 */

import { putU32, putU53, u32At, u53At } from "../../cluster/bytes.ts";
import { CHUNK_BYTES } from "../../cluster/driver/snapshots.ts";
import type { Checkpoint, Pbft, Signer } from "../../core/pbft.ts";
import type { Checkpoints } from "./checkpoints.ts";

export const ASK = 3;
export const CHUNK = 4;
const AT = { sequence: 24, term: 32, total: 40, offset: 48, members: 64, data: 72 } as const;
/** A peer is asked so often for one chunk. */
const ASKS_MAX = 3;

export interface TransferParts {
  readonly node: Pick<Pbft, "commit" | "stable" | "stableCheckpoint">;
  readonly signer: Signer;
  readonly checkpoints: Checkpoints;
  /** For an answer, and for the log to catch up by itself. */
  readonly waitMs: number;
  readonly send: (to: number, message: Uint8Array) => void;
}

export class StateTransfer {
  readonly #parts: TransferParts;
  #wanted: Checkpoint | undefined;
  #peer: number;
  #held = 0;
  #asks = 0;
  #commit = 0;
  #nowMs = 0;
  #dueMs = 0;

  constructor(parts: TransferParts) {
    this.#parts = parts;
    this.#peer = parts.signer.id;
  }

  /** What is being fetched. */
  get wanted(): Checkpoint | undefined {
    return this.#wanted;
  }

  tick(nowMs: number): void {
    const { node, signer, waitMs } = this.#parts;
    this.#nowMs = nowMs;
    if (node.commit >= node.stable || node.commit !== this.#commit) {
      this.#commit = node.commit;
      this.#wanted = undefined;
      this.#dueMs = nowMs + waitMs;
    }
    if (nowMs < this.#dueMs) return;
    if (this.#wanted === undefined || this.#asks >= ASKS_MAX) {
      this.#wanted = node.stableCheckpoint;
      this.#held = 0;
      this.#asks = 0;
      do this.#peer = (this.#peer % signer.replicas) + 1;
      while (this.#peer === signer.id);
    }
    this.#ask();
  }

  answer(from: number, ask: Uint8Array): void {
    if (ask.length !== AT.data) return;
    const chunk = this.#parts.checkpoints.chunk(u53At(ask, AT.sequence), u53At(ask, AT.offset));
    if (chunk === undefined) return;
    const message = new Uint8Array(AT.data + chunk.length);
    message.set(ask);
    putU32(message, 0, CHUNK);
    message.set(chunk, AT.data);
    this.#parts.send(from, message);
  }

  /** Whether it is the chunk that was asked for. */
  isAwaited(from: number, message: Uint8Array): boolean {
    const wanted = this.#wanted;
    if (wanted === undefined || from !== this.#peer || this.#held === wanted.bytes) return false;
    if (message.length !== AT.data + Math.min(CHUNK_BYTES, wanted.bytes - this.#held)) return false;
    return (
      [u53At(message, AT.term), u32At(message, AT.members)].every((number) => number === 0) &&
      u53At(message, AT.sequence) === wanted.sequence &&
      u53At(message, AT.total) === wanted.bytes &&
      u53At(message, AT.offset) === this.#held
    );
  }

  taken(held: number): void {
    this.#held = held;
    this.#asks = 0;
    this.#ask();
  }

  refused(): void {
    this.#wanted = undefined;
  }

  #ask(): void {
    const wanted = this.#wanted;
    this.#asks += 1;
    this.#dueMs = this.#nowMs + this.#parts.waitMs;
    if (wanted === undefined || this.#held === wanted.bytes) return;
    const ask = new Uint8Array(AT.data);
    putU32(ask, 0, ASK);
    putU53(ask, AT.sequence, wanted.sequence);
    putU53(ask, AT.total, wanted.bytes);
    putU53(ask, AT.offset, this.#held);
    this.#parts.send(this.#peer, ask);
  }
}
