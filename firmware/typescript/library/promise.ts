/** Promises and their jobs. Jobs run in the order that ECMAScript prescribes, after each callback. */
import { AggregateErrorObject, stopUncaught } from "./errors.ts";
import { appendAll } from "./iterators.ts";
import { currentSite, hasContexts, mayBeThenable, restoreSite, resume, useJobs } from "./primitives";

export const PENDING = 0;
const FULFILLED = 1;
export const REJECTED = 2;

/** Anything other than a function is ignored. */
type Handler = unknown;
type Settler = (value?: unknown) => void;

/** Something to do later. It waits in the list of a promise, and then in the queue. */
abstract class Job {
  next: Job | undefined = undefined;
  abstract run(): void;
}

class CallJob extends Job {
  constructor(private readonly callback: () => void) {
    super();
  }
  run(): void {
    this.callback();
  }
}

class ResumeJob extends Job {
  constructor(private readonly frame: object) {
    super();
  }
  run(): void {
    resume(this.frame);
  }
}

class ThenJob extends Job {
  constructor(
    private readonly source: PromiseObject,
    private readonly target: PromiseObject,
    private readonly onFulfilled: Handler,
    private readonly onRejected: Handler,
  ) {
    super();
  }
  run(): void {
    const { state, value } = this.source;
    if (state === REJECTED) restoreSite(this.source.site);
    const handler = state === FULFILLED ? this.onFulfilled : this.onRejected;
    if (typeof handler !== "function") settle(this.target, state, value);
    else
      try {
        resolvePromise(this.target, handler(value));
      } catch (error) {
        settle(this.target, REJECTED, error);
      }
  }
}

/** Makes a promise follow another one. */
class AdoptJob extends Job {
  constructor(
    private readonly source: PromiseObject,
    private readonly target: PromiseObject,
  ) {
    super();
  }
  run(): void {
    whenSettled(this.source, new ThenJob(this.source, this.target, undefined, undefined));
  }
}

/** What the running code works for. It outlasts an `await`, a `then` and a microtask, and ends with the callback. */
let context: object | undefined;

export function currentContext(): object | undefined {
  return context;
}
export function enterContext(entered: object | undefined): void {
  context = entered;
}

/** Runs just before another job, and restores the context in which that job was created. */
class ContextJob extends Job {
  private readonly kept: object | undefined = context;
  run(): void {
    context = this.kept;
  }
}

let firstJob: Job | undefined;
let lastJob: Job | undefined;
/** The promises that were rejected during this callback while nothing waited for them. */
let unhandled: PromiseObject | undefined;

export class PromiseObject {
  state = PENDING;
  value: unknown = undefined;
  isHandled = false;
  /** The line of the app at which it was rejected. */
  site = 0;
  /** The jobs that wait for it, the newest first. */
  waiting: Job | undefined = undefined;
  nextUnhandled: PromiseObject | undefined = undefined;

  /** @specialize */
  static construct(executor: (resolve: Settler, reject: Settler) => void): PromiseObject {
    const promise = newPromise();
    let isResolved = false;
    const reject = (error: unknown): void => {
      if (!isResolved) settle(promise, REJECTED, error);
      isResolved = true;
    };
    const resolve = (value: unknown): void => {
      if (!isResolved) resolvePromise(promise, value);
      isResolved = true;
    };
    try {
      executor(resolve, reject);
    } catch (error) {
      reject(error);
    }
    return promise;
  }
  static resolve(value?: unknown): PromiseObject {
    return promiseOf(value);
  }
  static reject(error: unknown): PromiseObject {
    const promise = newPromise();
    settle(promise, REJECTED, error);
    return promise;
  }
  static race(values: unknown): PromiseObject {
    const promise = newPromise();
    for (const value of listFor(promise, values))
      promiseOf(value).then(
        (result: unknown) => settle(promise, FULFILLED, result),
        (error: unknown) => settle(promise, REJECTED, error),
      );
    return promise;
  }
  static all(values: unknown): PromiseObject {
    return gather(
      values,
      (promise, state, result) => (state === REJECTED ? settle(promise, state, result) : result),
      FULFILLED,
    );
  }
  static allSettled(values: unknown): PromiseObject {
    const describe = (_: PromiseObject, state: number, result: unknown): unknown =>
      state === FULFILLED ? { status: "fulfilled", value: result } : { status: "rejected", reason: result };
    return gather(values, describe, FULFILLED);
  }
  static any(values: unknown): PromiseObject {
    return gather(
      values,
      (promise, state, result) => (state === FULFILLED ? settle(promise, state, result) : result),
      REJECTED,
    );
  }

  // biome-ignore lint/suspicious/noThenProperty: this is the promise itself.
  then(onFulfilled?: Handler, onRejected?: Handler): PromiseObject {
    const target = newPromise();
    if (hasContexts()) whenSettled(this, new ContextJob());
    whenSettled(this, new ThenJob(this, target, onFulfilled, onRejected));
    return target;
  }
  catch(onRejected?: Handler): PromiseObject {
    return this.then(undefined, onRejected);
  }
  finally(given?: Handler): PromiseObject {
    if (typeof given !== "function") return this.then();
    const callback = given;
    return this.then(
      (value: unknown) => promiseOf(callback()).then(() => value),
      (error: unknown) =>
        promiseOf(callback()).then(() => {
          restoreSite(this.site);
          throw error;
        }),
    );
  }
  toString(): string {
    return "[object Promise]";
  }
}

