/**
 * One thread's half of transactional memory, over numbered cells; assembly/lockfree/stm.ts has the other.
 *
 * Writes wait in a set until the commit. Every read belongs to one snapshot; when something was committed
 * meanwhile, all earlier reads are compared by value and the snapshot moves on, or the body runs again. So
 * even a body that will not commit sees a state that has existed (opacity: Guerraoui and Kapałka, 2008).
 *
 * A transaction that is set back again and again draws a ticket. Tickets are served in order, and while one
 * is, the others hold back their commits.
 */
import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { ModelsExports } from "../../concurrency/models-space.ts";
import { argument, isPromise } from "../../concurrency/waiting.ts";

export interface Cells {
  read(cell: number): number;
  write(cell: number, value: number): void;
}

export interface EngineOptions {
  readonly raw: ModelsExports;
  readonly at: number;
  /** From 1. */
  readonly thread: number;
  readonly cells: number;
  readonly writesMax: number;
  /** Setbacks until a transaction draws a ticket. */
  readonly setbacksMax: number;
  /** Blocks until another's turn is over; false when it has lasted too long. */
  awaitTurn(isOver: () => boolean): boolean;
}

/** What run() gives when the body called retry(). */
export const RETRY = Symbol("This exception makes the transaction wait; do not catch it.");
const CONFLICT = Symbol("This exception restarts the transaction; do not catch it.");

export class Engine implements Cells {
  readonly #options: EngineOptions;
  readonly #raw: ModelsExports;
  readonly #at: number;
  readonly #reads: CellSet;
  readonly #writes: CellSet;
  #isOpen = false;
  #snapshot = 0;
  /** Kept beside the throw, which a body may catch. */
  #unwinding: typeof RETRY | typeof CONFLICT | undefined;
  #setbacks = 0;
  #ticket: number | undefined;

  constructor(options: EngineOptions) {
    this.#options = options;
    this.#raw = options.raw;
    this.#at = options.at;
    this.#reads = new CellSet(options.cells);
    this.#writes = new CellSet(options.cells);
  }

