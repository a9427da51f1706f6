/**
 * Iteration, for `for…of`, spread and destructuring. An iterator has two methods: `advance` moves to the next
 * element and returns whether there is one, and `take` returns that element.
 */
import { EntryIterator, MapObject, SetObject } from "./collections.ts";
import { isArray, isTypedArray, stop, substring } from "./primitives";
import { codePointOf } from "./string.ts";

/** What an iterator gives. */
export const KEYS = 0;
export const VALUES = 1;
export const ENTRIES = 2;

export class IndexIterator {
  private index = -1;
  private isDone = false;

  constructor(
    private readonly array: unknown[],
    private readonly kind: number,
  ) {}
  advance(): boolean {
    if (!this.isDone) this.index = (this.index + 1) | 0;
    this.isDone ||= this.index >= this.array.length;
    return !this.isDone;
  }
  take(): unknown {
    if (this.kind === KEYS) return this.index;
    return this.kind === VALUES ? this.array[this.index] : [this.index, this.array[this.index]];
  }
}

/** Gives the code points of a string, each as a string. */
class TextIterator {
  private from = 0;
  private to = 0;

  constructor(private readonly text: string) {}
  advance(): boolean {
    this.from = this.to;
    if (this.from >= this.text.length) return false;
    this.to = (this.from + (codePointOf(this.text, this.from) > 0xffff ? 2 : 1)) | 0;
    return true;
  }
  take(): string {
    return substring(this.text, this.from, this.to);
  }
}

export function iterate(source: unknown): IndexIterator | TextIterator | EntryIterator {
  if (isArray(source) || isTypedArray(source)) return new IndexIterator(source as never, VALUES);
  if (typeof source === "string") return new TextIterator(source);
  if (source instanceof MapObject) return source.entries();
  if (source instanceof SetObject) return source.values();
  if (source instanceof IndexIterator || source instanceof EntryIterator) return source;
  if (source === undefined || source === null) throw new TypeError("the value is not iterable");
  return stop("Only arrays, strings, maps, sets and their iterators can be iterated");
}

export function appendAll<T>(target: T[], source: unknown): T[] {
  for (const value of source as Iterable<T>) target.push(value);
  return target;
}

export function listOf(source: unknown): unknown[] {
  return appendAll([], source);
}
