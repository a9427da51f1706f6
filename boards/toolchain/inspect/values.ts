/** What is known of a number without running the app: which values it may have, and what it depends on. */
import { appMemoryBytes } from "../../definitions/layouts.ts";

export interface Value {
  /** Bit patterns, unsigned and ascending. Undefined when it may be any. See also `pointerTo`. */
  readonly among: readonly bigint[] | undefined;
  /**
   * For one that may be any: the addresses that it was computed from, as `array` in `array + index`. It is a
   * bit set with one bit for every 16 bytes, because objects begin at multiples of 16.
   */
  readonly bases: bigint;
  /** Bit set of the inputs that it depends on. */
  readonly inputs: bigint;
  /** Like `bases`, with one bit for each of the heap's objects. Bit 0 is LOOSE. */
  readonly objects?: bigint | undefined;
  /** Only variables and operands have these (cases.ts). */
  readonly cases?: Cases | undefined;
}
/** What a value is for each object that one pointer may point to. `source` identifies that pointer. */
export interface Cases {
  readonly source: symbol;
  readonly values: ReadonlyMap<bigint, Value>;
}

/** Among a value's `objects`: it need not be the address of an element, and may be no pointer at all. */
export const LOOSE = 1n;
/** The address that every object of the heap seems to have. It lies above all static data. */
const OBJECT_ADDRESS = 0x4_0000;
const POINTER_MIN = 1n << 64n;

/**
 * Objects of the heap move, so a pointer has its object's number above its 64 bits (heap.ts). An odd number
 * stands for all objects that one place in the code allocates.
 */
export const pointerTo = (object: number): bigint => (BigInt(object) << 64n) | BigInt(OBJECT_ADDRESS);
export const isPointer = (bits: bigint): boolean => bits >= POINTER_MIN;
export const objectOf = (bits: bigint): number => Number(bits >> 64n);
export const offsetOf = (bits: bigint): number => Number(BigInt.asIntN(32, bits)) - OBJECT_ADDRESS;
export const standsForMany = (object: number): boolean => object % 2 === 1;

/** With more values than this, a number may be any. */
const AMONG_MAX = 64;
/** A number that keeps changing is given up sooner, unless it is an address: counters would take long. */
const GROWING_MAX = 4;
/** The compiler's first. A number that only looks like an address makes answers wider, never wrong. */
const FIRST_ADDRESS = 8;
export const MEMORY_BYTES: number = appMemoryBytes("large");

export const isAddress = (bits: bigint): boolean => bits >= FIRST_ADDRESS && bits < MEMORY_BYTES;
export const exactly = (bits: bigint | number): Value => newValue([BigInt(bits)], 0n, 0n);
export const anything = (inputs = 0n): Value => newValue(undefined, 0n, inputs);
export const only = ({ among }: Value): bigint | undefined => (among?.length === 1 ? among[0] : undefined);
export const keyOf = ({ among, bases, objects = 0n, inputs }: Value): string =>
  `${among ?? `~${bases.toString(32)}~${objects.toString(32)}`}/${inputs}`;

export function oneOf(all: readonly bigint[], inputs: bigint): Value {
  const among = all.length === 1 ? all : sorted(all);
  const value = newValue(among, 0n, inputs);
  return among.length > AMONG_MAX ? loosened(value) : value;
}

export function dependingOn(value: Value, inputs: bigint): Value {
  if (inputs === 0n || inputs === value.inputs) return value;
  const all = value.inputs | inputs;
  return all === value.inputs ? value : newValue(value.among, value.bases, all, value.objects, value.cases);
}

/** Any number, which as an address lies in an object that one of `values` points into. */
export function computedFrom(...values: readonly Value[]): Value {
  const bases = values.reduce((all, value) => all | basesOf(value), 0n);
  const objects = values.reduce((all, value) => all | objectsOf(value), 0n);
  return newValue(undefined, bases, inputsOf(values), objects);
}

/** Works like `computedFrom`, for a value that is not just an array with an index. */
export function loosened(value: Value): Value {
  const wide = computedFrom(value);
  return wide.objects ? newValue(undefined, wide.bases, wide.inputs, wide.objects | LOOSE) : wide;
}

