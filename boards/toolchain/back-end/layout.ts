/**
 * Where a module's data lies. Constants come before the code, so their addresses are known while it is made.
 *
 *   flash   │ tables of functions and switches, initial memory │ code and its literals │
 *   RAM     │ globals that change │ arena: the module's linear memory │
 *
 * In a relocatable image, addresses in RAM count from the arena, so those of the globals are negative. The
 * host's context lies between the two. With `gapBytes`, the arena begins that far behind address 0.
 * Short relocatable code keeps its busiest globals in a part of the arena that the module leaves unused.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Module, Signature, WasmFunction } from "./decode.ts";
import type { Arena } from "./memory.ts";
import { globalsByUse } from "./short/globals.ts";
import { isShort, unusedIn } from "./short/request.ts";

/** The size of the host's context (relocatable/context.ts). */
export const CONTEXT_BYTES = 16;
/** Zeros in initial memory from which on a new run is cheaper than going on. */
const GAP_BYTES = 128;

/** The functions of one type from index `first` on, as addresses; 0 where the module has another or none. */
export interface FunctionTable {
  readonly address: number;
  readonly first: number;
  readonly entries: readonly (WasmFunction | undefined)[];
}

export const alignUp = (value: number, to: number): number => Math.ceil(value / to) * to;

export type Place = { readonly flashAddress: number; readonly arenaBytes: number } & (
  | { readonly ramAddress: number }
  | { readonly contextBytes: number; readonly gapBytes?: number }
);

export class Layout {
  readonly arena: Arena;
  /** The address of each global that needs memory, by its index. */
  readonly globals = new Map<number, number>();
  readonly ram: Arena;
  /** The parts of `ram` that belong to the module. */
  readonly owned: readonly Arena[];
  readonly constants: number[] = [];
  readonly tables = new Map<string, FunctionTable>();
  readonly #module: Module;
  readonly flashAddress: number;

  constructor(module: Module, place: Place) {
    this.#module = module;
    this.flashAddress = place.flashAddress;
    const isFixed = "ramAddress" in place;
    const gapBytes = isFixed ? 0 : (place.gapBytes ?? 0);
    const unused = unusedIn(module);
    const unusedEnd = isFixed ? 0 : Math.min(unused.to, place.arenaBytes);
    const offsets = new Map<number, number>();
    let inArena = alignUp(unused.from, 4);
    let globalBytes = 0;
    for (const index of isShort(module) ? globalsByUse(module) : module.globals.keys()) {
      const { isMutable, words } = module.globals[index] as Module["globals"][number];
      if (!isMutable) continue;
      if (inArena + 4 * words.length <= unusedEnd) {
        this.globals.set(index, gapBytes + inArena);
        inArena += 4 * words.length;
      } else {
        offsets.set(index, globalBytes);
        globalBytes += 4 * words.length;
      }
    }
    const start = isFixed ? place.ramAddress : -alignUp(globalBytes + place.contextBytes, 8);
    for (const [index, offset] of offsets) this.globals.set(index, start + offset);
    this.arena = { address: isFixed ? alignUp(start + globalBytes, 8) : gapBytes, bytes: place.arenaBytes };
    this.ram = { address: start, bytes: this.arena.address + place.arenaBytes - start };
    this.owned = isFixed ? [this.ram] : [{ address: start, bytes: globalBytes }, this.arena];
  }

  /** Gives their address. */
  addConstants(bytes: Iterable<number>): number {
    const address = this.flashAddress + this.constants.length;
    for (const byte of bytes) this.constants.push(byte);
    while (this.constants.length % 4 !== 0) this.constants.push(0);
    return address;
  }

  tableOf({ key }: Signature): FunctionTable {
    const known = this.tables.get(key);
    if (known !== undefined) return known;
    const fitting = new Map([...this.#module.table].filter(([, one]) => one.signature.key === key));
    const last = Math.max(0, ...fitting.keys());
    const first = Math.min(last, ...fitting.keys());
    const entries = Array.from({ length: last - first + 1 }, (_, index) => fitting.get(first + index));
    const table = { address: this.addConstants(new Uint8Array(4 * entries.length)), first, entries };
    this.tables.set(key, table);
    return table;
  }

  /** The parts of RAM that are not zero at the start. */
  initialRuns(): readonly { readonly address: number; readonly bytes: Uint8Array }[] {
    const ram = new Uint8Array(this.ram.bytes);
    const view = new DataView(ram.buffer);
    for (const [index, address] of this.globals)
      for (const [half, word] of this.#module.globals[index]?.words.entries() ?? [])
        view.setUint32(address - this.ram.address + 4 * half, word, true);
    for (const { address, bytes } of this.#module.data) {
      if (address + bytes.length > this.arena.bytes)
        throw new TardigradeError("INTERNAL", "The app's data lies beyond its measured memory.");
      ram.set(bytes, this.arena.address - this.ram.address + address);
    }
    const runs: { from: number; to: number }[] = [];
    const partOf = (at: number) => this.owned.findLast(({ address }) => address <= this.ram.address + at);
    ram.forEach((byte, at) => {
      if (byte === 0) return;
      const last = runs.at(-1);
      if (last !== undefined && at - last.to < GAP_BYTES && partOf(at) === partOf(last.from))
        last.to = at + 1;
      else runs.push({ from: at, to: at + 1 });
    });
    return runs.map(({ from, to }) => ({ address: this.ram.address + from, bytes: ram.subarray(from, to) }));
  }
}

/**
 * Texts are UTF-16 and objects have headers, so most initial bytes are zero. Each eight become a byte that
 * says which are not, and those; the runtime's `unpack` undoes it.
 */
export function pack(bytes: Uint8Array): number[] {
  const packed: number[] = [];
  for (let at = 0; at < bytes.length; at += 8) {
    const group = bytes.subarray(at, at + 8);
    packed.push(group.reduce((mask, byte, bit) => (byte === 0 ? mask : mask | (1 << bit)), 0));
    packed.push(...group.filter((byte) => byte !== 0));
  }
  return packed;
}
