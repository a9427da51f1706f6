/**
 * Fork-join on worker threads, for computing that would block the event loop. A task is a function that a
 * module exports. Threads start when there is work and end after `idleMs` without any.
 *
 * ## Fork and join
 *
 * A thread runs one task at a time. While that awaits its forks, the thread runs those, and idle threads
 * steal them. Forks inherit the priority, and are cancelled when their parent ends. Beyond 1,024 unfinished
 * forks of a thread, further ones run as plain calls. A higher priority begins first, but interrupts nothing.
 *
 * ## Data
 *
 * Numbers, and plain values of up to 124 characters as JSON, pass through shared memory. All else goes by
 * `postMessage` through the pool's own thread, which is slower: so put large data on a `SharedArrayBuffer` in
 * `shared`, and pass ranges. An input may be copied or transferred as late as its task begins; leave it
 * unchanged.
 *
 * ## Deadlines and crashes
 *
 * `timeoutMs` counts from `run`. At that deadline or an abort, the promise rejects at once. A task that has
 * not begun never does; one that runs should look at `isCancelled`, or its thread is ended after one to two
 * `graceMs`.
 *
 * A thread that dies is replaced. The tasks that it had begun reject with `SHARED_PEER_GONE`, or run again if
 * they are `idempotent`. Queued tasks are not affected, and a task that throws is not repeated.
 */
export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export { taskPool } from "../concurrency/tasks/pool.ts";
export type { ForkOptions, PoolOptions, RunOptions, Task, TaskPool } from "../concurrency/tasks/types.ts";
export type { WaitOptions } from "../concurrency/waiting.ts";