export function objectsOf({ among, objects = 0n }: Value): bigint {
  return among?.reduce((all, bits) => (isPointer(bits) ? all | (1n << (bits >> 64n)) : all), 0n) ?? objects;
}

export function mapped(value: Value, change: (bits: bigint) => bigint): Value {
  return value.among ? oneOf(value.among.map(change), value.inputs) : value;
}

/** Returns `width` bytes of a value, from the byte `at` on. Only the lowest word can be a pointer. */
export function partOf(value: Value, at: number, width: number): Value {
  const keepsPointer = at === 0 && width >= 4;
  if (!value.among) return keepsPointer ? value : anything(value.inputs);
  return mapped(value, (bits) =>
    keepsPointer && isPointer(bits) ? bits : BigInt.asUintN(8 * width, bits >> BigInt(8 * at)),
  );
}

export function withCases({ among, bases, inputs, objects }: Value, cases: Cases | undefined): Value {
  return newValue(among, bases, inputs, objects, cases);
}

export function withoutCases(value: Value): Value {
  return value.cases ? withCases(value, undefined) : value;
}

export function inputsOf(values: readonly Value[]): bigint {
  return values.reduce((all, { inputs }) => all | inputs, 0n);
}

/** Either of the two; `known` itself where that says it all. */
export function join(known: Value, other: Value): Value {
  if (known === other) return known;
  if (covers(known, other)) return dependingOn(known, other.inputs);
  if (known.among === undefined || other.among === undefined) return computedFrom(known, other);
  return oneOf(union(known.among, other.among), known.inputs | other.inputs);
}

/** A join that comes to rest soon when it is repeated. */
export function widen(known: Value, other: Value): Value {
  const value = join(known, other);
  const { among } = value;
  if (among === undefined || among === known.among || among.length <= GROWING_MAX) return value;
  return among.every(isReference) ? value : computedFrom(value);
}

/** Whether a number may be the address of an object, of which an app has only so many. */
export function isReference(bits: bigint): boolean {
  return isPointer(bits) ? offsetOf(bits) === 0 : bits === 0n || (isAddress(bits) && bits % 4n === 0n);
}

/** Lists the addresses in a value's `bases`, in ascending order. */
export function addressesIn(bases: bigint): number[] {
  return bitsIn(bases).map((bit) => bit * 16);
}

export function bitsIn(set: bigint): number[] {
  const digits = set.toString(2);
  const bits: number[] = [];
  for (let at = digits.indexOf("1"); at >= 0; at = digits.indexOf("1", at + 1))
    bits.push(digits.length - 1 - at);
  return bits.reverse();
}

/** Gives all values the same properties, because V8 reads those of a single shape much faster. */
function newValue(
  among: Value["among"],
  bases: bigint,
  inputs: bigint,
  objects?: bigint,
  cases?: Cases,
): Value {
  return { among, bases, inputs, objects, cases };
}

/** Both lists are ascending, and so is the result. */
function union(some: readonly bigint[], others: readonly bigint[]): readonly bigint[] {
  const all: bigint[] = [];
  let at = 0;
  for (const bits of others) {
    for (; at < some.length && (some[at] as bigint) < bits; at += 1) all.push(some[at] as bigint);
    if (some[at] !== bits) all.push(bits);
  }
  return all.concat(some.slice(at));
}

function covers(known: Value, other: Value): boolean {
  if (known.among === undefined)
    return (known.bases | basesOf(other)) === known.bases && (objectsOf(other) & ~objectsOf(known)) === 0n;
  if (other.among === undefined || other.among.length > known.among.length) return false;
  let at = 0;
  for (const bits of other.among) {
    while (at < known.among.length && (known.among[at] as bigint) < bits) at += 1;
    if (known.among[at] !== bits) return false;
  }
  return true;
}

function basesOf({ among, bases }: Value): bigint {
  return among?.reduce((all, bits) => (isAddress(bits) ? all | (1n << (bits >> 4n)) : all), 0n) ?? bases;
}

function sorted(all: readonly bigint[]): readonly bigint[] {
  const isSorted = all.every((bits, at) => at === 0 || (all[at - 1] as bigint) < bits);
  return isSorted
    ? all
    : all.toSorted((a, b) => (a < b ? -1 : 1)).filter((bits, at, list) => bits !== list[at + 1]);
}
