/**
 * Memory as weak as WebAssembly's may be: a machine of views (Kang, Hur, Lahav, Vafeiadis and Dreyer, "A
 * Promising Semantics for Relaxed-Memory Concurrency", 2017) without its promises. Left out, therefore: a
 * store that happens before a load that precedes it in the program (load buffering), and stores that slip in
 * between older ones.
 *
 * Each shared cell of four bytes has messages, the values stored one after the other; each thread a view, the
 * oldest message of each cell that it may still read. A plain store adds a message; a plain load reads any
 * that is not older than the view, so it may be stale, and a later store to another cell may be seen before
 * an earlier one. An atomic access is sequentially consistent: what it stores carries the thread's view, what
 * it loads hands that on (release and acquire), and it reads nothing older than the last atomic store to its
 * cell. That orders atomics among themselves; a plain access beside them may still be stale. A plain load
 * that raced with a store may also have been made late, after the atomic loads that follow it (an acquiring
 * load holds back what comes after it alone): these may then read what was there before.
 *
 * Cells that one thread alone touches, or that nobody writes, need none of that: they are with the thread
 * (thread.ts). Which cells are shared is found out by the search (explore.ts).
 *
 * The search meets the same memory in many states. So a memory never changes: an access leads to another one,
 * memories that look the same are one object (Memories), and each remembers where accesses led.
 */
import type { Value } from "./arithmetic.ts";
import { assembled, cellsOf, changed, isEqual, wordOf } from "./cells.ts";
import type { Access } from "./machine.ts";

interface Message {
  readonly value: number;
  /** The view that an atomic store hands on. */
  readonly view: readonly number[] | undefined;
  /** Last atomic stores of all cells at an atomic store, where racy loads make it matter. */
  readonly order: readonly number[] | undefined;
  /** All of it, to tell memories apart. */
  readonly text: string;
}

/** What all states of a search have in common. */
export interface Layout {
  /** Words as the setup left them. */
  readonly initial: Int32Array;
  /** Shared cells (address / 4) and their positions in views. */
  readonly shared: ReadonlyMap<number, number>;
  /** Loads read the newest message only. */
  readonly isSequential: boolean;
  /** Whether there are plain loads that read more than their thread had been told of. */
  readonly hasRaces: boolean;
}

/** An access of one thread; equal ones are one object. */
export interface ThreadAccess extends Access {
  readonly thread: number;
}

/** One of the ways in which an access can go. */
export interface Way {
  /** What is loaded, unextended. */
  readonly value: Value;
  readonly memory: Memory;
}

export class Memory {
  readonly #layout: Layout;
  readonly #messages: (readonly Message[])[];
  readonly #views: (readonly number[])[];
  /** The last atomic store of each cell: an atomic load reads none that is older. */
  #atomics: readonly number[];
  /** For a thread whose plain load raced, the atomic stores that its atomic accesses had seen before. */
  readonly #late: (readonly number[] | undefined)[];
  /** The same of a thread whose plain load did not race, now. */
  readonly #seen: (readonly number[])[];
  /** A plain load has raced, though the layout says that there are none. */
  hasRaced = false;

  readonly #ways = new Map<ThreadAccess, readonly Way[]>();
  /** By the threads that run, a bit each. */
  readonly collected = new Map<number, { readonly memory: Memory; readonly id: number }>();

  constructor(layout: Layout, threads: number, from?: Memory) {
    this.#layout = layout;
    if (from === undefined) {
      const cells = [...layout.shared.keys()];
      this.#messages = cells.map((cell) => [message(layout.initial[cell] ?? 0)]);
      const zeros = cells.map(() => 0);
      this.#views = Array.from({ length: threads }, () => zeros);
      this.#atomics = zeros;
      this.#late = Array.from({ length: threads }, () => undefined);
      this.#seen = Array.from({ length: threads }, () => zeros);
      return;
    }
    this.#messages = from.#messages.slice();
    this.#views = from.#views.slice();
    this.#atomics = from.#atomics;
    this.#late = from.#late.slice();
    this.#seen = from.#seen.slice();
  }

