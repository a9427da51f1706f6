/** The tasks of the pool's tests. */
import type { Task } from "../../../host/exports/tasks.ts";

type Own = Task<Int32Array>;

export const echo = (input: unknown) => input;
export const count = (word: number, task: Own) => Atomics.add(task.shared, word, 1);
export const unclonable = () => () => 0;

export function fail(): never {
  throw Object.assign(new RangeError("too far"), { code: "E_FAR" });
}

export async function fibonacci(n: number, task: Own): Promise<number> {
  if (n < 2) return n;
  const [a, b] = [
    task.fork(fibonacci, n - 1, { idempotent: true }),
    task.fork(fibonacci, n - 2, { idempotent: true }),
  ];
  return (await a) + (await b);
}

export const wide = (length: number, task: Own) =>
  Promise.all(Array.from({ length }, () => task.fork(fibonacci, 3)));
export const deep = async (left: number, task: Own): Promise<number> =>
  left === 0 ? 0 : 1 + (await task.fork(deep, left - 1));
export const forkEchoes = (inputs: unknown[], task: Own) =>
  Promise.all(inputs.map((one) => task.fork(echo, one, { idempotent: true })));
export const forkFail = (_: undefined, task: Own) => task.fork(fail, undefined);

/** Ends only if another thread steals the fork. */
export async function stolen(word: number, task: Own) {
  const fork = task.fork(count, word);
  while (Atomics.load(task.shared, word) === 0) Atomics.wait(task.shared, word, 0, 1);
  return fork;
}

/** Makes its word 1, and runs until that changes or it is cancelled; then makes it 3. */
export function hold(word: number, task: Own) {
  Atomics.store(task.shared, word, 1);
  task.progress(0.5);
  while (!task.isCancelled && Atomics.wait(task.shared, word, 1, 1) !== "not-equal");
  Atomics.store(task.shared, word, 3);
}
export const forkHold = (word: number, task: Own) => task.fork(hold, word);
export const forkAndLeave = (word: number, task: Own) => void task.fork(count, word);

export function hang(_: undefined, task: Own) {
  task.progress(1);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
}

export function double(bytes: Uint8Array<ArrayBuffer>, task: Own) {
  const doubled = bytes.map((byte) => byte * 2);
  task.transfer(doubled.buffer);
  return doubled;
}

export function die([word, times]: [number, number], task: Own) {
  if (count(word, task) < times) process.exit(3);
  return "survived";
}
