/** Calls. */
import { callAfter, clearTimeout } from "../../library/timers.ts";

/** What your function receives for each call. */
export interface Call {
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  /** Aborts when a surrounding policy gives up. Look at it after an `await`, so that your work ends early. */
  readonly signal: CallSignal;
}

/** The part of an AbortSignal that a board has. */
export interface CallSignal {
  readonly aborted: boolean;
  readonly reason: unknown;
  throwIfAborted(): void;
  addEventListener(type: "abort", listener: () => void, options?: { readonly once?: boolean }): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

export type Work<T> = (call: Call) => T;

export interface ExecuteOptions {
  /** The signal of a surrounding call. When it aborts, this call rejects with its reason. */
  readonly signal?: CallSignal | undefined;
  /** The priority in a bulkhead, from 0 (served first) to 3. Default 0. */
  readonly priority?: number;
}

/** A call as the policies see it. */
export class Scope implements Call {
  constructor(
    readonly attempt: number,
    readonly signal: CallSignal,
    readonly priority: number,
  ) {}
}

export class Signal implements CallSignal {
  aborted = false;
  reason: unknown = undefined;
  private listeners: Listener | undefined = undefined;

  throwIfAborted(): void {
    if (this.aborted) throw this.reason;
  }

  addEventListener(type: "abort", listener: () => void): void {
    this.removeEventListener(type, listener);
    const added = new Listener(listener);
    let last = this.listeners;
    while (last?.next !== undefined) last = last.next;
    if (last === undefined) this.listeners = added;
    else last.next = added;
  }

  removeEventListener(_type: "abort", listener: () => void): void {
    let before: Listener | undefined;
    for (let one = this.listeners; one !== undefined; one = one.next) {
      if (one.call !== listener) before = one;
      else if (before === undefined) this.listeners = one.next;
      else before.next = one.next;
    }
  }

  abort(reason: unknown): void {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason;
    for (let one = this.listeners; one !== undefined; one = this.listeners) {
      this.listeners = one.next;
      one.call();
    }
  }
}

class Listener {
  next: Listener | undefined = undefined;
  constructor(readonly call: () => void) {}
}

/** Waits until it is ended, its time is over, or the call is aborted. It then holds no timer and no listener. */
export class Wait {
  /** It is fulfilled by `end()`, and rejected by `fail()` and by an abort. */
  readonly promise: Promise<unknown>;
  private resolve: ((value: unknown) => void) | undefined = undefined;
  private reject: ((error: unknown) => void) | undefined = undefined;
  private timer = 0;
  private readonly abort: () => void;

  /** `left` is called once, when the wait is over for whatever reason. */
  constructor(
    private readonly signal: CallSignal,
    private left?: () => void,
  ) {
    this.promise = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
    this.abort = () => this.fail(signal.reason);
    signal.addEventListener("abort", this.abort);
  }

  /** Calls `expire` after this time, unless the wait is over by then. */
  limit(ms: number, expire: () => void): void {
    this.timer = callAfter(ms, expire);
  }

  end(value?: unknown): void {
    this.leave();
    this.resolve?.(value);
  }

  fail(error: unknown): void {
    this.leave();
    this.reject?.(error);
  }

  private leave(): void {
    const { left } = this;
    this.left = undefined;
    clearTimeout(this.timer);
    this.signal.removeEventListener("abort", this.abort);
    left?.();
  }
}

/** Waits for this time. It rejects if the call is aborted. */
export function pause(ms: number, { signal }: Call): Promise<unknown> {
  signal.throwIfAborted();
  const wait = new Wait(signal);
  wait.limit(ms, () => wait.end());
  return wait.promise;
}
