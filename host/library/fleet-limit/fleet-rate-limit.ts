/**
 * A rate limit that a fleet of programs shares through the replicated store: all of them together are let
 * through so often. A decision is local and costs no message: each member holds a batch of tokens, got from
 * the fleet's account (quota.ts) as it needs them.
 *
 * ```
 *   tryAcquire ──► tokens held? ── yes ──► 0
 *                     │ fewer than half of what a half batch time needs
 *                     ▼
 *                 ask: read the account (unless it is known) ─► grant ─► put if nobody changed it
 *                                                                           │
 *     done        a batch of tokens, good for batchMs ◄─────────────────────┤
 *     changed     read again ◄──────────────────────────────────────────────┤
 *     no answer   the tokens may be spent: never used; ask again ◄──────────┘
 *
 *   Each ask comes after the wait that the account names, or after a back-off.
 * ```
 * Promise: by a clock that runs as fast as the fastest of the members', no period has more than `limit` calls
 * (grant-log.ts). With a `burst`, over any time of w ms at most burst + (w + batchMs) x limit / periodMs
 * calls are let through, and one. To that comes up to a burst, or without one the limit, for each
 * member whose idea of the fleet's time was behind when it asked after a quiet time, and another's was not:
 * one that had joined meanwhile, for which no time has passed since the account was written, or one whose
 * clock is slower by as much as a burst takes to fill. While members ask, they keep each other's time. No
 * wall clock is read, so none can be wrong.
 *
 * A member that pauses loses its batch, since that lapses by the monotonic clock, from before it was asked
 * for; a machine whose monotonic clock stands still while it sleeps has it longer by that. A member that dies
 * takes what it holds with it.
 *
 * While the store cannot be reached, calls are refused when the batch is used up, or `aloneLimit` of them are
 * let through each period by each member, which the promise then does not cover. Doorman (YouTube) and
 * Envoy's rate limit quota service give out capacity by time in the same way.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS } from "../../../protocols/table.ts";
import type { KvClient } from "../../cluster/client/kv-client.ts";
import { KEY_BYTES_MAX } from "../../cluster/kv/limits.ts";
import type { CallScope, ExecuteOptions, Work } from "../../core/policy/call.ts";
import { type Observable, Reporter } from "../../core/policy/events.ts";
import {
  argument,
  CLOSED_STATUS,
  type CommonOptions,
  closedError,
  executeBy,
  type Policy,
  type PolicySeams,
  whole,
} from "../../core/policy/policy.ts";
import { createRateLimit, type RateLimit } from "../../core/policy/rate-limit.ts";
import type { QuotaLimits } from "./quota.ts";
import { type GrantedBatch, QuotaClient } from "./quota-client.ts";
import { TokenCache } from "./token-cache.ts";

export interface FleetRateLimitOptions extends CommonOptions {
  readonly kv: Pick<KvClient, "get" | "put">;
  /**
   * The key under which the store keeps the shared balance. All programs that use it must have the same
   * settings, or the limit does not hold.
   */
  readonly key: string;
  /** The number of calls that all programs together may make in each period, from 1 to 1,000,000. */
  readonly limit: number;
  /** The length of a period, from 1 to 3,600,000 ms. The default is 1,000. */
  readonly periodMs?: number;
  /**
   * How many calls all programs together may make at once after an idle time, from 1 to 1,000,000. A period
   * can then have more than `limit` calls. Without it, `limit` holds in every period. A burst below 50 ms worth of calls keeps the programs from using the full rate.
   */
  readonly burst?: number;
  /**
   * How long a program may keep unused tokens, from 20 to 60,000 ms (default 500). A shorter time wastes
   * fewer tokens, but causes more requests to the store.
   */
  readonly batchMs?: number;
  /** How long execute() waits for a token before it fails, in milliseconds. */
  readonly maxWaitMs?: number;
  /** How many calls may wait for a token. By default, only `maxWaitMs` limits them, up to 1,000,000. */
  readonly waitingMax?: number;
  /** How many calls this program allows in each period while the store is unreachable. The default is 0. */
  readonly aloneLimit?: number;
}

export interface FleetRateState {
  readonly limit: number;
  /** The number of calls that this program could make right now. */
  readonly held: number;
  /** The number of calls of execute() that are waiting. */
  readonly waiting: number;
  /** False after a request to the store has failed or gone unanswered for a second, until one succeeds. */
  readonly isReachable: boolean;
  /** Milliseconds until the program next asks the store for tokens, or 0 while it has tokens. */
  readonly retryAfterMs: number;
}

export interface FleetRateEvents {
  readonly refused: { readonly retryAfterMs: number };
  readonly granted: { readonly tokens: number };
  /** The store did not answer, or the key holds something other than a rate limit. */
  readonly unreachable: { readonly error: Error };
  readonly reachable: Record<never, never>;
}

