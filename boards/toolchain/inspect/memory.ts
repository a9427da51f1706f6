/**
 * What an app's memory and globals may hold. A write that surely happens, in setup(), replaces what was
 * there. Every other write adds to it, so callbacks may come in any order.
 *
 * A write at `array + index`, with an index that is not known, is taken to stay in its object. The object is
 * found by the header that AssemblyScript puts before each:
 *
 *   -20          -16   -12   -8         -4      0, a multiple of 16
 *   │ block size │ 0   │ 0   │ class id │ bytes │ fields or elements …
 *
 * Buffers of `memory.data` have none, so there it may be anywhere between two objects. Small numbers look
 * like addresses of such static data; so bytes written there are taken not to change its 32-bit words.
 *
 * In an app with a heap, this is only the static data, and heap.ts has the objects.
 */
import type { Module } from "../back-end/decode.ts";
import { Heap, STRING_ID } from "./heap.ts";
import {
  addressesIn,
  anything,
  computedFrom,
  dependingOn,
  exactly,
  inputsOf,
  isPointer,
  join,
  MEMORY_BYTES,
  objectsOf,
  only,
  partOf,
  type Value,
  widen,
} from "./values.ts";

const HEADER_BYTES = 20;
const BULK_BYTES_MAX = 65_536;
/** The references up to this one are undefined, null and the booleans (firmware/typescript-runtime/values.ts). */
const CONSTANT_MAX = 32n;
const ALIGN = 16;
const BYTES_AMONG_MAX = 8;
/** An instruction's offset from here on may be an address itself, to which the operand is the index. */
const FIELD_OFFSET_MAX = 64;

interface Span {
  readonly from: number;
  readonly to: number;
  /** Static data, reached by an index that is not known. */
  readonly isStatic?: boolean;
}
/** What a span may hold besides `bytes`, in elements of `width`. */
interface Cell extends Span {
  readonly key: string;
  readonly width: number;
  value: Value;
}
/** Marks by address, and indices of globals. */
export interface Footprint {
  readonly read: Uint8Array;
  readonly written: Uint8Array;
  readonly globalsRead: Set<number>;
  readonly globalsWritten: Set<number>;
}

export const newFootprint = (): Footprint => ({
  ...{ read: new Uint8Array(MEMORY_BYTES), written: new Uint8Array(MEMORY_BYTES) },
  ...{ globalsRead: new Set(), globalsWritten: new Set() },
});

export const bitsOfWords = ([low = 0, high = 0]: readonly number[]): bigint =>
  BigInt(low) | (BigInt(high) << 32n);

export class Memory {
  /** Rises whenever something may hold more than it did. */
  growth = 0;
  /** Rises with everything that may change what a call does: growth, a sure write, and a declaration. */
  version = 0;
  /** A write went to an address of which nothing is known. */
  hasWildWrite = false;
  footprint = newFootprint();
  /** A word that the system writes just before the callback that is followed. */
  given: { readonly address: bigint; readonly value: Value } | undefined;
  readonly heap: Heap = new Heap((hasGrown) => this.noteChange(hasGrown));
  readonly #hasHeap: boolean;
  /** The pointers into the heap that were surely written to static data. */
  readonly #pointers = new Map<number, bigint>();
  /** The words that may hold such a pointer. They are no part of a buffer of numbers. */
  readonly #references = new Set<number>();
  /** Marks the headers, strings and functions in the static data of an app with a heap. */
  readonly #isConstant = new Uint8Array(MEMORY_BYTES);
  readonly #view = new DataView(new ArrayBuffer(MEMORY_BYTES + 8));
  readonly #bytes = new Uint8Array(this.#view.buffer);
  readonly #globals: Value[];
  readonly #staticEnd: number;
  readonly #cells = new Map<string, Cell>();
  readonly #cellsAt: (readonly Cell[] | undefined)[] = new Array(MEMORY_BYTES + 8);
  /** Both hold until the bytes change. An element holds only until a cell in its span does. */
  readonly #objects = new Map<number, Span>();
  readonly #elements = new Map<string, Span & { readonly value: Value }>();

