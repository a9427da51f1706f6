/**
 * A worker of a pool. It runs one task at a time, but a task with unfinished forks does not count: meanwhile
 * the worker runs those or steals others, so a join never costs a thread.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { noContext, within } from "../../core/policy/context.ts";
import { checkOptions } from "../../core/policy/options.ts";
import type { Carrier } from "../../core/telemetry.ts";
import { continueTrace } from "../../core/trace-carrier.ts";
import { afterEvents, type ThreadPort } from "../../io/threads.ts";
import { packThrown, unpackThrown } from "../thrown.ts";
import { argument, isPromise } from "../waiting.ts";
import {
  type FromWorker,
  type Parcel,
  type Parcels,
  postParcel,
  type ToWorker,
  type WorkerData,
} from "./parcels.ts";
import { inputField, nameField, outputField, PARCEL, Slots } from "./slots.ts";
import { checkFork, FORK, Job, Submitter } from "./submitter.ts";
import type { ForkOptions, Task } from "./types.ts";

type Run = (input: unknown, task: Task) => unknown;

/** Tasks begun in a row before timers and I/O get a turn. */
const STREAK_MAX = 256;
const CANCELLED = new TardigradeError(
  "SHARED_CLOSED",
  "The fork was cancelled, or the task that forked it has ended.",
);
const ignore = (): void => undefined;

export class Runner implements Parcels {
  readonly slots: Slots;
  readonly shared: unknown;
  readonly #thread: number;
  readonly #port: ThreadPort;
  readonly #runs = new Map<string, Run>();
  readonly #names = new Map<unknown, string>();
  readonly #submitter: Submitter;
  readonly #asked = new Map<number, (parcel: Parcel) => void>();
  /** Tasks that have begun and wait for no fork. */
  #busyCount = 0;
  #onIdle: (() => void) | undefined;
  #hasForked = false;

  constructor({ handle, thread, shared }: WorkerData, port: ThreadPort, module: object) {
    this.slots = new Slots(handle);
    this.shared = shared;
    this.#thread = thread;
    this.#port = port;
    this.#submitter = new Submitter(this.slots, thread, this);
    for (const [name, run] of Object.entries(module)) {
      if (typeof run !== "function") continue;
      this.#runs.set(name, run);
      this.#names.set(run, name);
    }
  }

