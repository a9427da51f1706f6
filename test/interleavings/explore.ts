/**
 * Every interleaving of a few threads that call a module's functions, by depth first over the choices: which
 * thread makes its next access to shared memory, and which of the values that weak memory allows a load
 * reads. States that were met before are not searched again. What a thread does between such accesses is its
 * own and never divided.
 *
 * A cell is shared when two threads touch it and one of them writes. The search begins with none, and begins
 * anew when it meets one that it had not taken for shared; likewise with plain loads that race.
 */
import type { Value } from "./arithmetic.ts";
import { performAlone } from "./cells.ts";
import { type DecodedModule, decode } from "./decode.ts";
import { type Access, Machine } from "./machine.ts";
import { type Layout, Memories, Memory, type Way } from "./memory.ts";
import { type Program, type Step, type Thread, Threads } from "./thread.ts";

/** A call that was made; times count accesses, so they have gaps and no ties. */
export interface Call {
  readonly thread: number;
  readonly step: Step;
  readonly result: Value | undefined;
  readonly calledAt: number;
  /** Infinity when it never returned: the thread was parked. */
  readonly returnedAt: number;
}

export interface Outcome {
  /** What the steps of each thread returned. */
  readonly results: readonly (readonly Value[])[];
  /** In the order in which they began; only with `history`. */
  readonly calls: readonly Call[];
  /** A word, when all is over. */
  word(address: number): number;
  /** A call afterwards, by one thread alone. */
  call(name: string, ...args: Value[]): Value | undefined;
}

export interface Search {
  readonly wasm: Uint8Array;
  /** Calls before the threads begin, on memory that is zero. */
  readonly setup?: (
    call: (name: string, ...args: Value[]) => Value | undefined,
    write: (address: number, word: number) => void,
  ) => void;
  readonly threads: readonly Program[];
  /** Text of what is wrong at the end of an execution. */
  readonly check: (outcome: Outcome) => string | undefined;
  /** Tells calls apart by what was over before each began, so that `check` can judge their order. */
  readonly history?: boolean;
  /** A thread that stops for ever before its access number `at` (from 0). */
  readonly park?: { readonly thread: number; readonly at: number };
  /** What a search of the same threads found, so that accesses are counted alike. Default: found out. */
  readonly sharing?: Sharing;
  readonly isSequential?: boolean;
  readonly memoryBytes?: number;
  /** More is an error. Default 2,000,000. */
  readonly statesMax?: number;
}

export interface Sharing {
  /** Cells (address / 4) that two threads touch and one of them writes. */
  readonly cells: readonly number[];
  /** Whether plain loads race with stores. */
  readonly hasRaces: boolean;
}

export interface Found {
  readonly states: number;
  /** Different ends of executions. */
  readonly ends: number;
  /** The first that was found, with its accesses one a line. */
  readonly violation: { readonly message: string; readonly trace: readonly string[] } | undefined;
  /** Most accesses to shared memory that a thread made, for each. */
  readonly accesses: readonly number[];
  readonly sharing: Sharing;
}

const STATES_MAX = 2_000_000;
const MEMORY_BYTES = 8192;

/** Searches of one module follow each other. */
const modules = new WeakMap<Uint8Array, DecodedModule>();

export function explore(search: Search): Found {
  const module = modules.get(search.wasm) ?? decode(search.wasm);
  modules.set(search.wasm, module);
  const initial = setUp(module, search);
  let sharing = search.sharing ?? { cells: [], hasRaces: false };
  while (true) {
    const explorer: Explorer = new Explorer(module, search, initial, sharing);
    const found = explorer.run();
    if (!explorer.isVain) return found;
    sharing = {
      cells: [...sharing.cells, ...explorer.discovered],
      hasRaces: sharing.hasRaces || explorer.hasRaced,
    };
  }
}

function setUp(module: DecodedModule, { setup, memoryBytes = MEMORY_BYTES }: Search): Int32Array {
  const words = new Int32Array(memoryBytes >>> 2);
  setup?.(
    (name, ...args) => callAlone(module, words, name, args),
    (address, word) => {
      words[address >>> 2] = word;
    },
  );
  return words;
}

/** A call by one thread on memory of its own. */
function callAlone(
  module: DecodedModule,
  words: Int32Array,
  name: string,
  args: readonly Value[],
): Value | undefined {
  const cells = {
    get: (cell: number) => words[cell] ?? 0,
    set: (cell: number, word: number) => {
      words[cell] = word;
    },
  };
  const machine = new Machine(module);
  machine.start(name, args);
  for (let access = machine.next(); access !== undefined; access = machine.next()) {
    const isMemory = access.kind !== "notify" && access.kind !== "wait" && access.kind !== "yield";
    machine.resume(access, isMemory ? performAlone(cells, access) : 0);
  }
  return machine.result;
}