  /** All ways in which the access can go: a load may read one of several messages. */
  ways(access: ThreadAccess): readonly Way[] {
    const known = this.#ways.get(access);
    if (known !== undefined) return known;
    const ways = Array.from({ length: this.#alternatives(access) }, (_, way): Way => {
      if (access.kind === "notify" || access.kind === "yield") return { value: 0, memory: this };
      const memory = new Memory(this.#layout, 0, this);
      return { value: memory.#perform(access, way), memory };
    });
    this.#ways.set(access, ways);
    return ways;
  }

  #alternatives(access: ThreadAccess): number {
    if (access.kind !== "load" || this.#layout.isSequential) return 1;
    return cellsOf(access).reduce((product, cell) => product * this.#readable(access, cell), 1);
  }

  #oldest(thread: number, position: number, isAtomic: boolean): number {
    const own = this.#views[thread]?.[position] ?? 0;
    if (!isAtomic) return own;
    const told = this.#late[thread] ?? this.#atomics;
    return Math.max(own, told[position] ?? 0);
  }

  #readable({ thread, isAtomic }: ThreadAccess, cell: number): number {
    const position = this.#position(cell);
    return (this.#messages[position] as Message[]).length - this.#oldest(thread, position, isAtomic);
  }

  #position(cell: number): number {
    return this.#layout.shared.get(cell) as number;
  }

  /** Makes the access, in one of its ways. */
  #perform(access: ThreadAccess, alternative: number): Value {
    const { thread, isAtomic, kind } = access;
    const cells = cellsOf(access);
    if (kind === "load" || kind === "wait") {
      let rest = alternative;
      const parts = cells.map((cell) => {
        const ways = this.#layout.isSequential ? 1 : this.#readable(access, cell);
        const way = rest % ways;
        rest = Math.floor(rest / ways);
        return this.#load(thread, this.#position(cell), way, isAtomic);
      });
      return assembled(access, parts);
    }
    if (kind === "store") {
      // What releases comes after all loads before it; it acquires nothing.
      if (isAtomic) this.#late[thread] = undefined;
      this.#store(access, cells, access.value);
      return 0;
    }
    const old = assembled(
      access,
      cells.map((cell) => this.#newest(thread, this.#position(cell), isAtomic)),
    );
    if (kind === "rmw") this.#store(access, cells, changed(access, old));
    else if (isEqual(access, old)) this.#store(access, cells, access.value);
    return old;
  }

  /** `way` 0 is the newest. */
  #load(thread: number, position: number, way: number, isAtomic: boolean): number {
    const messages = this.#messages[position] as readonly Message[];
    const index = messages.length - 1 - way;
    const read = messages[index] as Message;
    const view = this.#views[thread] as readonly number[];
    if (index > (view[position] ?? 0)) {
      if (!isAtomic) this.#race(thread);
      this.#views[thread] = view.with(position, index);
    }
    if (!isAtomic) return read.value;
    if (read.view !== undefined) this.#views[thread] = joined(this.#views[thread] as number[], read.view);
    const late = this.#late[thread];
    if (late !== undefined) this.#late[thread] = joined(late, read.order ?? []);
    else this.#seen[thread] = this.#atomics;
    return read.value;
  }

  /**
   * The load may be made after the atomic loads that follow it, which are then made where the thread's last
   * atomic access was.
   */
  #race(thread: number): void {
    this.hasRaced = true;
    if (this.#layout.hasRaces && !this.#layout.isSequential) this.#late[thread] ??= this.#seen[thread];
  }