export function newPromise(): PromiseObject {
  useJobs();
  return new PromiseObject();
}

export function promiseOf(value: unknown): PromiseObject {
  if (value instanceof PromiseObject) return value;
  const promise = newPromise();
  if (isThenable(value)) refuseThenable(promise);
  else settle(promise, FULFILLED, value);
  return promise;
}

export function resolvePromise(promise: PromiseObject, value: unknown): void {
  if (isThenable(value)) refuseThenable(promise);
  else if (!(value instanceof PromiseObject)) settle(promise, FULFILLED, value);
  else if (value === promise) settle(promise, REJECTED, new TypeError("Chaining cycle detected for promise"));
  else enqueue(new AdoptJob(value, promise));
}
export function rejectPromise(promise: PromiseObject, error: unknown): void {
  settle(promise, REJECTED, error);
}
/** Returns the `done` callback for a method of the SDK that is awaited. */
export function resolverOf(promise: PromiseObject): (status: number) => void {
  return (status) => settle(promise, FULFILLED, status);
}

export function suspendOn(promise: PromiseObject, frame: object): void {
  if (hasContexts()) whenSettled(promise, new ContextJob());
  whenSettled(promise, new ResumeJob(frame));
}
export function outcomeOf(promise: PromiseObject): unknown {
  if (promise.state !== REJECTED) return promise.value;
  // A rejection that no line of the app has caused, such as a timeout, gets the line of the `await`.
  if (promise.site !== 0) restoreSite(promise.site);
  throw promise.value;
}

export function queueMicrotask(callback: () => void): void {
  useJobs();
  if (hasContexts()) enqueue(new ContextJob());
  enqueue(new CallJob(callback));
}

/** As in Node, a rejection that nothing has handled by the time the queue is empty ends the program. */
export function runJobs(): void {
  for (let job = firstJob; job !== undefined; job = firstJob) {
    firstJob = job.next;
    if (firstJob === undefined) lastJob = undefined;
    restoreSite(0);
    job.run();
  }
  if (hasContexts()) context = undefined;
  for (let promise = unhandled; promise !== undefined; promise = promise.nextUnhandled) {
    if (promise.isHandled) continue;
    restoreSite(promise.site);
    stopUncaught(promise.value);
  }
  unhandled = undefined;
}

/** @specialize @exact */
function isThenable(value: unknown): boolean {
  return mayBeThenable(value) && typeof (value as never)["then" as string] === "function";
}

/** Node would call `then`, and wait. */
function refuseThenable(promise: PromiseObject): void {
  settle(promise, REJECTED, new TypeError("A promise cannot wait for an object that has a `then`"));
}

function settle(promise: PromiseObject, state: number, value: unknown): void {
  if (promise.state !== PENDING) return;
  promise.state = state;
  promise.value = value;
  promise.site = currentSite();
  if (state === REJECTED && !promise.isHandled) {
    promise.nextUnhandled = unhandled;
    unhandled = promise;
  }
  let oldest: Job | undefined;
  for (let job = promise.waiting; job !== undefined; job = promise.waiting) {
    promise.waiting = job.next;
    job.next = oldest;
    oldest = job;
  }
  for (let job = oldest; job !== undefined; job = oldest) {
    oldest = job.next;
    enqueue(job);
  }
}

function whenSettled(promise: PromiseObject, job: Job): void {
  promise.isHandled = true;
  if (promise.state !== PENDING) enqueue(job);
  else {
    job.next = promise.waiting;
    promise.waiting = job;
  }
}

function enqueue(job: Job): void {
  job.next = undefined;
  // The compiler narrows only a local. Otherwise this could throw, and every `await` would test for that.
  const last = lastJob;
  if (last === undefined) firstJob = job;
  else last.next = job;
  lastJob = job;
}

/** Returns the values that a combinator waits for. If they cannot be iterated, it rejects its promise. */
function listFor(promise: PromiseObject, values: unknown): unknown[] {
  const list: unknown[] = [];
  try {
    return appendAll(list, values);
  } catch (error) {
    settle(promise, REJECTED, error);
    return list;
  }
}

/**
 * Waits for all values. `take` gives each one's entry in the result, or settles the promise early.
 * @specialize
 */
function gather(
  values: unknown,
  take: (promise: PromiseObject, state: number, result: unknown) => unknown,
  finalState: number,
): PromiseObject {
  const promise = newPromise();
  const results = listFor(promise, values);
  let left = results.length;
  const finish = (): void => {
    if (left > 0) return;
    settle(
      promise,
      finalState,
      finalState === FULFILLED ? results : new AggregateErrorObject(results, "All promises were rejected"),
    );
  };
  const note = (index: number, state: number, result: unknown): void => {
    results[index] = take(promise, state, result);
    left--;
    finish();
  };
  for (let index = 0; index < results.length; index++) {
    const at = index;
    promiseOf(results[at]).then(
      (result: unknown) => note(at, FULFILLED, result),
      (error: unknown) => note(at, REJECTED, error),
    );
  }
  finish();
  return promise;
}
