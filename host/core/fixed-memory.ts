/**
 * The memory of an instance that grows no more: a scratch for bytes in and out, and a record of its state.
 */
import { TardigradeError } from "../../protocols/error.ts";

export interface FixedLayout {
  readonly state: number;
  readonly scratch: number;
  readonly scratchBytes: number;
}

export class FixedMemory {
  readonly bytes: Uint8Array;
  readonly layout: FixedLayout;
  readonly #view: DataView;

  constructor({ buffer }: WebAssembly.Memory, layout: FixedLayout) {
    this.bytes = new Uint8Array(buffer);
    this.layout = layout;
    this.#view = new DataView(buffer);
  }

  /** Into the scratch; their length. Throws ARGUMENT. */
  put(bytes: Uint8Array): number {
    const { scratch, scratchBytes } = this.layout;
    if (bytes.length > scratchBytes)
      throw new TardigradeError("ARGUMENT", `A message can have at most ${scratchBytes} bytes.`);
    this.bytes.set(bytes, scratch);
    return bytes.length;
  }
  /** A view, good until the instance is called again. */
  scratched(length: number): Uint8Array {
    return this.bytes.subarray(this.layout.scratch, this.layout.scratch + length);
  }

  u32(at: number): number {
    return this.#view.getUint32(at, true);
  }
  u64(at: number): number {
    return this.u32(at + 4) * 2 ** 32 + this.u32(at);
  }
  stateU32(offset: number): number {
    return this.u32(this.layout.state + offset);
  }
  stateU64(offset: number): number {
    return this.u64(this.layout.state + offset);
  }
}
