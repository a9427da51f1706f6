/**
 * Bulkhead over the core's; assembly/resilience/bulkhead.ts has the queue, concurrency.ts the adaptive
 * limits.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { checkHandle } from "../core.ts";
import { heldFor } from "../forgotten.ts";
import { takeRegion } from "../regions.ts";
import type { CallScope, ExecuteOptions, Work } from "./call.ts";
import { type CallContext, contextOfNow, within } from "./context.ts";
import { type Observable, Reporter } from "./events.ts";
import { COMMON, checkOptions, type Kinds } from "./options.ts";
import {
  argument,
  CLOSED_STATUS,
  type CommonOptions,
  closedError,
  exactMs,
  executeBy,
  isRefusal,
  isThenable,
  isTimeout,
  milli,
  type Policy,
  type PolicySeams,
  whole,
} from "./policy.ts";
import { type PolicyTimers, timersOf } from "./timers.ts";

export const BULKHEAD_LIMIT_MAX = 100_000;
export const BULKHEAD_QUEUE_MAX = 65_534;
const PRIORITIES = 4;
const ALGORITHMS = { aimd: 0, vegas: 1, gradient: 2 } as const;

export interface AdaptiveConcurrency {
  /**
   * How the limit is adapted. `gradient` (the default) and `vegas` compare the latency with the best observed
   * latency. `aimd` reacts to dropped calls and to `slowMs`.
   */
  readonly algorithm?: keyof typeof ALGORITHMS;
  /** The lowest and highest limit. The defaults are 1 and 1,000, and the maximum is 100,000. */
  readonly min?: number;
  readonly max?: number;
  /** The time between two changes of the limit. Default 1,000. */
  readonly windowMs?: number;
  /**
   * How often the best latency is measured again. The limit drops to `min` during that measurement. Default
   * 60,000; 0 means never.
   */
  readonly measureEveryMs?: number;
  /**
   * For `gradient`: the multiple of the best latency that does not yet count as congestion, from 1 to 10.
   * Default 1.5.
   */
  readonly tolerance?: number;
  /** For `aimd`: a mean latency above this lowers the limit. By default only dropped calls lower it. */
  readonly slowMs?: number;
  /**
   * Selects the errors that mean that the other side is overloaded. By default these are timeouts and
   * refusals by inner policies.
   */
  readonly isDropped?: (error: unknown) => boolean;
}

export interface BulkheadOptions extends CommonOptions {
  /**
   * How many calls may run at once, from 1 to 100,000. For an adaptive bulkhead this is the initial limit.
   * Default 10.
   */
  readonly limit?: number;
  /** How many calls may wait, from 0 to 65,534. Default 0. */
  readonly queue?: number;
  /**
   * The longest wait in the queue before a call fails with TIMED_OUT, above 0 and up to 4,294,967 ms. By
   * default there is no limit.
   */
  readonly queueMs?: number;
  /**
   * For each priority from 0 to 3, the fraction of the limit up to which its calls are admitted, above 0 and
   * at most 1. Default 1 for each.
   */
  readonly shares?: readonly [number, number, number, number];
  /** Adapts the limit to the calls' latency or errors. */
  readonly adaptive?: AdaptiveConcurrency;
}

export interface BulkheadEvents {
  readonly refused: { readonly priority: number };
  /** A waiting call was dropped in favour of one with a higher priority. */
  readonly shed: { readonly priority: number };
  readonly limitChange: { readonly from: number; readonly to: number };
}

export interface BulkheadState {
  readonly limit: number;
  readonly inFlight: number;
  readonly queued: number;
}

export interface Bulkhead extends Policy, Observable<BulkheadEvents> {
  readonly state: BulkheadState;
  /**
   * Returns 0 if a call may start now, and you must then call release(). Otherwise it returns a negative
   * error number. It never waits or allocates.
   */
  tryAcquire(priority?: number): number;
  /** Returns a permit from tryAcquire. The result is 0, or a negative error number if no permit is held. */
  release(): number;
}

const OPTIONS: Kinds<BulkheadOptions> = {
  limit: "number",
  queue: "number",
  queueMs: "number",
  shares: "object",
  adaptive: "object",
  ...COMMON,
};
const ADAPTIVE: Kinds<AdaptiveConcurrency> = {
  algorithm: Object.keys(ALGORITHMS),
  min: "number",
  max: "number",
  windowMs: "number",
  measureEveryMs: "number",
  tolerance: "number",
  slowMs: "number",
  isDropped: "function",
};

interface Waiting {
  readonly context: CallContext;
  readonly priority: number;
  readonly go: () => void;
  readonly fail: (error: unknown) => void;
}

export function createBulkhead(seams: Omit<PolicySeams, "random">, options: BulkheadOptions = {}): Bulkhead {
  checkOptions("bulkhead", options, OPTIONS);
  if (options.adaptive !== undefined) checkOptions("bulkhead", options.adaptive, ADAPTIVE, "adaptive");
  return new QueueBulkhead(seams, options);
}

