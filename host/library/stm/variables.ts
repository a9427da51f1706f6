/** Named, typed variables over a region's cells, and transactions on them. */

import { type Handle, whole } from "../../concurrency/space.ts";
import {
  argument,
  checkWait,
  type ExitingThread,
  gaveUp,
  onGiveUp,
  type WaitOptions,
} from "../../concurrency/waiting.ts";
import { checkOptions } from "../../core/policy/options.ts";
import { sleepClockMs } from "../../io/thread-sleep.ts";
import { afterEvents } from "../../io/threads.ts";
import { type Engine, RETRY } from "./engine.ts";
import { pack, readPacked, roomFor, unpack, writePacked } from "./packed.ts";
import { createRegion, Region, TURN_MS } from "./region.ts";

declare const VALUE: unique symbol;
/** A shared variable, which you read and write through a transaction. */
export type Variable<Value> = { readonly [VALUE]: (value: Value) => Value };

export interface Transaction {
  get<Value>(variable: Variable<Value>): Value;
  set<Value>(variable: Variable<Value>, value: NoInfer<Value>): void;
  /** Discards the transaction's writes, and runs it again when a value that it has read changes. */
  retry(): never;
  /** Runs `first`. If that calls retry(), it discards the writes of `first` and runs `second`. */
  orElse<First, Second>(first: () => First, second: () => Second): First | Second;
}

export interface SharedVariables<Shape> {
  readonly variables: Variables<Shape>;
  /** Pass this to another thread, which opens the variables with `attach`. */
  readonly handle: Handle<SharedVariables<Shape>>;
  /** Runs `body` as a transaction. If it rejects, with the body's error or TIMED_OUT, nothing is written. */
  atomically<Result>(body: (tx: Transaction) => Result, options?: WaitOptions): Promise<Result>;
  /** Works like `atomically`, but `retry` blocks the thread. */
  atomicallySync<Result>(
    body: (tx: Transaction) => Result,
    options?: { readonly timeoutMs?: number },
  ): Result;
  /** Cleans up after the worker when it ends. */
  abandonOnExit(worker: ExitingThread): void;
}

export interface Cloned<Value> {
  readonly initial: Value;
  readonly bytesMax: number;
}
type Initial = number | boolean | Cloned<unknown>;
type VariableOf<One> = Variable<
  One extends Cloned<infer Value> ? Value : One extends number ? number : boolean
>;
type Variables<Shape> = {
  readonly [Name in keyof Shape]: Shape[Name] extends readonly (infer One)[]
    ? readonly VariableOf<One>[]
    : VariableOf<Shape[Name]>;
};

interface Place {
  readonly name: string;
  readonly cell: number;
  readonly kind: "number" | "boolean" | "cloned";
  readonly bytesMax: number;
}
type Layout = Readonly<Record<string, Place | Place[]>>;
type Bound = Place & { readonly engine: Engine };

const KIND = "variables";
const WRITES_MAX = 8192;
const UNCHANGED = "What the transaction waits for did not happen";

/**
 * Creates a shared variable for each number, boolean or `cloned` value, also inside arrays. `turnMs` can be
 * from 1 to 60,000 (default 100).
 */
export function sharedVariables<Shape extends Record<string, Initial | readonly Initial[]>>(
  initial: Shape,
  options: { readonly turnMs?: number } = {},
): SharedVariables<Shape> {
  checkOptions("stm", options, { turnMs: "number" });
  const turnMs = whole("turnMs", options.turnMs ?? TURN_MS, { min: 1, max: 60_000 });
  if (typeof initial !== "object" || initial === null)
    throw argument(
      "Pass an object with the variables and their initial values, such as sharedVariables({ count: 0 }).",
    );
  const values: unknown[] = [];
  let cells = 0;
  const layout = mapShape(initial, (one: Initial, name): Place => {
    const place = placeOf(one, name, cells);
    cells += place.kind === "cloned" ? roomFor(place.bytesMax) : 1;
    values.push(typeof one === "object" ? one.initial : one);
    return place;
  });
  const shared = attach<Shape>(
    createRegion(KIND, { cells, writesMax: Math.min(cells, WRITES_MAX), turnMs, layout }),
  );
  for (const [index, variable] of Object.values(shared.variables).flat().entries())
    shared.atomicallySync((tx) => tx.set(variable as Variable<unknown>, values[index]));
  return shared;
}

/**
 * Declares a variable for a string, an object or other plain data, which is copied at each `get` and `set`.
 * `bytesMax` can be up to 16,384.
 */
