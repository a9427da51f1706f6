/** What an access does to words of four bytes, whoever keeps them. */
import type { Value } from "./arithmetic.ts";
import type { Access } from "./machine.ts";

/** Words by their cells (address / 4). */
export interface Cells {
  get(cell: number): number;
  set(cell: number, word: number): void;
}

/** Makes an access that nobody else can see; gives what is loaded, unextended. */
export function performAlone(cells: Cells, access: Access): Value {
  const touched = cellsOf(access);
  const store = (value: Value): void =>
    touched.forEach((cell, index) => {
      cells.set(
        cell,
        wordOf(access, index, value, () => cells.get(cell)),
      );
    });
  if (access.kind === "store") {
    store(access.value);
    return 0;
  }
  const old = assembled(
    access,
    touched.map((cell) => cells.get(cell)),
  );
  if (access.kind === "rmw") store(changed(access, old));
  else if (access.kind === "compare-exchange" && isEqual(access, old)) store(access.value);
  return old;
}

export function cellsOf({ address, size }: Access): readonly number[] {
  if (address % size !== 0) throw new Error(`an access of ${size} bytes at ${address} is not aligned`);
  const cell = address >>> 2;
  return size === 8 ? [cell, cell + 1] : [cell];
}

/** The access's bytes out of its cells: unsigned for 1 and 2 bytes, signed for 4, a bigint for 8. */
export function assembled({ address, size }: Access, parts: readonly number[]): Value {
  const [low = 0, high = 0] = parts;
  if (size === 8) return BigInt.asIntN(64, (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0));
  if (size === 4) return low;
  return (low >>> ((address & 3) * 8)) & (size === 1 ? 0xff : 0xffff);
}

export function wordOf({ address, size }: Access, index: number, value: Value, old: () => number): number {
  if (size === 8) return Number(BigInt.asIntN(32, (value as bigint) >> BigInt(32 * index)));
  const number = typeof value === "bigint" ? Number(BigInt.asIntN(32, value)) : value;
  if (size === 4) return number | 0;
  const shift = (address & 3) * 8;
  const mask = (size === 1 ? 0xff : 0xffff) << shift;
  return (old() & ~mask) | ((number << shift) & mask);
}

/** add, sub, and, or, xor, xchg */
export function changed({ change, value, size }: Access, old: Value): Value {
  const [a, b] = [BigInt(old), BigInt(value)];
  const all = [a + b, a - b, a & b, a | b, a ^ b, b];
  const result = all[change] as bigint;
  return size === 8 ? BigInt.asIntN(64, result) : Number(BigInt.asIntN(32, result));
}

export function isEqual({ expected, size }: Access, old: Value): boolean {
  if (size === 8) return old === expected;
  const wanted = typeof expected === "bigint" ? Number(BigInt.asIntN(32, expected)) : expected;
  return size === 4 ? old === wanted : old === (wanted & (size === 1 ? 0xff : 0xffff));
}