interface State {
  readonly threads: readonly Thread[];
  readonly memory: Memory;
  /** Equal for states that look the same. */
  readonly key: string;
  /** How many each thread has made on the way here. */
  readonly accesses: readonly number[];
  readonly from: State | undefined;
  /** What led here. */
  readonly did: { readonly thread: number; readonly value: Value } | undefined;
}

class Explorer {
  readonly discovered = new Set<number>();
  /** Whether a plain load read what its thread had not been told of. */
  hasRaced = false;
  readonly #module: DecodedModule;
  readonly #search: Search;
  readonly #sharing: Sharing;
  readonly #layout: Layout;
  readonly #threads: Threads;
  readonly #memories = new Memories();
  readonly #seen = new Set<string>();
  readonly #accesses: number[];
  readonly #hasYields: boolean;
  /** Threads that touched and wrote cells not declared shared, a bit each. */
  readonly #touched = new Map<number, number>();
  readonly #writers = new Map<number, number>();
  #ends = 0;
  #violation: Found["violation"];

  constructor(module: DecodedModule, search: Search, initial: Int32Array, sharing: Sharing) {
    this.#module = module;
    this.#search = search;
    this.#sharing = sharing;
    this.#layout = {
      initial,
      shared: new Map(sharing.cells.map((cell, index) => [cell, index])),
      hasRaces: sharing.hasRaces,
      isSequential: search.isSequential ?? false,
    };
    this.#threads = new Threads({
      module,
      programs: search.threads,
      layout: this.#layout,
      park: search.park,
      isOwn: (thread, access) => this.#isOwn(thread, access),
      onUnshared: (cell) => this.discovered.add(cell),
    });
    this.#hasYields = module.imports.some(({ name }) => name.endsWith(".yield"));
    this.#accesses = search.threads.map(() => 0);
  }

  /** More is shared than was known: what is found so is wrong. */
  get isVain(): boolean {
    return this.discovered.size > 0 || (this.hasRaced && !this.#sharing.hasRaces);
  }

  run(): Found {
    const threads = this.#threads.start();
    const memory = new Memory(this.#layout, threads.length);
    const accesses = threads.map(() => 0);
    const stack = [this.#state(threads, memory, { accesses, from: undefined, did: undefined })];
    const max = this.#search.statesMax ?? STATES_MAX;
    for (let state = stack.pop(); state !== undefined && this.#violation === undefined; state = stack.pop()) {
      if (this.isVain) break;
      if (this.#seen.has(state.key)) continue;
      this.#seen.add(state.key);
      if (this.#seen.size > max)
        throw new Error(`more than ${max} states; make the case smaller, or statesMax larger`);
      let isOver = true;
      for (const thread of state.threads) {
        if (!isAble(thread)) continue;
        isOver = false;
        for (const way of state.memory.ways(thread.access)) {
          const next = this.#take(state, thread, way);
          if (!this.#seen.has(next.key)) stack.push(next);
        }
      }
      if (isOver) this.#end(state);
    }
    return {
      states: this.#seen.size,
      ends: this.#ends,
      violation: this.#violation,
      accesses: this.#accesses,
      sharing: this.#sharing,
    };
  }

  #state(threads: readonly Thread[], memory: Memory, way: Pick<State, "accesses" | "from" | "did">): State {
    const running = threads.flatMap(({ access, isParked, index }) =>
      access === undefined || isParked ? [] : [index],
    );
    const { memory: same, id } = this.#memories.of(memory, running);
    let key = `${id}`;
    for (const thread of threads) key += `,${thread.id}`;
    return { threads, memory: same, key, ...way };
  }

  #isOwn(thread: number, { address, size, kind }: Access): boolean {
    for (let cell = address >>> 2; cell <= (address + size - 1) >>> 2; cell += 1) {
      const touched = (this.#touched.get(cell) ?? 0) | (1 << thread);
      this.#touched.set(cell, touched);
      if (kind !== "load") this.#writers.set(cell, (this.#writers.get(cell) ?? 0) | (1 << thread));
      if ((touched & (touched - 1)) !== 0 && this.#writers.get(cell) !== undefined) this.discovered.add(cell);
    }
    return this.discovered.size === 0;
  }

  /** The state after a thread's access. */
  #take(state: State, thread: Able, { value: loaded, memory }: Way): State {
    const { access, index } = thread;
    const threads = state.threads.slice();
    const accesses = state.accesses.slice();
    accesses[index] = (accesses[index] ?? 0) + 1;
    this.#accesses[index] = Math.max(this.#accesses[index] ?? 0, accesses[index]);
    this.hasRaced ||= memory.hasRaced;
    const over =
      this.#search.history === true ? threads.map(({ results }) => results.length).join("-") : undefined;
    const isAsleep = access.kind === "wait" && loaded === access.expected;
    const value =
      access.kind === "notify" ? this.#wake(threads, access) : access.kind === "wait" ? 1 : loaded;
    if (this.#hasYields && isWrite(access, value)) {
      for (const other of state.threads)
        if (other !== thread) threads[other.index] = this.#threads.fallBehind(other);
    }
    threads[index] = isAsleep ? this.#threads.sleep(thread, over) : this.#threads.resume(thread, value, over);
    return this.#state(threads, memory, { accesses, from: state, did: { thread: index, value } });
  }

  /** Wakes sleepers in the order of their numbers. How many. */
  #wake(threads: Thread[], { address, value }: Access): number {
    const most = (value as number) >>> 0;
    let count = 0;
    threads.forEach((thread, index) => {
      if (thread.sleepsOn !== address || count >= most) return;
      count += 1;
      threads[index] = this.#threads.wake(thread);
    });
    return count;
  }

  #end(state: State): void {
    this.#ends += 1;
    const stuck = state.threads.flatMap((thread, index) => {
      if (thread.isParked || thread.access === undefined) return [];
      return [`thread ${index} ${thread.sleepsOn === undefined ? "spins" : `sleeps on ${thread.sleepsOn}`}`];
    });
    if (stuck.length > 0) {
      const kind = stuck.some((text) => text.includes("sleeps")) ? "nobody wakes" : "nobody goes on";
      this.#violate(`${kind}: ${stuck.join(", ")}`, state);
      return;
    }
    let words: Int32Array | undefined;
    const after = (): Int32Array => {
      words ??= this.#words(state);
      return words;
    };
    const message = this.#search.check({
      results: state.threads.map(({ results }) => results),
      calls: this.#search.history === true ? callsOf(state) : [],
      word: (address) => after()[address >>> 2] ?? 0,
      call: (name, ...args) => callAlone(this.#module, after(), name, args),
    });
    if (message !== undefined) this.#violate(message, state);
  }

  /** All words, as one thread would see them afterwards. */
  #words({ threads, memory }: State): Int32Array {
    const words = this.#layout.initial.slice();
    for (const { own } of threads) for (const [cell, word] of own) words[cell] = word;
    memory.write(words);
    return words;
  }

  #violate(message: string, state: State): void {
    const trace: string[] = [];
    for (let one: State | undefined = state; one?.did !== undefined; one = one.from) {
      const { thread, value } = one.did;
      const { machine, access, step } = (one.from as State).threads[thread] as Able;
      const name = machine.where === "" ? "wait" : machine.where;
      const args = step !== undefined && "call" in step ? `(${step.args.join(", ")})` : "";
      trace.unshift(`thread ${thread} ${name}${args}: ${shown(access, value)}`);
    }
    this.#violation = { message, trace };
  }
}