export interface FleetRateLimit extends Policy, Observable<FleetRateEvents> {
  readonly state: FleetRateState;
  /**
   * Takes `tokens` (default 1). Returns 0 on success, and otherwise a negative error number. Never throws.
   */
  tryAcquire(tokens?: number): number;
}

interface Waiting {
  readonly go: () => void;
  readonly fail: (error: Error) => void;
}

const US_PER_MS = 1000;
const COUNT = { min: 1, max: 1_000_000 } as const;
const LIMITED = -ERRORS.RATE_LIMITED.number;
const ARGUMENT = -ERRORS.ARGUMENT.number;

/** Throws ARGUMENT. */
export function createFleetRateLimit(seams: PolicySeams, options: FleetRateLimitOptions): FleetRateLimit {
  return new SharedRateLimit(seams, options);
}

class SharedRateLimit implements FleetRateLimit {
  readonly kind = "fleet-rate-limit";
  readonly name: string;
  readonly #seams: PolicySeams;
  readonly #options: FleetRateLimitOptions;
  readonly #limits: QuotaLimits;
  readonly #waitingMax: number;
  readonly #reporter: Reporter<FleetRateEvents>;
  readonly #held: TokenCache;
  readonly #alone: RateLimit | undefined;
  readonly #quotaClient: QuotaClient;
  readonly #waiting: Waiting[] = [];
  #aloneAlarm: (() => void) | undefined;
  /** The most that one call asked for and did not get. */
  #least = 1;
  #isShort = false;
  #isOpen = true;

