/** Small fakes with which one module is tested without the program around it. */
import { vi } from "vitest";
import type { Store } from "../../host/cluster/records/store.ts";
import type { Random } from "../../host/io/seams.ts";
import { ManualClock } from "./manual-clock.ts";

/** Any part of a type, at any depth. */
export type Parts<T> = T extends (...args: infer Args) => infer Result
  ? (...args: Args) => Parts<Result>
  : T extends Promise<infer Value>
    ? Promise<Parts<Value>>
    : T extends ReadonlyMap<infer Key, infer Value>
      ? ReadonlyMap<Key, Parts<Value>>
      : T extends Uint8Array | ReadonlySet<unknown>
        ? T
        : T extends readonly (infer Item)[]
          ? readonly Parts<Item>[]
          : T extends object
            ? { readonly [Key in keyof T]?: Parts<T[Key]> }
            : T;

/** Lets the parts that a module uses stand for the whole. The compiler checks their names and types. */
export function fake<T>(parts: NoInfer<Parts<T>>): T {
  return parts as T;
}

/** A manual clock that also has a wall time. */
export class FakeClock extends ManualClock {
  originMs: number;

  constructor(originMs = 0) {
    super();
    this.originMs = originMs;
  }

  wallMs(): number {
    return this.originMs + this.nowMs;
  }

  /** Moves on from alarm to alarm, so that an alarm which sets another one finds the right time. */
  async pass(ms: number): Promise<void> {
    const endMs = this.nowMs + ms;
    await this.advance(0);
    while (this.nowMs < endMs || this.waiting.some((inMs) => inMs <= 0))
      await this.advance(Math.max(0, Math.min(endMs - this.nowMs, ...this.waiting)));
  }
}

export function fakeMonitor() {
  return { report: vi.fn(), raise: vi.fn(), clear: vi.fn() };
}

export function fakeLogger() {
  return { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
}

/** Returns the code of the error that a call throws, or undefined if it throws none. */
export function codeOf(call: () => unknown): string | undefined {
  try {
    call();
    return undefined;
  } catch (error) {
    return Object(error).code ?? String(error);
  }
}

export function range(length: number, first = 0): number[] {
  return Array.from({ length }, (_, at) => first + at);
}

export function bytesOf(text: string): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(text);
}

export function textOf(bytes: Uint8Array | string | undefined): string {
  return typeof bytes === "string" ? bytes : new TextDecoder().decode(bytes);
}

/** Returns the bytes of hexadecimal digits, between which there may be spaces. */
export function hex(digits: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(Buffer.from(digits.replaceAll(" ", ""), "hex"));
}

export function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}

/** A store of texts in memory. `texts` shows what it holds. */
export function fakeStore(): Store & { readonly texts: Map<string, string> } {
  const texts = new Map<string, string>();
  return {
    texts,
    get: async (key) => texts.get(key),
    range: async ({ from, to, limit, reverse }) => {
      const found = [...texts]
        .filter(([key]) => key >= from && key < to)
        .sort(([a], [b]) => (a < b ? -1 : 1));
      return (reverse ? found.reverse() : found).slice(0, limit);
    },
    swap: async (key, expected, value) => {
      if (texts.get(key) !== expected) return false;
      if (value === undefined) texts.delete(key);
      else texts.set(key, value);
      return true;
    },
  };
}

/** Returns a source of random numbers that counts up, so that each id is new. */
export function countingRandom(): Random {
  let count = 0;
  const u32 = (): number => ++count;
  return {
    u32,
    unit: () => 0.5,
    bytes: (length) => new Uint8Array(Uint32Array.from({ length }, u32).buffer, 0, length),
  };
}

/** Returns a feature that has opened without waiting. */
export function opened<Feature>(feature: Feature): Awaited<Feature> {
  if (feature instanceof Promise) throw new Error("The feature opens asynchronously, so await it.");
  return feature as Awaited<Feature>;
}
