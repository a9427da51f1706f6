/** Bulkhead. */
import { exactNow } from "tardigrade/firmware";
import { type Scope, Wait } from "./call.ts";
import {
  bulkheadBytes,
  bulkheadCancel,
  bulkheadEnter,
  bulkheadInFlight,
  bulkheadInit,
  bulkheadLeave,
  bulkheadLimit,
  bulkheadNext,
  bulkheadQueued,
  bulkheadShare,
  bulkheadShed,
  concurrencyBytes,
  initConcurrency,
  sampleConcurrency,
} from "./core";
import { argument, failure, isRefusal, isTimeout } from "./errors.ts";
import { isSpan, isWhole, isWithin, SPAN_MS_MAX, thousandths } from "./numbers.ts";
import { BasePolicy, type CommonOptions, follow, type Observable, type Policy, type Step } from "./policy.ts";

const LIMIT_MAX = 100_000;
/** Each place takes 16 bytes of the heap, and a call that waits there some hundred more. */
const QUEUE_MAX = 256;
const TICKET_MAX = 0x7fff_ffff;

export interface AdaptiveConcurrency {
  /** `gradient` (the default) and `vegas` follow the latency. `aimd` reacts to dropped calls and to `slowMs`. */
  readonly algorithm?: "aimd" | "vegas" | "gradient";
  /** The lowest and the highest limit. The defaults are 1 and 1,000. */
  readonly min?: number;
  readonly max?: number;
  /** The time between two changes of the limit. Default 1,000. */
  readonly windowMs?: number;
  /** How often the best latency is measured again, at the limit `min`. Default 60,000; 0 means never. */
  readonly measureEveryMs?: number;
  /** For `gradient`: the multiple of the best latency that is not yet congestion, from 1 to 10. Default 1.5. */
  readonly tolerance?: number;
  /** For `aimd`: a mean latency above this lowers the limit. */
  readonly slowMs?: number;
  /** Selects the errors that mean overload. By default these are timeouts and refusals by inner policies. */
  readonly isDropped?: (error: unknown) => boolean;
}

export interface BulkheadOptions extends CommonOptions {
  /** How many calls may run at once. For an adaptive bulkhead this is the initial limit. Default 10. */
  readonly limit?: number;
  /** How many calls may wait, from 0 to 256. Default 0. */
  readonly queue?: number;
  /** The longest wait in the queue before a call fails with TIMED_OUT. By default there is no limit. */
  readonly queueMs?: number;
  /** For each priority from 0 to 3, the fraction of the limit up to which its calls are admitted. Default 1. */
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
}

/** Limits the number of concurrent calls, queues further calls by priority, and refuses the rest with BULKHEAD_FULL. */
export function bulkhead(options: BulkheadOptions = {}): Bulkhead {
  return new QueueBulkhead(options);
}

class Waiter {
  constructor(
    readonly ticket: number,
    readonly priority: number,
    readonly wait: Wait,
    public next: Waiter | undefined,
  ) {}
}

class QueueBulkhead extends BasePolicy<BulkheadEvents> implements Bulkhead {
  private readonly struct: Uint8Array;
  private readonly concurrency: Uint8Array | undefined;
  private limit: number;
  private waiters: Waiter | undefined = undefined;
  private lastTicket = 0;

  constructor(private readonly options: BulkheadOptions) {
    super(options.name ?? "bulkhead");
    const { limit = 10, queue = 0, queueMs, shares, adaptive } = options;
    if (!isWhole(limit, 1, LIMIT_MAX)) throw argument("limit must be a whole number from 1 to 100000.");
    if (!isWhole(queue, 0, QUEUE_MAX))
      throw argument("queue must be a whole number from 0 to 256 on a board.");
    if (queueMs !== undefined && !isSpan(queueMs))
      throw argument("queueMs must be above 0 and at most 4294967.");
    this.limit = limit;
    this.struct = new Uint8Array(bulkheadBytes(queue));
    bulkheadInit(this.struct, limit, queue);
    shares?.forEach((share, priority) => {
      if (!isWithin(share, 0.001, 1)) throw argument("A share must be from 0.001 to 1.");
      bulkheadShare(this.struct, priority, thousandths(share));
    });
    this.concurrency = adaptive === undefined ? undefined : createConcurrency(limit, adaptive);
  }

  get state(): BulkheadState {
    return {
      limit: this.limit,
      inFlight: bulkheadInFlight(this.struct),
      queued: bulkheadQueued(this.struct),
    };
  }

