/** A pool as its user has it: runs that wait for a slot, deadlines, and threads only while there is work. */

import { TardigradeError } from "../../../protocols/error.ts";
import { contextOfNow } from "../../core/policy/context.ts";
import { checkOptions, type Kinds } from "../../core/policy/options.ts";
import { hook, observed, type Watched } from "../../core/telemetry.ts";
import { startAlarm } from "../../io/portable.ts";
import { afterEvents, coreCount, moduleUrl } from "../../io/threads.ts";
import { Fifo } from "../fifo.ts";
import { whole } from "../space.ts";
import { argument, checkWait, duration, gaveUp, oneOf, onGiveUp, WAIT } from "../waiting.ts";
import { CHARS_MAX } from "./slots.ts";
import { checkFork, FORK, Job } from "./submitter.ts";
import type { PoolOptions, RunOptions, TaskPool } from "./types.ts";
import { Workers, type WorkersOptions } from "./workers.ts";

const PRIORITIES = ["high", "normal", "low"] as const;
const THREADS_MAX = 64;
/** Rounds of results in a row before timers and I/O get a turn. */
const STREAK_MAX = 64;
const POOL: Kinds<PoolOptions> = {
  threads: "number",
  shared: "any",
  pendingMax: "number",
  idleMs: "number",
  graceMs: "number",
};
const RUN: Kinds<RunOptions> = { ...WAIT, ...FORK, priority: PRIORITIES, onProgress: "function" };
const NO_OPTIONS: RunOptions = {};

/** Creates a pool of threads that run the functions which `module`, a URL or a path, exports. */
export function taskPool<Module = Record<string, (input: unknown) => unknown>>(
  module: URL | string,
  options: PoolOptions = {},
): TaskPool<Module> {
  if (typeof module !== "string" && !(module instanceof URL))
    throw argument(
      'A pool takes the module with its tasks: taskPool(new URL("./tasks.js", import.meta.url)).',
    );
  checkOptions("tasks", options, POOL);
  return new Pool(moduleUrl(module), options) as TaskPool<Module>;
}

class Pool implements Watched {
  readonly kind = "task";
  readonly #options: WorkersOptions;
  readonly #pendingMax: number;
  readonly #idleMs: number;
  readonly #backlogs = PRIORITIES.map(() => new Fifo<Job>());
  #backlogCount = 0;
  #workers: Workers | undefined;
  #collecting: Workers | undefined;
  #streak = 0;
  #disarmIdle: (() => void) | undefined;
  #ended: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(module: string, options: PoolOptions) {
    const {
      threads = Math.min(coreCount(), THREADS_MAX),
      pendingMax = 100_000,
      idleMs = 1000,
      graceMs = 5000,
    } = options;
    this.#pendingMax = whole("pendingMax", pendingMax, { min: 1, max: 2 ** 24 });
    this.#idleMs = duration("idleMs", idleMs);
    this.#options = {
      module,
      shared: options.shared,
      threads: whole("threads", threads, { min: 1, max: THREADS_MAX }),
      graceMs: duration("graceMs", graceMs),
      onBroken: (error) => this.#end(error),
    };
  }

  get threadCount(): number {
    return this.#workers?.count ?? 0;
  }

  /** The file name of the module, which tells pools apart in metrics. A data URL has none. */
  get name(): string {
    return /^file:.*\/([^/?#]+)/.exec(this.#options.module)?.[1] ?? "pool";
  }

  get state(): { readonly queued: number } {
    return { queued: this.#backlogCount + (this.#workers?.submitter.queuedCount ?? 0) };
  }

  run(name: string, input: unknown, options = NO_OPTIONS): Promise<unknown> {
    return hook.telemetry === undefined
      ? this.#run(name, input, options)
      : this.#runObserved(name, input, options);
  }

  #runObserved(name: string, input: unknown, options: RunOptions): Promise<unknown> {
    hook.telemetry?.watch(this);
    return observed({ part: "task", operation: String(name) }, () => this.#run(name, input, options));
  }

  #run(name: string, input: unknown, options: RunOptions): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#admit(name);
      const job = new Job(name, input, options);
      job.resolve = resolve;
      job.reject = reject;
      if (options !== NO_OPTIONS) this.#applyOptions(job);
      this.#workers ??= new Workers(this.#options);
      const workers = this.#workers;
      if (this.#backlogCount === 0 && workers.submitter.hasRoom) workers.submitter.submit(job);
      else {
        this.#backlogs[job.priority]?.push(job);
        this.#backlogCount += 1;
      }
      workers.grow();
      if (this.#collecting !== workers) void this.#collect(workers);
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#end(closed());
    await this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #admit(name: string): void {
    if (this.#isClosed) throw closed();
    if (typeof name !== "string" || name.length > CHARS_MAX)
      throw argument(
        `run() takes the name under which the task is exported, of up to ${CHARS_MAX} characters.`,
      );
    if (this.#backlogCount + (this.#workers?.submitter.count ?? 0) >= this.#pendingMax)
      throw new TardigradeError(
        "QUEUE_FULL",
        `${this.#pendingMax} tasks are unfinished; await some, or raise pendingMax.`,
      );
  }

  #applyOptions(job: Job): void {
    const { options, resolve, reject } = job;
    checkWait(options, RUN);
    checkFork(options);
    if (options.onProgress !== undefined) job.context = contextOfNow();
    job.priority = PRIORITIES.indexOf(oneOf("priority", options.priority ?? "normal", PRIORITIES));
    const disarm = onGiveUp(options, () =>
      this.#workers?.submitter.cancel(job, gaveUp(`The task "${job.name}" did not finish`, options)),
    );
    const disarming = (settle: (value: unknown) => void) => (value: unknown) => {
      disarm();
      settle(value);
    };
    job.resolve = disarming(resolve);
    job.reject = disarming(reject);
  }

  async #collect(workers: Workers): Promise<void> {
    const { submitter, slots } = workers;
    const isWanted = () => submitter.hasNews || workers.isEnded;
    this.#collecting = workers;
    this.#disarmIdle?.();
    while (submitter.count > 0) {
      this.#streak += 1;
      if (this.#streak % STREAK_MAX === 0) await new Promise<void>(afterEvents);
      await slots.submitter.wait(isWanted);
      if (workers.isEnded) return;
      submitter.collect();
      for (const backlog of this.#backlogs)
        while (backlog.count > 0 && submitter.hasRoom) {
          const job = backlog.shift() as Job;
          this.#backlogCount -= 1;
          if (!job.isCancelled) submitter.submit(job);
        }
    }
    this.#collecting = undefined;
    this.#disarmIdle = startAlarm(this.#idleMs, () => this.#end(undefined), true);
  }

  /** Later runs get new memory, so that no thread that is ending can take them. */
  #end(reason: unknown): void {
    const workers = this.#workers;
    this.#workers = undefined;
    this.#disarmIdle?.();
    workers?.submitter.cancelAll(reason);
    for (const backlog of this.#backlogs) while (backlog.count > 0) backlog.shift()?.reject(reason);
    this.#backlogCount = 0;
    const ending = workers?.end();
    this.#ended = this.#ended.then(() => ending);
  }
}

function closed(): TardigradeError {
  return new TardigradeError("SHARED_CLOSED", "The pool is closed; await its tasks before close().");
}
