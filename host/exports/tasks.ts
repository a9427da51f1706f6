/**
 * `tardigrade/tasks`: fork-join computations on worker threads, with work stealing. The guide is
 * docs/library/tasks.md.
 */
export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export { taskPool } from "../concurrency/tasks/pool.ts";
export type { ForkOptions, PoolOptions, RunOptions, Task, TaskPool } from "../concurrency/tasks/types.ts";
export type { WaitOptions } from "../concurrency/waiting.ts";
