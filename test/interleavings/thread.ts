/**
 * Threads of a search. What one does between two accesses to shared memory hangs on itself alone, and the
 * search meets the same thread in many states: so a thread never changes, an access leads to another one,
 * threads that look the same are one object (Threads), and each remembers where the values that it was given
 * led it. The module runs once for each.
 */
import type { Value } from "./arithmetic.ts";
import { cellsOf, performAlone } from "./cells.ts";
import type { DecodedModule } from "./decode.ts";
import { type Access, Machine } from "./machine.ts";
import type { Layout, ThreadAccess } from "./memory.ts";

export type Step =
  | { readonly call: string; readonly args: readonly Value[] }
  /**
   * As Atomics.wait: sleeps while the word is the one expected, until somebody notifies; what it gives means
   * nothing.
   */
  | { readonly wait: number; readonly expected: number };
/** A thread's steps, or what the next one is after the results so far. */
export type Program = readonly Step[] | ((results: readonly Value[]) => Step | undefined);

interface Draft {
  /** Stands still; who goes on takes a copy. */
  readonly machine: Machine;
  readonly results: readonly Value[];
  readonly step: Step | undefined;
  /** The access that it stands before. */
  readonly access: Access | undefined;
  /** Address that it sleeps on. */
  readonly sleepsOn: number | undefined;
  /** Until another thread writes. */
  readonly hasYielded: boolean;
  /**
   * Whether another thread has written since this one's last access that was no yield: then a yield does not
   * stop it.
   */
  readonly isBehind: boolean;
  readonly isParked: boolean;
  /** Whether the step under way has made an access. */
  readonly hasBegun: boolean;
  /** For each step begun, how many steps of each thread were over by then. */
  readonly before: readonly string[];
  /** Accesses so far, counted only where the thread will be parked. */
  readonly accesses: number;
  /** Words that it alone has, changed since the setup, by their cells. */
  readonly own: ReadonlyMap<number, number>;
}

export interface Thread extends Draft {
  readonly id: number;
  readonly index: number;
  readonly access: ThreadAccess | undefined;
  /** Where a value that its access gave has led, and the steps that were over when that began. */
  readonly after: Map<Value | string, Thread>;
  /** This one after another thread's write, once asked for. */
  behind: Thread | undefined;
}

export interface ThreadsOptions {
  readonly module: DecodedModule;
  readonly programs: readonly Program[];
  readonly layout: Layout;
  readonly park: { readonly thread: number; readonly at: number } | undefined;
  /** Asked before each access to cells that are not shared, whether they are still one thread's own. */
  readonly isOwn: (thread: number, access: Access) => boolean;
  /** Told of cells that are not shared, and have to be: slept on, or the other half of 64 bits. */
  readonly onUnshared: (cell: number) => void;
}

export class Threads {
  readonly #options: ThreadsOptions;
  readonly #programs: readonly ((results: readonly Value[]) => Step | undefined)[];
  readonly #byKey = new Map<string, Thread>();
  readonly #accesses = new Map<string, ThreadAccess>();