  constructor({ data, globals, table }: Module, hasHeap = false) {
    this.#hasHeap = hasHeap;
    for (const { address, bytes } of data)
      if (address + bytes.length <= MEMORY_BYTES) this.#bytes.set(bytes, address);
    this.#staticEnd = Math.max(0, ...data.map(({ address, bytes }) => address + bytes.length));
    this.#globals = globals.map(({ words }) => exactly(bitsOfWords(words)));
    for (let at = 0; hasHeap && at < this.#staticEnd; at += ALIGN) {
      const size = this.#sizeAt(at);
      if (size === undefined) continue;
      // AssemblyScript's object for a function has its place in the table, and then a zero.
      const isFunction = size === 8 && table.has(Number(this.#view.getBigUint64(at, true)));
      const isConstant = isFunction || this.#view.getUint32(at - 8, true) === Number(STRING_ID);
      this.#isConstant.fill(1, at - HEADER_BYTES, isConstant ? at + size : at);
    }
    if (hasHeap) this.#isConstant.fill(1, 0, Number(CONSTANT_MAX) + 8);
  }

  noteChange(hasGrown: boolean): void {
    this.version += 1;
    if (hasGrown) this.growth += 1;
  }

  global(index: number): Value {
    this.footprint.globalsRead.add(index);
    return this.#globals[index] as Value;
  }

  setGlobal(index: number, value: Value, isSure: boolean): void {
    this.footprint.globalsWritten.add(index);
    const before = this.#globals[index] as Value;
    this.#globals[index] = isSure ? value : widen(before, value);
    if (this.#globals[index] !== before) this.noteChange(!isSure);
  }

  load(address: Value, offset: number, width: number): Value {
    if (this.given && width === 4 && only(address) === this.given.address - BigInt(offset))
      return this.given.value;
    let value = this.#isInHeap(address, "read") ? this.heap.load(address, offset, width) : undefined;
    for (const span of this.#spans(address, offset, width)) {
      this.footprint.read.fill(1, span.from, span.to);
      const found = address.among ? this.#at(span.from, width) : this.#anyElement(span, width);
      value = value === undefined ? found : join(value, found);
    }
    // Bytes are no addresses, and texts have many.
    if (value && width < 4 && !(value.among && value.among.length <= BYTES_AMONG_MAX))
      value = anything(value.inputs);
    return dependingOn(value ?? anything(), address.inputs);
  }

  store(address: Value, offset: number, width: number, value: Value, isSure: boolean): void {
    const stored = dependingOn(width < 4 && !value.among ? anything(value.inputs) : value, address.inputs);
    if (this.#isInHeap(address, "written")) this.heap.store(address, offset, width, stored, isSure);
    for (const span of this.#spans(address, offset, width)) {
      if (address.among && stored.among?.some(isPointer)) this.#references.add(span.from);
      const replaces = isSure && only(address) !== undefined;
      if (replaces) this.#replace(span, stored.among?.[0] ?? 0n);
      if (!replaces || only(stored) === undefined || stored.inputs !== 0n) this.#add(span, width, stored);
    }
  }

  /** The inputs that a buffer's bytes depend on. */
  inputsIn(address: Value, length: Value): bigint {
    let inputs = address.inputs | length.inputs;
    if (this.#isInHeap(address, "read")) inputs |= this.heap.load(computedFrom(address), 0, 1).inputs;
    for (const span of this.#buffers(address, length)) {
      this.footprint.read.fill(1, span.from, span.to);
      inputs |= this.#anyElement(span, 1).inputs;
    }
    return inputs;
  }

  /** Any bytes may be in that buffer from now on. */
  scramble(address: Value, length: Value, inputs: bigint): void {
    if (this.#isInHeap(address, "written"))
      this.heap.store(computedFrom(address), 0, 1, anything(inputs), false);
    for (const span of this.#buffers(address, length)) this.#add(span, 1, anything(inputs));
  }

  /** Does a `memory.copy` or a `memory.fill`, and returns the steps that it took. */
  bulk(isCopy: boolean, values: readonly [Value, Value, Value], control: bigint): number {
    const [to, source, length] = values;
    const count = Number(only(length));
    const inputs = control | inputsOf(values);
    // Boxes are copied whole, because the bytes of a pointer would not say where it points.
    const width = this.heap.holdsBoxes(to) && isCopy ? 8 : 1;
    if (control === 0n && count <= BULK_BYTES_MAX && values.every((value) => only(value) !== undefined)) {
      const parts = Array.from({ length: count / width }, (_, at) =>
        isCopy ? this.load(source, at * width, width) : partOf(source, 0, 1),
      );
      for (const [at, value] of parts.entries()) this.store(to, at * width, width, value, true);
      return count;
    }
    if (width === 8)
      this.store(computedFrom(to), 0, 8, dependingOn(this.load(computedFrom(source), 0, 8), inputs), false);
    else this.scramble(to, length, inputs | (isCopy ? this.inputsIn(source, length) : 0n));
    return 0;
  }

  /** Whether only a null pointer gives this address, which an app with a heap tests before it follows one. */
  isNull(address: Value, offset: number, width: number): boolean {
    return this.#hasHeap && address.among?.every((bits) => isNull(bits, offset, width)) === true;
  }

  /** Undefined where a byte of it is not known. */
  text(address: Value, length: Value): string | undefined {
    const [from, count] = [Number(only(address)), Number(only(length))];
    if (!(from + count <= MEMORY_BYTES)) return undefined;
    const bytes = Array.from({ length: count }, (_, index) => only(this.#at(from + index, 1)));
    return bytes.includes(undefined) ? undefined : new TextDecoder().decode(Uint8Array.from(bytes, Number));
  }

  #isInHeap(address: Value, use: "read" | "written"): boolean {
    if (!(address.among ? address.among.some(isPointer) : address.objects)) return false;
    if (this.footprint[use].at(-1) === 0) this.footprint[use].fill(1, this.#staticEnd);
    return true;
  }

  #spans({ among, bases, objects }: Value, offset: number, width: number): readonly Span[] {
    if (among !== undefined)
      // A pointer that may be null is tested before it is followed.
      return among
        .filter((bits) => bits !== 0n || among.length === 1 || offset > FIELD_OFFSET_MAX)
        .filter((bits) => !(this.#hasHeap && isNull(bits, offset, width)))
        .map((bits) => ({ from: Number(bits) + offset, to: Number(bits) + offset + width }))
        .filter(({ to }) => to <= MEMORY_BYTES);
    const starts = addressesIn(bases);
    if (offset > FIELD_OFFSET_MAX && !objects) starts.push(offset);
    // TypeScript cannot make up an address, so there this is an element of a null pointer, and never reached.
    if (starts.length === 0) return this.#hasHeap ? [] : [EVERYWHERE];
    return [...new Set(starts.map((start) => this.#objectAt(start)))];
  }

  #buffers(address: Value, length: Value): readonly Span[] {
    const longest = Number(length.among?.at(-1));
    if (longest === 0) return [];
    const isKnown = address.among !== undefined && longest < MEMORY_BYTES / 2;
    return isKnown ? this.#spans(address, 0, longest) : this.#spans(computedFrom(address), 0, 1);
  }

  #objectAt(address: number): Span {
    const known = this.#objects.get(address);
    if (known !== undefined) return known;
    let start = address - (address % ALIGN);
    let next = start + ALIGN;
    while (start > 0 && this.#sizeAt(start) === undefined) start -= ALIGN;
    const end = start + (this.#sizeAt(start) ?? 0);
    while (address > end && next < MEMORY_BYTES && this.#sizeAt(next) === undefined) next += ALIGN;
    // An address in the next header is one that the optimizer has made of `array[index - 1]`.
    const span =
      address <= end
        ? { from: start, to: end, isStatic: start < this.#staticEnd }
        : address >= next - HEADER_BYTES && next < MEMORY_BYTES
          ? { from: end, to: next + (this.#sizeAt(next) ?? 0), isStatic: true }
          : { from: end, to: next - HEADER_BYTES, isStatic: true };
    this.#objects.set(address, span);
    return span;
  }

  /** Bytes of the object that begins there, if one does. */
  #sizeAt(start: number): number | undefined {
    if (start < HEADER_BYTES) return undefined;
    const word = (back: number) => this.#view.getUint32(start - back, true);
    const blockBytes = Math.ceil((word(4) + HEADER_BYTES) / ALIGN) * ALIGN - 4;
    const isHeader = word(20) === blockBytes && word(16) === 0 && word(12) === 0;
    return isHeader && start + word(4) <= MEMORY_BYTES ? word(4) : undefined;
  }

  #at(address: number, width: number): Value {
    const pointer = width < 4 ? undefined : this.#pointers.get(address);
    let value = exactly(pointer ?? BigInt.asUintN(8 * width, this.#view.getBigUint64(address, true)));
    if (this.#isConstant[address]) return value;
    for (let at = address; at < address + width; at += 1) {
      if (at > address && this.#cellsAt[at] === this.#cellsAt[at - 1]) continue;
      for (const cell of this.#cellsAt[at] ?? []) {
        if (at > address && this.#cellsAt[at - 1]?.includes(cell)) continue;
        if (cell.isStatic && cell.width === 1 && width === 4) continue;
        if (cell.isStatic && this.#references.has(address) && objectsOf(cell.value) === 0n) continue;
        const isWhole = cell.to - cell.from === width ? cell.from === address : address % width === 0;
        const fits = cell.width === width && isWhole && (width === 1 || this.#cells.get(cell.key) === cell);
        value = join(
          value,
          fits ? cell.value : width === 4 ? computedFrom(cell.value) : anything(cell.value.inputs),
        );
      }
    }
    return value;
  }

  #anyElement({ from, to }: Span, width: number): Value {
    const key = `${from} ${to} ${width}`;
    let value = this.#elements.get(key)?.value;
    if (value !== undefined) return value;
    for (let at = Math.ceil(from / width) * width; at + width <= to; at += width) {
      const isKnownAlready =
        value && ((!value.among && width !== 4 && !this.#cellsAt[at]) || this.#repeats(at, width));
      if (!isKnownAlready) value = value ? join(value, this.#at(at, width)) : this.#at(at, width);
    }
    value ??= anything();
    this.#elements.set(key, { from, to, value });
    return value;
  }

  /** Whether the element there has the bytes and the cells of the one before it. */
  #repeats(address: number, width: number): boolean {
    if (this.#pointers.has(address)) return false;
    for (let at = address; at < address + width; at += 1)
      if (this.#bytes[at] !== this.#bytes[at - width] || this.#cellsAt[at] !== this.#cellsAt[at - width])
        return false;
    return true;
  }

  #replace({ from, to }: Span, bits: bigint): void {
    for (let at = from; at < to; at += 1) {
      this.#bytes[at] = Number((bits >> BigInt(8 * (at - from))) & 255n);
      for (const { key } of this.#cellsAt[at] ?? []) this.#cells.delete(key);
      this.#cellsAt[at] = undefined;
      this.#pointers.delete(at);
    }
    if (isPointer(bits)) this.#pointers.set(from, bits);
    this.footprint.written.fill(1, from, to);
    this.version += 1;
    if (this.#objects.size > 0) this.#objects.clear();
    if (this.#elements.size > 0) this.#elements.clear();
  }

  #add(span: Span, width: number, value: Value): void {
    this.hasWildWrite ||= span === EVERYWHERE;
    this.footprint.written.fill(1, span.from, span.to);
    const key = `${span.from} ${span.to} ${width} ${span.isStatic}`;
    const known = this.#cells.get(key);
    if (known === undefined) {
      const cell = { ...span, key, width, value };
      this.#cells.set(key, cell);
      // Neighbours with the same cells share one list, so that comparing them is cheap.
      for (let at = span.from; at < span.to;) {
        const before = this.#cellsAt[at];
        const after = [...(before ?? []), cell];
        for (; at < span.to && this.#cellsAt[at] === before; at += 1) this.#cellsAt[at] = after;
      }
    } else {
      const wider = widen(known.value, value);
      if (wider === known.value) return;
      known.value = wider;
    }
    this.noteChange(true);
    for (const [key, { from, to }] of this.#elements)
      if (from < span.to && span.from < to) this.#elements.delete(key);
  }
}

const EVERYWHERE: Span = { from: 0, to: MEMORY_BYTES };

/** The id of a constant is read on purpose, and it has two bytes. */
function isNull(bits: bigint, offset: number, width: number): boolean {
  if (bits >= MEMORY_BYTES) return !isPointer(bits);
  return bits <= CONSTANT_MAX && bits % 8n === 0n && width !== 2 && offset <= FIELD_OFFSET_MAX;
}
