/** Gives the chunk that a board needs next, in the shortest form that it can take. */
import { type PackedChunk, packedChunks } from "../../../../protocols/difference/chunks.ts";
import { isSameImage } from "../../../../protocols/difference/packing.ts";
import type { PreparedUpdate } from "../../../../protocols/manifest.ts";
import type { UpdateStatus } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";

export interface Chunk extends PackedChunk {
  readonly action: "chunk" | "firstPacked" | "packed";
}

export class ChunkSource {
  readonly #image: Uint8Array;
  #packing: PreparedUpdate["packing"];
  /** The packed chunks that follow the last one, and the offset at which they go on. */
  #rest: { readonly chunks: Iterator<PackedChunk, undefined>; readonly offset: number } | undefined;

  constructor({ image, packing }: PreparedUpdate) {
    this.#image = image;
    this.#packing = packing;
  }

  /** A board that is not where the last chunk has left it may have lost it, so the packing then begins anew. */
  next(status: UpdateStatus): Chunk {
    const { offset } = status;
    const packing = this.#packing;
    const fits =
      packing?.from === undefined ? status.appCrc !== undefined : isSameImage(packing.from, status);
    if (packing === undefined || !fits || offset >= this.#image.length) {
      const bytes = this.#image.subarray(offset, offset + LIMITS.UPDATE_CHUNK_BYTES);
      return { action: "chunk", bytes, end: offset + bytes.length };
    }
    const rest = this.#rest?.offset === offset ? this.#rest.chunks : undefined;
    const chunks = rest ?? packedChunks(this.#image, packing.copies, offset);
    const chunk = chunks.next().value as PackedChunk;
    this.#rest = { chunks, offset: chunk.end };
    return { action: rest === undefined ? "firstPacked" : "packed", ...chunk };
  }

  /** An offer makes the board forget the packed chunks before it. */
  beginAnew(): void {
    this.#rest = undefined;
  }

  /** The running image may be damaged in the board's flash, so the next try depends on nothing but its own bytes. */
  stopPacking(): void {
    this.#packing = undefined;
  }
}