export function cloned<Value>(initial: Value, bytesMax: number = 256): Cloned<Value> {
  return { initial, bytesMax };
}

/** Opens the variables that another thread created. */
export function attach<Shape>(handle: Handle<SharedVariables<Shape>>): SharedVariables<Shape> {
  const region = new Region<Layout>(KIND, handle);
  const { engine } = region;
  const tx = new TypedTransaction(engine);
  const bound = ({ name, cell, kind, bytesMax }: Place): Bound => ({ name, cell, kind, bytesMax, engine });
  return {
    handle,
    variables: mapShape(region.layout, bound) as unknown as Variables<Shape>,
    async atomically(body, options) {
      checkWait(options);
      const result = engine.run(body, tx);
      return result === RETRY ? runOnChanges(region, () => body(tx), options ?? {}) : result;
    },
    atomicallySync(body, options) {
      checkWait(options);
      let deadlineMs: number | undefined;
      while (true) {
        const result = engine.run(body, tx);
        if (result !== RETRY) return result;
        deadlineMs ??= sleepClockMs() + (options?.timeoutMs ?? Number.POSITIVE_INFINITY);
        if (!region.untilSync(engine.watch(), deadlineMs)) throw gaveUp(UNCHANGED, options ?? {});
      }
    },
    abandonOnExit(worker) {
      const { threadId } = worker;
      worker.once("exit", () => region.abandon(threadId));
    },
  };
}

async function runOnChanges<Result>(
  region: Region<Layout>,
  body: () => Result,
  options: WaitOptions,
): Promise<Result> {
  let hasChanged = region.engine.watch();
  let isGivenUp = false;
  const disarm = onGiveUp(options, () => {
    isGivenUp = true;
    region.wake();
  });
  try {
    while (true) {
      await region.until(() => isGivenUp || hasChanged());
      if (isGivenUp) throw gaveUp(UNCHANGED, options);
      const result = region.engine.run(body, undefined);
      if (result !== RETRY) return result;
      hasChanged = region.engine.watch();
      // Beside a busy writer it would never sleep, and no timer of this thread would fire.
      await new Promise<void>(afterEvents);
    }
  } finally {
    disarm();
  }
}

class TypedTransaction implements Transaction {
  readonly #engine: Engine;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  get<Value>(variable: Variable<Value>): Value {
    const { cell, kind } = this.#own(variable);
    if (kind === "cloned") return unpack(readPacked(this.#engine, cell)) as Value;
    const value = this.#engine.read(cell);
    return (kind === "number" ? value : value !== 0) as Value;
  }

  set<Value>(variable: Variable<Value>, value: Value): void {
    const { name, cell, kind, bytesMax } = this.#own(variable);
    if (kind === "number" && typeof value === "number") this.#engine.write(cell, value);
    else if (kind === "boolean" && typeof value === "boolean") this.#engine.write(cell, value ? 1 : 0);
    else if (kind === "cloned") writePacked(this.#engine, cell, pack(value, bytesMax));
    else throw argument(`The variable "${name}" holds a ${kind}, not a value of type ${typeof value}.`);
  }

  retry(): never {
    return this.#engine.retry();
  }

  orElse<First, Second>(first: () => First, second: () => Second): First | Second {
    return this.#engine.orElse<First | Second>(first, second);
  }

  #own(variable: unknown): Bound {
    if ((variable as Bound | undefined)?.engine === this.#engine) return variable as Bound;
    throw argument(
      "This variable does not belong to this atomically(). Declare variables that change together in the same call.",
    );
  }
}

function placeOf(initial: Initial, name: string, cell: number): Place {
  const kind = typeof initial;
  if (kind === "number" || kind === "boolean") return { name, cell, kind, bytesMax: 0 };
  if (typeof initial === "object" && initial !== null && "bytesMax" in initial)
    return { name, cell, kind: "cloned", bytesMax: initial.bytesMax };
  throw argument(`The variable "${name}" is neither number nor boolean; wrap its value in cloned().`);
}

function mapShape<From, To>(
  shape: Readonly<Record<string, From | readonly From[]>>,
  map: (one: From, name: string) => To,
): Record<string, To | To[]> {
  return Object.fromEntries(
    Object.entries(shape).map(([name, part]) => [
      name,
      Array.isArray(part) ? Array.from(part, (one) => map(one, name)) : map(part as From, name),
    ]),
  );
}
