/** What the users of tasks see. */
import type { WaitOptions } from "../waiting.ts";

export interface ForkOptions {
  /** Whether the task may run again if its thread dies. It runs at most three times. */
  readonly idempotent?: boolean;
  /** Buffers of the input that are moved, not copied. */
  readonly transfer?: readonly ArrayBuffer[];
}

export interface RunOptions extends ForkOptions, WaitOptions {
  readonly priority?: "high" | "normal" | "low";
  readonly onProgress?: (progress: number) => void;
}

/** The context that a task receives as its second argument. */
export interface Task<Shared = unknown> {
  readonly shared: Shared;
  readonly isCancelled: boolean;
  /** Queues another function of the module as a subtask. Await the result to join it. */
  fork<Input, Output>(
    task: (input: Input, task: Task<Shared>) => Output,
    input: NoInfer<Input>,
    options?: ForkOptions,
  ): Promise<Awaited<Output>>;
  /** Reports progress. The caller's `onProgress` receives the newest value. */
  progress(value: number): void;
  /** Marks a buffer of the result to be moved, and not copied. */
  transfer(buffer: ArrayBuffer): void;
}

export interface PoolOptions {
  /** The number of threads, up to 64. The default is the number of cores. */
  readonly threads?: number;
  /** A value that is cloned to each thread, where tasks read it as `task.shared`. */
  readonly shared?: unknown;
  /** The maximum number of unfinished runs (default 100,000). Further runs fail with QUEUE_FULL. */
  readonly pendingMax?: number;
  /** How long an idle thread waits for work before it ends. The default is 1,000 ms. */
  readonly idleMs?: number;
  /** How long a cancelled task may keep running before its thread is terminated. The default is 5,000 ms. */
  readonly graceMs?: number;
}

type InputOf<Run> = Run extends (input: infer Input, task: never) => unknown ? Input : never;
type OutputOf<Run> = Run extends (...given: never) => infer Output ? Awaited<Output> : unknown;

export interface TaskPool<Module> extends AsyncDisposable {
  readonly threadCount: number;
  run<Name extends keyof Module & string>(
    name: Name,
    input: InputOf<Module[Name]>,
    options?: RunOptions,
  ): Promise<OutputOf<Module[Name]>>;
  /** Terminates the threads. Unfinished runs reject with SHARED_CLOSED. */
  close(): Promise<void>;
}