  /** The newest change of a cell; an atomic one comes with what it hands on. */
  #newest(thread: number, position: number, isAtomic: boolean): number {
    if (!isAtomic) return this.#last(position).value;
    // What releases comes after all loads before it.
    this.#late[thread] = undefined;
    return this.#load(thread, position, 0, true);
  }

  #last(position: number): Message {
    return this.#messages[position]?.at(-1) as Message;
  }

  #store(access: ThreadAccess, cells: readonly number[], value: Value): void {
    const { thread, isAtomic } = access;
    const positions = cells.map((cell) => this.#position(cell));
    const words = positions.map((position, index) =>
      wordOf(access, index, value, () => this.#last(position).value),
    );
    const view = (this.#views[thread] as number[]).slice();
    for (const position of positions) view[position] = (this.#messages[position] as Message[]).length;
    this.#views[thread] = view;
    if (isAtomic) this.#seen[thread] = this.#atomics;
    positions.forEach((position, index) => {
      if (isAtomic) this.#atomics = this.#atomics.with(position, view[position] as number);
      const order = isAtomic && this.#layout.hasRaces ? this.#atomics : undefined;
      const added = message(words[index] as number, isAtomic ? view : undefined, order);
      this.#messages[position] = [...(this.#messages[position] as Message[]), added];
    });
  }

  /** Without messages that none of the threads which still run can read, so that equal states look equal. */
  collect(running: readonly number[]): Memory {
    const drop = this.#messages.map((list, position) =>
      running.reduce(
        (least, thread) => Math.min(least, this.#views[thread]?.[position] ?? 0),
        list.length - 1,
      ),
    );
    if (drop.every((count) => count === 0)) return this;
    const shifted = (view: readonly number[]) =>
      view.map((index, position) => Math.max(0, index - (drop[position] ?? 0)));
    const memory = new Memory(this.#layout, 0, this);
    this.#messages.forEach((list, position) => {
      memory.#messages[position] = list
        .slice(drop[position])
        .map((one) =>
          one.view ? message(one.value, shifted(one.view), one.order && shifted(one.order)) : one,
        );
    });
    for (const thread of this.#views.keys()) {
      memory.#views[thread] = shifted(this.#views[thread] as number[]);
      const late = this.#late[thread];
      memory.#late[thread] = late && shifted(late);
      memory.#seen[thread] = shifted(this.#seen[thread] as number[]);
    }
    memory.#atomics = shifted(this.#atomics);
    return memory;
  }

  key(running: readonly number[]): string {
    let key = this.#atomics.join();
    for (const list of this.#messages) {
      key += ";";
      for (const { text } of list) key += `${text} `;
    }
    for (const thread of running) {
      key += `|${thread}:${this.#views[thread]?.join()}`;
      if (!this.#layout.hasRaces) continue;
      const late = this.#late[thread];
      key += late === undefined ? `~${this.#seen[thread]?.join()}` : `!${late.join()}`;
    }
    return key;
  }

  /** Writes the newest words of shared cells. */
  write(words: Int32Array): void {
    for (const [cell, position] of this.#layout.shared) words[cell] = this.#last(position).value;
  }
}

/** Memories as threads that still run can tell them apart: one object and one number each. */
export class Memories {
  readonly #byKey = new Map<string, { readonly memory: Memory; readonly id: number }>();

  of(memory: Memory, running: readonly number[]): { readonly memory: Memory; readonly id: number } {
    let mask = 0;
    for (const thread of running) mask |= 1 << thread;
    let one = memory.collected.get(mask);
    if (one !== undefined) return one;
    const collected = memory.collect(running);
    const key = collected.key(running);
    one = this.#byKey.get(key);
    if (one === undefined) {
      one = { memory: collected, id: this.#byKey.size };
      this.#byKey.set(key, one);
    }
    memory.collected.set(mask, one);
    return one;
  }
}

function message(value: number, view?: readonly number[], order?: readonly number[]): Message {
  const text = view === undefined ? `${value}` : `${value}@${view.join()}${order ? `^${order.join()}` : ""}`;
  return { value, view, order, text };
}

function joined(a: readonly number[], b: readonly number[]): readonly number[] {
  return b.every((value, position) => value <= (a[position] ?? 0))
    ? a
    : a.map((value, position) => Math.max(value, b[position] ?? 0));
}