  run(work: Step, call: Scope): unknown {
    const { priority } = call;
    if (!isWhole(priority, 0, 3)) throw argument("A priority must be 0, 1, 2 or 3.");
    const ticket = (this.lastTicket % TICKET_MAX) + 1;
    this.lastTicket = ticket;
    const place = bulkheadEnter(this.struct, priority, ticket);
    if (place === 0) return this.perform(work, call);
    if (place < 0) {
      this.listeners?.tell("refused", { priority });
      throw failure("BULKHEAD_FULL", "The bulkhead and its queue are full; try again later.", this.name);
    }
    const entered = this.queue(ticket, place, call);
    this.shed(bulkheadShed(this.struct));
    return entered.then(() => this.perform(work, call));
  }

  private queue(ticket: number, place: number, { signal, priority }: Scope): Promise<unknown> {
    const wait = new Wait(signal, () => {
      // A call that was admitted or shed is no waiter any more.
      if (this.takeWaiter(ticket) === undefined) return;
      bulkheadCancel(this.struct, place);
      this.admit();
    });
    this.waiters = new Waiter(ticket, priority, wait, this.waiters);
    const { queueMs } = this.options;
    if (queueMs !== undefined)
      wait.limit(queueMs, () =>
        wait.fail(failure("TIMED_OUT", "The call waited too long for its turn.", this.name)),
      );
    return wait.promise;
  }

  private shed(ticket: number): void {
    const waiter = this.takeWaiter(ticket);
    if (waiter === undefined) return;
    this.listeners?.tell("shed", { priority: waiter.priority });
    waiter.wait.fail(failure("LOAD_SHED", "A call of higher priority took this call's place.", this.name));
  }

  private admit(): void {
    for (let ticket = bulkheadNext(this.struct); ticket !== 0; ticket = bulkheadNext(this.struct))
      this.takeWaiter(ticket)?.wait.end();
  }

  private takeWaiter(ticket: number): Waiter | undefined {
    let before: Waiter | undefined;
    let waiter = this.waiters;
    for (; waiter !== undefined && waiter.ticket !== ticket; waiter = waiter.next) before = waiter;
    if (waiter === undefined) return undefined;
    if (before === undefined) this.waiters = waiter.next;
    else before.next = waiter.next;
    return waiter;
  }

  private perform(work: Step, call: Scope): unknown {
    const startedUs = exactNow();
    const inFlight = bulkheadInFlight(this.struct);
    const leave = (error: unknown): void => {
      if (this.concurrency !== undefined) this.adapt(this.concurrency, startedUs, inFlight, error, call);
      bulkheadLeave(this.struct);
      this.admit();
    };
    return follow(
      work,
      call,
      (value) => {
        leave(undefined);
        return value;
      },
      (error) => {
        leave(error);
        throw error;
      },
    );
  }

  private adapt(struct: Uint8Array, startedUs: number, inFlight: number, error: unknown, call: Scope): void {
    const isDropped = error !== undefined && (this.options.adaptive?.isDropped ?? isOverload)(error);
    // The duration of an aborted call means nothing.
    if (!isDropped && call.signal.aborted) return;
    const from = this.limit;
    const to = sampleConcurrency(struct, startedUs, inFlight, isDropped);
    if (to === from) return;
    this.limit = to;
    bulkheadLimit(this.struct, to);
    this.listeners?.tell("limitChange", { from, to });
  }
}

function isOverload(error: unknown): boolean {
  return isTimeout(error) || isRefusal(error);
}

function createConcurrency(limit: number, options: AdaptiveConcurrency): Uint8Array {
  const { algorithm, min = 1, max = 1000, tolerance = 1.5 } = options;
  const { windowMs = 1000, slowMs = 0, measureEveryMs = 60_000 } = options;
  if (!isWhole(min, 1, limit) || !isWhole(max, limit, LIMIT_MAX))
    throw argument("An adaptive bulkhead needs whole numbers with 1 <= min <= limit <= max <= 100000.");
  if (!isWithin(tolerance, 1, 10)) throw argument("adaptive.tolerance must be from 1 to 10.");
  const struct = new Uint8Array(concurrencyBytes());
  // assembly/resilience/concurrency.ts numbers the algorithms.
  const kind = algorithm === "aimd" ? 0 : algorithm === "vegas" ? 1 : 2;
  const windowUs = thousandths(windowMs);
  const slowUs = thousandths(slowMs);
  const everyUs = thousandths(measureEveryMs);
  if (
    ![windowMs, slowMs, measureEveryMs].every((ms) => isWithin(ms, 0, SPAN_MS_MAX)) ||
    initConcurrency(struct, kind, limit, min, max, windowUs, slowUs, everyUs, thousandths(tolerance)) < 0
  )
    throw argument("An adaptive bulkhead needs a windowMs above 0, and times from 0 to 4294967 ms.");
  return struct;
}