class QueueBulkhead implements Bulkhead {
  readonly kind = "bulkhead";
  readonly #seams: Omit<PolicySeams, "random">;
  readonly #raw: PolicySeams["core"]["raw"];
  readonly #timers: PolicyTimers;
  readonly #reporter: Reporter<BulkheadEvents>;
  readonly #options: BulkheadOptions;
  readonly #free: () => void;
  readonly #handle: number;
  /** 0 without an adaptive limit. */
  readonly #concurrency: number;
  readonly #isDropped: (error: unknown) => boolean;
  readonly #waiting = new Map<number, Waiting>();
  #limit: number;
  #tickets = 0;
  #isOpen = true;

  constructor(seams: Omit<PolicySeams, "random">, options: BulkheadOptions) {
    this.#seams = seams;
    this.#raw = seams.core.raw;
    this.#timers = timersOf(seams.core, seams.clock);
    this.#reporter = new Reporter(this.kind, options);
    this.#options = options;
    const { adaptive, queueMs } = options;
    this.#limit = whole(this.name, "limit", options.limit ?? 10, { min: 1, max: BULKHEAD_LIMIT_MAX });
    const queue = whole(this.name, "queue", options.queue ?? 0, { min: 0, max: BULKHEAD_QUEUE_MAX });
    if (queueMs !== undefined && !(queueMs > 0 && queueMs <= 4_294_967)) {
      throw argument(this.name, "queueMs must be above 0 and at most 4,294,967.");
    }
    const shares = options.shares?.map((share) => milli(this.name, "a share", share, { min: 0.001, max: 1 }));
    this.#concurrency = adaptive === undefined ? 0 : this.#adapt(adaptive);
    this.#isDropped = adaptive?.isDropped ?? isOverload;
    const memory = takeRegion(seams.core, this.#raw.bulkheadBytes(queue));
    this.#handle = checkHandle(
      this.#raw.bulkheadCreate(this.#limit, queue, memory.at),
      "The bulkhead could not be created.",
    );
    this.#free = heldFor(this, seams.core, {
      handles: { bulkheadFree: this.#handle, concurrencyFree: this.#concurrency },
      regions: [memory],
    });
    shares?.forEach((share, priority) => {
      this.#raw.bulkheadShare(this.#handle, priority, share);
    });
  }

  #adapt(adaptive: AdaptiveConcurrency): number {
    const {
      algorithm = "gradient",
      min = 1,
      max = 1000,
      windowMs = 1000,
      measureEveryMs = 60_000,
    } = adaptive;
    const status = this.#raw.concurrencyCreate(
      ALGORITHMS[algorithm] ?? -1,
      this.#limit,
      whole(this.name, "adaptive.min", min, { min: 1, max: this.#limit }),
      whole(this.name, "adaptive.max", max, { min: this.#limit, max: BULKHEAD_LIMIT_MAX }),
      windowMs,
      900,
      adaptive.slowMs ?? 0,
      measureEveryMs,
      milli(this.name, "adaptive.tolerance", adaptive.tolerance ?? 1.5, { min: 1, max: 10 }),
      this.#seams.clock.monotonicMs(),
    );
    return checkHandle(
      status,
      `An adaptive bulkhead needs one of the algorithms ${Object.keys(ALGORITHMS).join(", ")}, and a windowMs above 0. Its times can be at most 4,294,967 ms.`,
    );
  }

  get name(): string {
    return this.#reporter.name;
  }

  get state(): BulkheadState {
    return {
      limit: this.#limit,
      inFlight: this.#raw.bulkheadInFlight(this.#handle),
      queued: this.#raw.bulkheadQueued(this.#handle),
    };
  }

  tryAcquire(priority = 0): number {
    if (!this.#isOpen) return CLOSED_STATUS;
    const status = this.#raw.bulkheadTry(this.#handle, priority);
    if (status < 0 && this.#reporter.isHeard) this.#reporter.tell("refused", { priority }, "refused");
    return status;
  }

  release(): number {
    const status = this.#raw.bulkheadLeave(this.#handle);
    if (this.#waiting.size > 0) this.#admit();
    return status;
  }

  run<T>(work: Work<T>, call: CallScope): T | Promise<Awaited<T>> {
    if (!this.#isOpen) throw closedError(this.name);
    const { priority } = call;
    if (!(priority >= 0 && priority < PRIORITIES && Number.isInteger(priority)))
      throw argument(this.name, `A priority must be 0, 1, 2 or 3, not ${priority}.`);
    const ticket = this.#nextTicket();
    const place = this.#raw.bulkheadEnter(this.#handle, priority, ticket);
    if (place === 0) return this.#perform(work, call);
    if (place < 0) {
      if (this.#reporter.isHeard) this.#reporter.tell("refused", { priority }, "refused");
      throw new TardigradeError(
        "BULKHEAD_FULL",
        `${this.#limit} calls are under way, and the queue of ${this.#options.queue ?? 0} is full; try again later.`,
        { context: { component: this.name, limit: this.#limit } },
      );
    }
    const entered = this.#wait(ticket, place, call);
    const shed = this.#raw.bulkheadShed(this.#handle);
    if (shed !== 0) this.#shed(shed);
    return entered.then(() => this.#perform(work, call)) as Promise<Awaited<T>>;
  }

  #nextTicket(): number {
    this.#tickets = this.#tickets === 0x7fff_ffff ? 1 : this.#tickets + 1;
    return this.#tickets;
  }

  #wait(ticket: number, place: number, call: CallScope): Promise<void> {
    const { queueMs } = this.#options;
    return new Promise((resolve, reject) => {
      const leave = (error: unknown): void => {
        if (!this.#waiting.has(ticket)) return;
        this.#raw.bulkheadCancel(this.#handle, place);
        done();
        reject(error);
        // A place that was waited for by a lower share may be had by another.
        this.#admit();
      };
      const timer =
        queueMs === undefined ? 0 : this.#timers.start(queueMs, () => leave(this.#waitedTooLong(queueMs)));
      const forget = call.onAbort(leave);
      const done = (): void => {
        this.#waiting.delete(ticket);
        forget();
        if (timer !== 0) this.#timers.stop(timer);
      };
      this.#waiting.set(ticket, {
        context: contextOfNow(),
        priority: call.priority,
        go: () => {
          done();
          resolve();
        },
        fail: (error) => {
          done();
          reject(error);
        },
      });
    });
  }

  #shed(ticket: number): void {
    const waiting = this.#waiting.get(ticket);
    if (waiting === undefined) return;
    const { priority } = waiting;
    if (this.#reporter.isHeard)
      within(waiting.context, () => this.#reporter.tell("shed", { priority }, "shed"));
    waiting.fail(
      new TardigradeError(
        "LOAD_SHED",
        "The call was dropped from the full queue to make room for a call of higher priority.",
        {
          context: { component: this.name, priority },
        },
      ),
    );
  }

  #admit(): void {
    for (
      let ticket = this.#raw.bulkheadNext(this.#handle);
      ticket !== 0;
      ticket = this.#raw.bulkheadNext(this.#handle)
    ) {
      this.#waiting.get(ticket)?.go();
    }
  }

  #perform<T>(work: Work<T>, call: CallScope): T | Promise<Awaited<T>> {
    const startedMs = this.#concurrency === 0 ? 0 : exactMs(this.#seams.clock);
    const inFlight = this.#concurrency === 0 ? 0 : this.#raw.bulkheadInFlight(this.#handle);
    let result: T;
    try {
      result = work(call);
    } catch (error) {
      this.#ended(startedMs, inFlight, error, call);
      throw error;
    }
    if (!isThenable(result)) {
      this.#ended(startedMs, inFlight, undefined, call);
      return result;
    }
    return result.then(
      (value) => {
        this.#ended(startedMs, inFlight, undefined, call);
        return value;
      },
      (error: unknown) => {
        this.#ended(startedMs, inFlight, error, call);
        throw error;
      },
    ) as Promise<Awaited<T>>;
  }

  #ended(startedMs: number, inFlight: number, error: unknown, call: CallScope): void {
    if (this.#concurrency !== 0 && this.#isOpen) {
      const dropped = error !== undefined && this.#isDropped(error);
      // A call that its caller gave up took no time that means anything.
      if (dropped || !call.isAborted) {
        const nowMs = exactMs(this.#seams.clock);
        this.#limitTo(
          this.#raw.concurrencySample(this.#concurrency, startedMs, inFlight, dropped ? 1 : 0, nowMs),
        );
      }
    }
    this.release();
  }

  #limitTo(limit: number): void {
    const from = this.#limit;
    if (limit <= 0 || limit === from) return;
    this.#limit = limit;
    this.#raw.bulkheadLimit(this.#handle, limit);
    if (this.#reporter.isHeard) this.#reporter.tell("limitChange", { from, to: limit });
  }

  #waitedTooLong(queueMs: number): TardigradeError {
    return new TardigradeError("TIMED_OUT", `The call waited ${queueMs} ms for its turn and was not made.`, {
      context: { component: this.name, queueMs },
    });
  }

  execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T>> {
    return executeBy(this, work, options);
  }

  on<Name extends keyof BulkheadEvents>(
    event: Name,
    listener: (detail: BulkheadEvents[Name]) => void,
  ): Disposable {
    return this.#reporter.on(event, listener);
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    for (const waiting of [...this.#waiting.values()]) waiting.fail(closedError(this.name));
    this.#free();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

function isOverload(error: unknown): boolean {
  return isTimeout(error) || isRefusal(error);
}