function isWrite({ kind, expected }: Access, old: Value): boolean {
  return kind === "store" || kind === "rmw" || (kind === "compare-exchange" && old === expected);
}

type Able = Thread & { readonly access: NonNullable<Thread["access"]> };

function isAble(thread: Thread): thread is Able {
  const { access, sleepsOn, hasYielded, isParked } = thread;
  return access !== undefined && sleepsOn === undefined && !hasYielded && !isParked;
}

function shown({ kind, address, size, isAtomic, value: stored, expected }: Access, value: Value): string {
  const name = `${isAtomic ? "atomic " : ""}${kind} ${size * 8} bits at ${address}`;
  if (kind === "load") return `${name} -> ${value}`;
  if (kind === "store") return `${name} <- ${stored}`;
  if (kind === "compare-exchange") return `${name} ${expected} to ${stored}: was ${value}`;
  return `${name} ${stored} -> ${value}`;
}

/** What was called in the execution that led to the state. */
function callsOf(state: State): readonly Call[] {
  const path: State[] = [];
  for (let one: State | undefined = state; one !== undefined; one = one.from) path.unshift(one);
  const calls: { thread: number; step: Step; index: number; calledAt: number; returnedAt: number }[] = [];
  const open = new Map<number, (typeof calls)[number]>();
  path.forEach((one, at) => {
    if (one.did === undefined) return;
    const { thread } = one.did;
    const { results, step } = (path[at - 1] as State).threads[thread] as Thread;
    const index = results.length;
    let call = open.get(thread);
    if (call === undefined || call.index !== index) {
      call = { thread, step: step as Step, index, calledAt: 2 * at, returnedAt: Number.POSITIVE_INFINITY };
      calls.push(call);
      open.set(thread, call);
    }
    if ((one.threads[thread] as Thread).results.length > index) call.returnedAt = 2 * at + 1;
  });
  return calls.map(({ thread, step, index, calledAt, returnedAt }) => ({
    thread,
    step,
    result: state.threads[thread]?.results[index],
    calledAt,
    returnedAt,
  }));
}