  async work(): Promise<never> {
    const { raw, at, workers } = this.slots;
    const isWanted = () => raw.schedulerHasWork(at) !== 0 || this.#submitter.hasNews;
    this.#post({ kind: "ready" });
    for (let streak = 1; ; streak += 1) {
      if (this.#asked.size > 0 || streak % STREAK_MAX === 0) await new Promise<void>(afterEvents);
      if (this.#submitter.hasNews) this.#submitter.collect();
      if (this.#busyCount > 0) {
        await new Promise<void>((resolve) => {
          this.#onIdle = resolve;
        });
        continue;
      }
      const slot = raw.taskTake(at, this.#thread);
      if (slot >= 0) this.#begin(new RunningTask(this, slot));
      else await workers.wait(isWanted);
    }
  }

  fork(parent: RunningTask, run: Run, input: unknown, options: ForkOptions): Promise<unknown> {
    const name = this.#names.get(run);
    if (name === undefined)
      throw argument("fork() takes a function that the pool's module exports; export it.");
    for (const name in options) if (!(name in FORK)) checkOptions("tasks", options, FORK);
    checkFork(options);
    if (parent.isCancelled) throw CANCELLED;
    if (!this.#hasForked) this.#post({ kind: "forked" });
    this.#hasForked = true;
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    // A fork may fail while its parent awaits another, which must not end the thread.
    promise.catch(ignore);
    if (!this.#submitter.hasRoom) {
      // Waiting for a slot could deadlock, and thieves have enough to take.
      Promise.resolve()
        .then(() => run(input, inlineTask(parent)))
        .then(resolve, reject);
      return promise;
    }
    const job = new Job(name, input, options);
    parent.forks ??= new Set();
    const { forks } = parent;
    const joined = (settle: (value: unknown) => void) => (value: unknown) => {
      if (forks.delete(job) && forks.size === 0) this.#busyCount += 1;
      settle(value);
    };
    job.reject = joined(reject);
    // A cancelled task may return anything, or never have begun.
    job.resolve = joined((output) => (parent.isCancelled ? reject(CANCELLED) : resolve(output)));
    job.parent = parent.slot;
    job.priority = this.slots.raw.taskPriority(this.slots.at, parent.slot);
    if (forks.add(job).size === 1) this.#rest();
    this.#submitter.submit(job);
    return promise;
  }

  put(field: number, parcel: Parcel): void {
    postParcel(parcel, (one) => this.#post({ kind: "put", field, parcel: one }, one.transfer));
  }

  take(field: number, use: (parcel: Parcel) => void): void {
    this.#asked.set(field, use);
    this.#post({ kind: "take", field });
  }

  drop(field: number): void {
    this.#post({ kind: "drop", field });
  }

  receive({ field, parcel }: ToWorker): void {
    const use = this.#asked.get(field);
    this.#asked.delete(field);
    use?.(parcel);
  }

  #begin(task: RunningTask): void {
    this.#busyCount += 1;
    if (task.isCancelled) return this.#succeed(task, undefined);
    const input = this.slots.read(inputField(task.slot));
    if (input !== PARCEL) return this.#call(task, input);
    this.take(inputField(task.slot), ({ value, thrown, trace }) =>
      thrown === undefined ? this.#call(task, value, trace) : this.#fail(task, unpackThrown(thrown)),
    );
  }

  #call(task: RunningTask, input: unknown, traceOfParcel?: Carrier): void {
    try {
      const head = this.slots.read(nameField(task.slot)) as string | readonly [string, Carrier];
      const name = typeof head === "string" ? head : head[0];
      const trace = typeof head === "string" ? traceOfParcel : head[1];
      const run = this.#runs.get(name);
      if (run === undefined)
        throw new TardigradeError(
          "NOT_FOUND",
          `The module exports no task "${name}"; it has: ${[...this.#runs.keys()].join(", ")}.`,
        );
      // What a task sets with enterWith() must not reach the next one.
      const output = within(noContext(), callTask, run, input, task, trace);
      if (!isPromise(output)) return this.#succeed(task, output);
      Promise.resolve(output)
        .then((value) => this.#succeed(task, value))
        .catch((error) => this.#fail(task, error));
    } catch (error) {
      this.#fail(task, error);
    }
  }

  #succeed(task: RunningTask, value: unknown): void {
    const field = outputField(task.slot);
    if (!this.slots.write(field, value)) this.put(field, { value, transfer: task.moved });
    this.#finish(task);
  }

  #fail(task: RunningTask, error: unknown): void {
    this.slots.write(outputField(task.slot), PARCEL);
    this.put(outputField(task.slot), { thrown: packThrown(error) });
    this.#finish(task);
  }

  #finish(task: RunningTask): void {
    task.isOver = true;
    if (task.forks !== undefined) for (const job of task.forks) this.#submitter.cancel(job, CANCELLED);
    this.slots.raw.taskFinish(this.slots.at, task.slot);
    this.#rest();
  }

  #rest(): void {
    this.#busyCount -= 1;
    this.#onIdle?.();
    this.#onIdle = undefined;
  }

  #post(message: FromWorker, transfer?: readonly ArrayBuffer[]): void {
    this.#port.post(message, transfer);
  }
}

function callTask(run: Run, input: unknown, task: Task, trace: Carrier | undefined): unknown {
  return trace === undefined ? run(input, task) : continueTrace(trace, () => run(input, task));
}

class RunningTask implements Task {
  readonly slot: number;
  readonly shared: unknown;
  forks: Set<Job> | undefined;
  moved: ArrayBuffer[] | undefined;
  /** From then on its slot may be another's. */
  isOver = false;
  readonly #runner: Runner;

  constructor(runner: Runner, slot: number) {
    this.#runner = runner;
    this.slot = slot;
    this.shared = runner.shared;
  }

  get isCancelled(): boolean {
    const { raw, at } = this.#runner.slots;
    return this.isOver || raw.taskIsCancelled(at, this.slot) !== 0;
  }

  fork<Input, Output>(run: (input: Input, task: Task) => Output, input: Input, options: ForkOptions = {}) {
    return this.#runner.fork(this, run as Run, input, options) as Promise<Awaited<Output>>;
  }

  progress(value: number): void {
    if (!Number.isFinite(value)) throw argument(`Progress must be a finite number, not ${String(value)}.`);
    const { raw, at } = this.#runner.slots;
    if (!this.isOver) raw.taskReport(at, this.slot, value);
  }

  transfer(buffer: ArrayBuffer): void {
    this.moved ??= [];
    this.moved.push(buffer);
  }
}

/**
 * A fork that runs as a call within its parent: its result goes nowhere, and its progress is not the
 * parent's.
 */
function inlineTask(parent: RunningTask): Task {
  return {
    shared: parent.shared,
    get isCancelled() {
      return parent.isCancelled;
    },
    fork: (run, input, options) => parent.fork(run, input, options),
    progress: ignore,
    transfer: ignore,
  };
}
