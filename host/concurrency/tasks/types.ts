/** What the users of tasks see. */
import type { WaitOptions } from "../waiting.ts";

export interface ForkOptions {
  /** Runs again when its thread dies, three times in all. */
  readonly idempotent?: boolean;
  /** Buffers of the input that are moved, not copied. */
  readonly transfer?: readonly ArrayBuffer[];
}

export interface RunOptions extends ForkOptions, WaitOptions {
  readonly priority?: "high" | "normal" | "low";
  readonly onProgress?: (progress: number) => void;
}

/** A task's second argument. */
export interface Task<Shared = unknown> {
  readonly shared: Shared;
  readonly isCancelled: boolean;
  /** Queues another export of the module; await it to join. */
  fork<Input, Output>(
    task: (input: Input, task: Task<Shared>) => Output,
    input: NoInfer<Input>,
    options?: ForkOptions,
  ): Promise<Awaited<Output>>;
  /** The newest value reaches `onProgress`. */
  progress(value: number): void;
  /** Moves a buffer of the result. */
  transfer(buffer: ArrayBuffer): void;
}

export interface PoolOptions {
  /** Up to 64; default: the cores. */
  readonly threads?: number;
  /** Cloned to each thread, as `task.shared`. */
  readonly shared?: unknown;
  /** Unfinished runs; more get QUEUE_FULL. Default 100,000. */
  readonly pendingMax?: number;
  /** Default 1,000. */
  readonly idleMs?: number;
  /** Default 5,000. */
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
  /** Ends the threads; unfinished runs get SHARED_CLOSED. */
  close(): Promise<void>;
}