  constructor(options: ThreadsOptions) {
    this.#options = options;
    this.#programs = options.programs.map((program) =>
      typeof program === "function" ? program : (results: readonly Value[]) => program[results.length],
    );
  }

  start(): readonly Thread[] {
    return this.#programs.map((_, index) =>
      this.#advance(index, {
        machine: new Machine(this.#options.module),
        results: [],
        step: undefined,
        own: new Map(),
        before: [],
        accesses: 0,
        hasBegun: false,
      }),
    );
  }

  /** After its access gave `value`. `over`: how many steps of each thread are, where calls are told apart. */
  resume(from: Thread, value: Value, over: string | undefined): Thread {
    const begins = over !== undefined && !from.hasBegun;
    const key = begins ? `${value} ${over}` : value;
    let next = from.after.get(key);
    if (next !== undefined) return next;
    const before = begins ? [...from.before, over] : from.before;
    const accesses = this.#counted(from);
    const machine = from.machine.clone();
    const isStepWait = from.step !== undefined && "wait" in from.step;
    if (!isStepWait) machine.resume(from.access as Access, value);
    next = this.#advance(from.index, {
      machine,
      results: isStepWait ? [...from.results, value] : from.results,
      step: isStepWait ? undefined : from.step,
      own: new Map(from.own),
      before,
      accesses,
      hasBegun: true,
    });
    if (from.access?.kind === "yield")
      next = this.#known(from.index, { ...next, hasYielded: !from.isBehind });
    from.after.set(key, next);
    return next;
  }

  /** Its access was a wait, and the word was the expected one. */
  sleep(from: Thread, over: string | undefined): Thread {
    const before = over !== undefined && !from.hasBegun ? [...from.before, over] : from.before;
    const sleepsOn = from.access?.address;
    return this.#known(from.index, {
      ...from,
      accesses: this.#counted(from),
      before,
      hasBegun: true,
      sleepsOn,
    });
  }

  /** A sleeper is back before its wait, which gives 0 and does not sleep again. */
  wake(from: Thread): Thread {
    const isStep = from.step !== undefined && "wait" in from.step;
    if (!isStep) throw new Error("a wait inside a function is not known here");
    const access = { ...(from.access as Access), expected: Number.NaN };
    return this.#known(from.index, { ...from, sleepsOn: undefined, access });
  }

  /** Another thread has written. */
  fallBehind(from: Thread): Thread {
    from.behind ??= this.#known(from.index, { ...from, hasYielded: false, isBehind: true });
    return from.behind;
  }

  #counted({ index, accesses }: Thread): number {
    return this.#options.park?.thread === index ? accesses + 1 : 0;
  }

  /** Runs what is the thread's own until it stands before an access that others may see. */
  #advance(
    index: number,
    from: Pick<Draft, "machine" | "results" | "step" | "before" | "accesses" | "hasBegun"> & {
      readonly own: Map<number, number>;
    },
  ): Thread {
    const { machine, own, accesses } = from;
    const { initial, shared } = this.#options.layout;
    const { park, isOwn, onUnshared } = this.#options;
    const cells = {
      get: (cell: number) => own.get(cell) ?? initial[cell] ?? 0,
      set: (cell: number, word: number) => void own.set(cell, word),
    };
    const results: Value[] = [...from.results];
    let { step, hasBegun } = from;
    const known = (access: Access | undefined): Thread => {
      const isParked = access !== undefined && park?.thread === index && park.at === accesses;
      const state = { sleepsOn: undefined, hasYielded: false, isBehind: false, isParked };
      return this.#known(index, { ...from, ...state, results, step, hasBegun, access });
    };
    while (true) {
      if (step === undefined) {
        step = this.#programs[index]?.(results);
        hasBegun = false;
        if (step === undefined) return known(undefined);
        if ("wait" in step) {
          if (!shared.has(step.wait >>> 2)) onUnshared(step.wait >>> 2);
          return known(waitOf(step.wait, step.expected));
        }
        machine.start(step.call, step.args);
      }
      const access = machine.next();
      if (access === undefined) {
        results.push(machine.result ?? 0);
        step = undefined;
        continue;
      }
      if (access.kind === "notify" || access.kind === "yield") return known(access);
      const unshared = cellsOf(access).filter((cell) => !shared.has(cell));
      if (access.kind === "wait" || unshared.length * 4 < access.size) {
        unshared.forEach(onUnshared);
        return known(access);
      }
      if (!isOwn(index, access)) return known(access);
      machine.resume(access, performAlone(cells, access));
    }
  }

  /** The one object for threads that look like this. */
  #known(index: number, draft: Draft): Thread {
    const { machine, results, accesses, sleepsOn, hasYielded, isBehind, before, isParked, hasBegun } = draft;
    const flags = [hasYielded, isBehind, isParked, hasBegun].map(Number).join("");
    const own = [...draft.own].sort(([a], [b]) => a - b).join(";");
    const key = `${index}!${machine.key()}!${results.join()}!${sleepsOn}!${flags}!${before.join(".")}!${accesses}!${own}`;
    const known = this.#byKey.get(key);
    if (known !== undefined) return known;
    const one: Thread = {
      ...draft,
      id: this.#byKey.size,
      index,
      access: draft.access && this.#access(index, draft.access),
      after: new Map(),
      behind: undefined,
    };
    this.#byKey.set(key, one);
    return one;
  }

  #access(thread: number, access: Access): ThreadAccess {
    const key = `${thread} ${Object.values(access).join()}`;
    const known = this.#accesses.get(key) ?? { ...access, thread };
    this.#accesses.set(key, known);
    return known;
  }
}

function waitOf(address: number, expected: number): Access {
  return {
    kind: "wait",
    address,
    size: 4,
    isAtomic: true,
    isWide: false,
    isSigned: false,
    value: 0,
    expected,
    change: 0,
  };
}
