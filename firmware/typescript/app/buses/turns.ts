/**
 * A part does one thing at a time, and so does a serial line. Their users take turns.
 *
 * Every app with a sensor has this code. It uses neither arrays nor `new Promise()`, which take over 1 KB of flash.
 */
import { newPromise, type PromiseObject, resolvePromise } from "../../library/promise.ts";

/** More open requests than this come faster than a part can serve them, and would fill the memory. */
const OPEN_MAX = 8;

interface Waiter {
  readonly turn: PromiseObject;
  next: Waiter | undefined;
}
interface Lock {
  readonly owner: object;
  readonly turns: Turns;
  readonly before: Lock | undefined;
}

let latest: Lock | undefined;

/** A lock that serves in the order of arrival. Each part limits how many of its own requests wait. */
export class Turns {
  /** Counts the request that has the turn, and those that wait. */
  private openCount = 0;
  private first: Waiter | undefined = undefined;

  /** Returns what to await, which is undefined if the turn has come at once. */
  take(): Promise<void> | undefined {
    this.openCount = (this.openCount + 1) | 0;
    if (this.openCount === 1) return undefined;
    const added = { turn: newPromise(), next: undefined };
    for (let one = this.first; one !== undefined && one !== added; one = one.next) one.next ??= added;
    this.first ??= added;
    // The library's class is the `Promise` of an app, which TypeScript does not know.
    return added.turn as object as Promise<void>;
  }
  /**
   * Works like take(), but a ninth open request gets undefined and no turn. It then finds the part busy, and must not
   * call pass().
   */
  join(): Promise<void> | undefined {
    return this.openCount < OPEN_MAX ? this.take() : undefined;
  }
  /** Lets all who wait go on without a turn, like a ninth request. */
  dismiss(): void {
    while (this.first !== undefined) this.pass();
  }
  pass(): void {
    const { first } = this;
    this.openCount = first === undefined ? 0 : (this.openCount - 1) | 0;
    if (first === undefined) return;
    this.first = first.next;
    resolvePromise(first.turn, undefined);
  }
}

/** Returns the lock of a serial line or of a part. */
export function turnsOf(owner: object): Turns {
  for (let lock = latest; lock !== undefined; lock = lock.before) if (lock.owner === owner) return lock.turns;
  const turns = new Turns();
  latest = { owner, turns, before: latest };
  return turns;
}
