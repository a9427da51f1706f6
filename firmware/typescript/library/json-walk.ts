/** Walks over nested values without recursion, so that deep input cannot overflow the stack. */
import { entryOf, hasOwnKey } from "./object.ts";
import { isArray, mayHaveAccessors, prototypeOf, unsupported } from "./primitives";
import { isObject } from "./properties.ts";

/** An array or an object whose properties are being visited, inside those of `outer`. */
export class Level {
  /** The current property's key. It is a number in an array. */
  key: string | number = "";
  hasItem = false;
  private index: i32 = 0;
  /** As in Node, elements that are added during the walk are not visited. */
  private readonly count: i32;

  /** An array has no `keys`. */
  constructor(
    readonly holder: unknown,
    readonly keys: string[] | undefined,
    readonly outer: Level | undefined,
  ) {
    this.count = (keys ?? (holder as unknown[])).length;
  }

  /** Moves to the next property, and returns whether there is one. */
  advance(): boolean {
    const { keys, index } = this;
    if (index >= this.count) return false;
    this.key = keys === undefined ? index : keys[index];
    this.index++;
    return true;
  }
  take(): unknown {
    const { holder, key } = this;
    if (isArray(holder)) return holder[key as number];
    if (mayHaveAccessors(holder) && isUncovered(holder, key as string))
      unsupported("A getter has deleted a property that hid an inherited one");
    return entryOf(holder, key as string);
  }
}

/** Whether only a prototype of the object has this key. `entryOf` does not look there. */
function isUncovered(holder: unknown, key: string): boolean {
  const prototype = prototypeOf(holder);
  return isObject(prototype) && !hasOwnKey(holder, key) && key in (prototype as object);
}
