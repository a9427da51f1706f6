/**
 * The virtual time of a simulation. It passes while at least one caller waits for something. It stands still
 * during real work, such as loading a module, writing one of a node's small files, or building an app.
 */
import { setImmediate } from "node:timers/promises";
import { hasFileRequests, watchFileRequests } from "../../../io/file-requests.ts";
import { SimulatedClock } from "../../machine/clock.ts";

const WAIT_MS_MAX = 3_600_000;

interface Waiter extends PromiseWithResolvers<void> {
  readonly condition: () => boolean;
}

export interface TimeOptions {
  readonly wallMs: number;
  /** Is called after each event, and throws what must end the run. */
  readonly check: () => void;
  /** Turns the cause of a failure into the error that callers get. */
  readonly explain: (cause: unknown) => Error;
}

export class SimulationTime extends SimulatedClock {
  readonly #options: TimeOptions;
  readonly #waiters = new Set<Waiter>();
  readonly #realWork: (() => Promise<void>)[] = [];
  #driving: Promise<void> | undefined;
  #failure: Error | undefined;
  #isClosed = false;

  constructor(options: TimeOptions) {
    super({ isPure: true, wallMs: options.wallMs });
    this.#options = options;
    watchFileRequests();
  }

  override advance(ms: number): Promise<void> {
    const untilMs = this.monotonicMs() + Math.max(ms, 0);
    this.alarm(ms, () => undefined);
    return this.#wait(() => (this.nextAlarmMs ?? Number.POSITIVE_INFINITY) > untilMs);
  }

  override async runUntil(
    condition: () => boolean,
    { limitMs = WAIT_MS_MAX, what = String(condition) } = {},
  ): Promise<void> {
    let isLate = false;
    const cancel = this.alarm(limitMs, () => {
      isLate = !condition();
    });
    await this.#wait(() => isLate || condition()).finally(cancel);
    if (isLate) throw this.#options.explain(`This did not happen within ${limitMs / 1000} s: ${what}`);
  }

  /** Lets time pass until the promise is settled. */
  async finish<T>(work: Promise<T>, what = "the end of an operation"): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => {
      isSettled = true;
    });
    await this.runUntil(() => isSettled, { what });
    return work;
  }

  /** Does real work, one job after the other. The work must not wait for virtual time. */
  outside<T>(work: () => Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    this.#realWork.push(() => Promise.resolve().then(work).then(resolve, reject));
    if (this.#failure !== undefined) reject(this.#failure);
    this.#driving ??= this.#drive();
    return promise;
  }

  /** Ends the run. Everybody who waits, now or later, gets the first failure. */
  fail(cause: unknown): void {
    this.#failure ??= this.#options.explain(cause);
    for (const { reject } of this.#waiters) reject(this.#failure);
    this.#waiters.clear();
  }

  /** Stories that still wait never go on. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#waiters.clear();
    this.fail("The simulation is closed.");
    await this.#driving;
  }

  #wait(condition: () => boolean): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const waiter = { condition, ...Promise.withResolvers<void>() };
    this.#waiters.add(waiter);
    this.#driving ??= this.#drive();
    return waiter.promise;
  }

  async #drive(): Promise<void> {
    for (let isNeeded = true; isNeeded;) {
      await this.settle();
      while (hasFileRequests()) await setImmediate();
      const work = this.#isClosed ? undefined : this.#realWork.shift();
      if (work !== undefined) await work();
      else if (this.#waiters.size === 0) isNeeded = false;
      else this.#step();
    }
    this.#driving = undefined;
  }

  #step(): void {
    try {
      this.#options.check();
      for (const waiter of this.#waiters) {
        if (!waiter.condition()) continue;
        this.#waiters.delete(waiter);
        return waiter.resolve();
      }
      this.ringNext(Number.POSITIVE_INFINITY);
    } catch (error) {
      this.fail(error);
    }
  }
}
