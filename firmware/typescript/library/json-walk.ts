/** Walks over nested values without recursion, so that deep input cannot overflow the stack. */
import { entryOf } from "./object.ts";
import { isArray } from "./primitives";

/** An array or an object whose properties are being visited, inside those of `outer`. */
export class Level {
  /** The current property's key. It is a number in an array. */
  key: string | number = "";
  hasItem = false;
  private index: i32 = 0;

  /** An array has no `keys`. */
  constructor(
    readonly holder: unknown,
    readonly keys: string[] | undefined,
    readonly outer: Level | undefined,
  ) {}

  /** Moves to the next property, and returns whether there is one. */
  advance(): boolean {
    const { keys, index } = this;
    if (index >= (keys ?? (this.holder as unknown[])).length) return false;
    this.key = keys === undefined ? index : keys[index];
    this.index++;
    return true;
  }
  take(): unknown {
    const { holder, key } = this;
    return isArray(holder) ? holder[key as number] : entryOf(holder, key as string);
  }
}
