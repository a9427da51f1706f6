/**
 * The virtual time of a simulation. It passes while at least one caller waits for something. It stands still
 * during real work, such as loading a module, writing one of a node's small files, or building an app.
 *
 * Routine work, such as a gateway's tick, says when it is next due (io/every.ts). Its turns before that time are
 * skipped while nothing else happens in the whole simulation. Any other alarm, and any code of the story, ends that
 * rest, so nobody has to report a change. The turns that do take place keep their times and their order.
 */
import { setImmediate } from "node:timers/promises";
import { hasFileRequests, watchFileRequests } from "../../../io/file-requests.ts";
import type { Dispose } from "../../../io/seams.ts";
import { SimulatedClock } from "../../machine/clock.ts";

const WAIT_MS_MAX = 3_600_000;
/** A turn that is this close to being needed takes place, because two clocks round their times differently. */
const ROUNDING_MS = 1;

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
  /** The last time at which anything but routine work has happened. */
  #eventMs = 0;
  /** What the last alarm was. */
  #rung: "event" | "routine" | "skipped" = "event";

  constructor(options: TimeOptions) {
    super({ isPure: true, wallMs: options.wallMs });
    this.#options = options;
    watchFileRequests();
  }

  /** Routine work that sets an alarm has changed something. */
  override alarm(delayMs: number, call: () => void): Dispose {
    this.#eventMs = this.monotonicMs();
    return super.alarm(delayMs, call);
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

  /** Calls after one interval, or after several if nothing happens. `restMs` returns how long the work can wait. */
  restingAlarm(intervalMs: number, call: () => void, restMs: () => number): Dispose {
    let dueMs: number | undefined;
    const ring = (): void => {
      const nowMs = this.monotonicMs();
      const isQuiet = nowMs - this.#eventMs > intervalMs + ROUNDING_MS;
      if (isQuiet) dueMs ??= nowMs + restMs();
      this.#rung = isQuiet && nowMs + ROUNDING_MS < (dueMs ?? 0) ? "skipped" : "routine";
      if (this.#rung === "skipped") cancel = super.alarm(intervalMs, ring);
      else call();
    };
    let cancel = super.alarm(intervalMs, ring);
    return () => cancel();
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
      if (work !== undefined) {
        this.#eventMs = this.monotonicMs();
        await work();
      } else if (this.#waiters.size === 0) isNeeded = false;
      else this.#step();
    }
    this.#driving = undefined;
  }

  #step(): void {
    try {
      // A story's condition can depend on the time alone, so it is checked at a skipped turn too.
      do {
        this.#options.check();
        for (const waiter of this.#waiters) {
          if (!waiter.condition()) continue;
          this.#waiters.delete(waiter);
          this.#eventMs = this.monotonicMs();
          return waiter.resolve();
        }
      } while (this.#ring() === "skipped");
    } catch (error) {
      this.fail(error);
    }
  }

  #ring(): string {
    this.#rung = "event";
    this.ringNext(Number.POSITIVE_INFINITY);
    if (this.#rung === "event") this.#eventMs = this.monotonicMs();
    return this.#rung;
  }
}