  constructor(seams: PolicySeams, options: FleetRateLimitOptions) {
    this.#reporter = new Reporter(this.kind, options);
    this.name = this.#reporter.name;
    const {
      limit,
      periodMs = 1000,
      burst = limit,
      batchMs = 500,
      waitingMax = COUNT.max,
      aloneLimit = 0,
    } = options;
    whole(this.name, "limit", limit, COUNT);
    whole(this.name, "burst", burst, COUNT);
    whole(this.name, "periodMs", periodMs, { min: 1, max: 3_600_000 });
    whole(this.name, "batchMs", batchMs, { min: 20, max: 60_000 });
    whole(this.name, "waitingMax", waitingMax, { min: 1, max: 1_000_000 });
    whole(this.name, "aloneLimit", aloneLimit, { min: 0, max: COUNT.max });
    if (options.maxWaitMs !== undefined)
      whole(this.name, "maxWaitMs", options.maxWaitMs, { min: 1, max: 3_600_000 });
    const keyBytes = new TextEncoder().encode(options.key).length;
    if (keyBytes < 1 || keyBytes > KEY_BYTES_MAX)
      throw argument(
        this.name,
        `The rate limit's key must have 1 to ${KEY_BYTES_MAX} bytes, not ${keyBytes}.`,
      );
    this.#seams = seams;
    this.#options = options;
    this.#limits = { limit, burst, periodUs: periodMs * US_PER_MS, isStrict: options.burst === undefined };
    this.#waitingMax = waitingMax;
    this.#held = new TokenCache(batchMs / 2);
    const asked = { name: this.name, kv: options.kv, key: options.key, limits: this.#limits, batchMs };
    this.#quotaClient = new QuotaClient(seams, asked, {
      wanted: (nowMs) => this.#wanted(nowMs),
      isWaitedFor: () => this.#waiting.length > 0,
      least: () => this.#least,
      forgetLeast: () => {
        this.#least = 1;
      },
      granted: (tokens, ask) => this.#granted(tokens, ask),
      answered: () => this.#serve(),
      unreachable: (error) => this.#reporter.tell("unreachable", { error }, "unreachable"),
      reachable: () => this.#reporter.tell("reachable", {}, "reachable"),
    });
    if (aloneLimit > 0)
      this.#alone = createRateLimit(seams, { limit: aloneLimit, periodMs, name: `${this.name} alone` });
  }

  tryAcquire(tokens = 1): number {
    if (!this.#isOpen) return CLOSED_STATUS;
    if (!(Number.isInteger(tokens) && tokens >= 1 && tokens <= this.#limits.burst)) return ARGUMENT;
    // Who waits came first.
    this.#serve();
    const status = this.#waiting.length > 0 ? LIMITED : this.#take(tokens);
    if (status < 0 && this.#reporter.isHeard)
      this.#reporter.tell("refused", { retryAfterMs: this.#retryAfterMs() }, "refused");
    return status;
  }

  get state(): FleetRateState {
    const held = this.#isOpen ? this.#held.count(this.#nowMs) : 0;
    return {
      limit: this.#limits.limit,
      held,
      waiting: this.#waiting.length,
      isReachable: this.#quotaClient.failure === undefined,
      retryAfterMs: held > 0 ? 0 : this.#retryAfterMs(),
    };
  }

  execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T>> {
    return executeBy(this, work, options);
  }

  run<T>(work: Work<T>, call: CallScope): T | Promise<Awaited<T>> {
    const status = this.tryAcquire();
    if (status === 0) return work(call);
    if (status === CLOSED_STATUS) throw closedError(this.name);
    if (this.#options.maxWaitMs === undefined || this.#waiting.length >= this.#waitingMax)
      throw this.#refusal();
    return this.#wait(call, this.#options.maxWaitMs).then(() => work(call)) as Promise<Awaited<T>>;
  }

  on<Name extends keyof FleetRateEvents>(
    event: Name,
    listener: (detail: FleetRateEvents[Name]) => void,
  ): Disposable {
    return this.#reporter.on(event, listener);
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#quotaClient.close();
    this.#aloneAlarm?.();
    this.#alone?.close();
    for (const { fail } of this.#waiting.splice(0)) fail(closedError(this.name));
  }
  [Symbol.dispose](): void {
    this.close();
  }

  get #nowMs(): number {
    return this.#seams.clock.monotonicMs();
  }

  #take(tokens: number): number {
    const nowMs = this.#nowMs;
    this.#held.asked(tokens, nowMs);
    const isTaken = this.#held.take(tokens, nowMs);
    if (!isTaken) this.#short(tokens);
    else if (this.#wanted(nowMs) > 0) this.#quotaClient.soon();
    if (isTaken) return 0;
    return this.#quotaClient.failure === undefined ? LIMITED : (this.#alone?.tryAcquire(tokens) ?? LIMITED);
  }

  #short(tokens: number): void {
    this.#least = Math.max(this.#least, tokens);
    this.#isShort = true;
    this.#quotaClient.soon();
  }

  #refusal(): TardigradeError {
    const retryAfterMs = this.#retryAfterMs();
    const why =
      this.#quotaClient.failure === undefined
        ? "is used up"
        : `cannot be asked for (${this.#quotaClient.failure.message})`;
    return new TardigradeError(
      "RATE_LIMITED",
      `The fleet's rate limit of ${this.#limits.limit} each ${this.#limits.periodUs / US_PER_MS} ms ${why}; retry after ${Math.ceil(retryAfterMs)} ms.`,
      { cause: this.#quotaClient.failure, context: { component: this.name, retryAfterMs } },
    );
  }

  #retryAfterMs(): number {
    return Math.max(1, this.#quotaClient.waitMs());
  }

  // ---- calls that wait

  #wait(call: CallScope, maxWaitMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        cancel();
        forget();
        const at = this.#waiting.indexOf(waiting);
        if (at >= 0) this.#waiting.splice(at, 1);
      };
      const waiting: Waiting = {
        go: () => {
          leave();
          resolve();
        },
        fail: (error) => {
          leave();
          reject(error);
        },
      };
      this.#waiting.push(waiting);
      const cancel = this.#seams.clock.alarm(maxWaitMs, () => waiting.fail(this.#refusal()));
      const forget = call.onAbort((reason) => waiting.fail(reason as Error));
      this.#short(1);
    });
  }

  #serve(): void {
    while (this.#waiting.length > 0 && this.#mayGo()) (this.#waiting[0] as Waiting).go();
    if (this.#waiting.length > 0 && this.#quotaClient.failure !== undefined && this.#alone !== undefined)
      this.#serveAlone(this.#alone.waitMs());
  }
  #serveAlone(delayMs: number): void {
    this.#aloneAlarm ??= this.#seams.clock.alarm(delayMs, () => {
      this.#aloneAlarm = undefined;
      this.#serve();
    });
  }
  #mayGo(): boolean {
    if (this.#held.take(1, this.#nowMs)) return true;
    return this.#quotaClient.failure !== undefined && this.#alone?.tryAcquire() === 0;
  }

  // ---- asking

  /** Tokens that should be asked for: none while more than half of what is needed is there. */
  #wanted(nowMs: number): number {
    const need = Math.min(this.#limits.burst, Math.max(this.#held.need(nowMs), this.#waiting.length));
    const held = this.#held.count(nowMs);
    if (this.#isShort || this.#waiting.length > 0) return Math.max(this.#least, need - held);
    return held < need / 2 ? need - held : 0;
  }

  #granted(tokens: number, ask: GrantedBatch): void {
    this.#held.add(tokens, ask.untilMs, ask.onSpent);
    if (this.#least === ask.least) this.#least = 1;
    this.#isShort = false;
    if (this.#reporter.isHeard) this.#reporter.tell("granted", { tokens }, "granted");
  }
}