  /** Runs the body until it commits, retries or throws. */
  run<Given, Result>(body: (given: Given) => Result, given: Given): Result | typeof RETRY {
    if (this.#isOpen)
      throw argument(
        "atomically() was called inside another transaction. Pass the running transaction to your function instead.",
      );
    this.#isOpen = true;
    this.#setbacks = 0;
    try {
      while (true) {
        this.#reads.count = 0;
        this.#writes.count = 0;
        this.#unwinding = undefined;
        this.#snapshot = this.#raw.stmSnapshot(this.#at);
        const result = this.#attempt(body, given);
        if (this.#unwinding === RETRY) return RETRY;
        if (this.#unwinding === undefined && this.#commit()) return result as Result;
      }
    } finally {
      this.#isOpen = false;
      this.#endTurn();
    }
  }

  read(cell: number): number {
    this.#mustGoOn();
    const written = this.#writes.indexOf(cell);
    if (written >= 0) return this.#writes.values[written] as number;
    while (true) {
      const value = this.#raw.stmRead(this.#at, cell, this.#snapshot);
      if (!Number.isNaN(value) || this.#raw.stmSnapshot(this.#at) === this.#snapshot) {
        this.#reads.set(cell, value);
        return value;
      }
      if (!this.#validate()) this.#unwind(CONFLICT);
    }
  }

  write(cell: number, value: number): void {
    this.#mustGoOn();
    this.#writes.set(cell, value);
  }

  retry(): never {
    this.#mustGoOn();
    return this.#unwind(RETRY);
  }

  /** What `first` read stays in the set: the choice depends on it, and a change of it ends a wait. */
  orElse<Result>(first: () => Result, second: () => Result): Result {
    this.#mustGoOn();
    const before = this.#writes.values.slice(0, this.#writes.count);
    const result = this.#attempt(first, undefined);
    if (this.#unwinding === undefined) return result as Result;
    if (this.#unwinding === CONFLICT) throw CONFLICT;
    this.#unwinding = undefined;
    this.#writes.values.set(before);
    this.#writes.count = before.length;
    return second();
  }

  /** Right after a run: a test of whether what it read may have changed. */
  watch(): () => boolean {
    const { count } = this.#reads;
    if (count === 0)
      throw argument(
        "retry() before any get() would wait for ever. First read the variables that the transaction waits for.",
      );
    const reads = {
      count,
      cells: this.#reads.cells.slice(0, count),
      values: this.#reads.values.slice(0, count),
    };
    let seen = this.#snapshot;
    return () => {
      const snapshot = this.#raw.stmSnapshot(this.#at);
      if (snapshot !== seen && !this.#holds(reads, snapshot)) return true;
      seen = snapshot;
      return false;
    };
  }

  #attempt<Given, Result>(body: (given: Given) => Result, given: Given): Result | undefined {
    try {
      const result = body(given);
      if (!isPromise(result)) return result;
      result.then(undefined, handledElsewhere);
    } catch (error) {
      if (this.#unwinding === undefined) throw error;
      return undefined;
    }
    throw argument("A transaction cannot be async, since it may run again. Await before or after it.");
  }

  #commit(): boolean {
    const { count, cells, values } = this.#writes;
    if (count === 0) return true;
    const raw = this.#raw;
    const at = this.#at;
    const { writesMax, thread } = this.#options;
    if (count > writesMax)
      throw argument(`A transaction can write at most ${writesMax} cells, not ${count}; split it.`);
    do {
      while (this.#ticket === undefined && raw.stmIsReserved(at)) this.#holdBack();
      const log = raw.stmTakeLog(at, thread, count);
      if (log === 0)
        throw new TardigradeError(
          "SHARED_FULL",
          "No more transactions can commit, because 255 threads were killed during a commit and never cleaned up. Call abandonOnExit() for each worker.",
        );
      for (let index = 0; index < count; index += 1)
        raw.stmLog(at, log, index, cells[index] as number, values[index] as number);
      if (raw.stmCommit(at, log, this.#snapshot)) return true;
    } while (this.#validate());
    return false;
  }

  /** Moves the snapshot on. False when something that was read has changed. */
  #validate(): boolean {
    while (true) {
      this.#setBack();
      this.#snapshot = this.#raw.stmSnapshot(this.#at);
      const isSame = this.#holds(this.#reads, this.#snapshot);
      if (this.#raw.stmSnapshot(this.#at) === this.#snapshot) return isSame;
    }
  }

  #holds({ count, cells, values }: Pick<CellSet, "count" | "cells" | "values">, snapshot: number): boolean {
    for (let index = 0; index < count; index += 1)
      if (!Object.is(this.#raw.stmRead(this.#at, cells[index] as number, snapshot), values[index]))
        return false;
    return true;
  }

  #holdBack(): void {
    const serving = this.#raw.stmServing(this.#at);
    // Asked again, since only a ticket that was drawn may be waited for.
    if (this.#raw.stmIsReserved(this.#at)) this.#outwait(serving);
    this.#setBack();
  }

  #setBack(): void {
    this.#setbacks += 1;
    if (this.#setbacks < this.#options.setbacksMax) return;
    if (this.#ticket !== undefined && this.#ticket === this.#raw.stmServing(this.#at)) return;
    const ticket = this.#raw.stmTicket(this.#at);
    this.#ticket = ticket;
    while (true) {
      const serving = this.#raw.stmServing(this.#at);
      if (((ticket - serving) | 0) <= 0) return;
      this.#outwait(serving);
    }
  }

  #outwait(serving: number): void {
    const isOver = this.#options.awaitTurn(() => this.#raw.stmServing(this.#at) !== serving);
    if (!isOver) this.#raw.stmEndTurn(this.#at, serving);
  }

  #endTurn(): void {
    if (this.#ticket !== undefined) this.#raw.stmEndTurn(this.#at, this.#ticket);
    this.#ticket = undefined;
  }

  #mustGoOn(): void {
    if (!this.#isOpen) throw argument("This transaction is over; use it within atomically() only.");
    if (this.#unwinding !== undefined) throw this.#unwinding;
  }

  #unwind(why: typeof RETRY | typeof CONFLICT): never {
    this.#unwinding = why;
    throw why;
  }
}

/** Values by cell, emptied by setting `count` (the sparse set of Briggs and Torczon, 1993). */
class CellSet {
  count = 0;
  readonly cells: Int32Array;
  readonly values: Float64Array;
  readonly #indexes: Int32Array;

  constructor(size: number) {
    this.cells = new Int32Array(size);
    this.values = new Float64Array(size);
    this.#indexes = new Int32Array(size);
  }

  indexOf(cell: number): number {
    const index = this.#indexes[cell] as number;
    return index < this.count && this.cells[index] === cell ? index : -1;
  }

  set(cell: number, value: number): void {
    let index = this.indexOf(cell);
    if (index < 0) {
      index = this.count;
      this.count += 1;
      this.#indexes[cell] = index;
      this.cells[index] = cell;
    }
    this.values[index] = value;
  }
}
