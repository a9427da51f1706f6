/**
 * Runs the requests that read much history, such as reports and previews, in short slices of time. All reads
 * share one slice for each turn of the event loop, so many of them delay a device no more than one does.
 */
import { ignoring } from "../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../protocols/error.ts";
import type { Steps } from "../core/steps.ts";
import type { Clock } from "../io/seams.ts";

export const SLICE_MS = 4;
export const DEADLINE_MS = 60_000;
/** A read whose answer can say what it has left out begins no further series after this time. */
export const ENOUGH_MS = 5000;
/** A further read is refused. */
export const READS_MAX = 256;
/** Reads hold memory, so only this many of the oldest go on after `SHORT_MS` of work. The others wait. */
export const LONG_READS_MAX = 4;
const SHORT_MS = 20;

export interface ReadOptions {
  /** Stops the work, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** After a crash, the history is checked beside the running gateway. Until then, damage could hide readings. */
export interface HistoryCheck {
  /** The history has not been found intact yet. */
  readonly isOpen: boolean;
  /** Begins the check unless it has begun, and resolves at its end. Rejects with STATE_CORRUPT. */
  finish(): Promise<void>;
}

interface Read extends ReadOptions {
  readonly untilMs: number;
  workedMs: number;
}

export class LongReads {
  readonly #clock: Clock;
  readonly #historyCheck: HistoryCheck | undefined;
  /** The oldest is first. */
  readonly #reads: Read[] = [];
  readonly #paused: { readonly read: Read; readonly resume: () => void }[] = [];
  #sliceLeftMs = SLICE_MS;
  #isClosed = false;

  /** No read begins while `historyCheck` is open. */
  constructor(clock: Clock, historyCheck?: HistoryCheck) {
    this.#clock = clock;
    this.#historyCheck = historyCheck;
  }

  /** Resolves when the history can be trusted. Rejects with STATE_CORRUPT, TIMED_OUT or the signal's reason. */
  async untilChecked({ signal }: ReadOptions = {}): Promise<void> {
    if (!this.#historyCheck?.isOpen) return;
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const abort = (): void => reject(signal?.reason);
    signal?.addEventListener("abort", abort);
    const cancel = this.#clock.alarm(DEADLINE_MS, () => reject(stillChecking()), { background: true });
    this.#historyCheck.finish().then(resolve, reject);
    try {
      await promise;
    } finally {
      cancel();
      signal?.removeEventListener("abort", abort);
    }
  }

  /** Throws TIMED_OUT unless the history can be trusted. It is for a read that cannot wait. */
  mustBeChecked(): void {
    if (!this.#historyCheck?.isOpen) return;
    this.#historyCheck.finish().catch(ignoring("STATE_CORRUPT"));
    throw stillChecking();
  }

  /** Rejects with the error of a step, or with TIMED_OUT, LINK_DOWN, QUEUE_FULL or STATE_CORRUPT. */
  async run<Result>(steps: Steps<Result>, { signal }: ReadOptions = {}): Promise<Result> {
    if (this.#reads.length >= READS_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `${READS_MAX} requests are already reading the history. Try again soon.`,
      );
    const read = { signal, untilMs: this.#clock.monotonicMs() + DEADLINE_MS, workedMs: 0 };
    this.#reads.push(read);
    try {
      if (this.#historyCheck?.isOpen) await this.untilChecked({ signal });
      for (;;) {
        if (this.#sliceLeftMs <= 0) await this.#pause(read);
        const startMs = this.#clock.monotonicMs();
        this.#check(read, startMs);
        const step = steps.next();
        const tookMs = this.#clock.monotonicMs() - startMs;
        read.workedMs += tookMs;
        this.#sliceLeftMs -= tookMs;
        if (step.done) return step.value;
        if (step.value !== undefined) await step.value;
      }
    } finally {
      this.#reads.splice(this.#reads.indexOf(read), 1);
      // Steps that were stopped release what they hold.
      steps.return(undefined as Result);
    }
  }

  /** Ends each read before its next step, so that none touches a closed store. */
  close(): void {
    this.#isClosed = true;
  }

  #check({ signal, untilMs }: Read, nowMs: number): void {
    if (this.#isClosed)
      throw new TardigradeError("LINK_DOWN", "The gateway is stopping. Ask again when it is back.");
    signal?.throwIfAborted();
    if (nowMs >= untilMs)
      throw new TardigradeError(
        "TIMED_OUT",
        `Reading the history took more than ${DEADLINE_MS / 1000} s. Ask for a shorter time or for fewer devices.`,
      );
  }

  #pause(read: Read): Promise<void> {
    return new Promise((resume) => {
      if (this.#paused.push({ read, resume }) === 1) this.#clock.alarm(0, () => this.#resumeOne());
    });
  }

  #resumeOne(): void {
    const at = this.#paused.findIndex(
      ({ read }) =>
        read.workedMs < SHORT_MS || read.signal?.aborted || this.#reads.indexOf(read) < LONG_READS_MAX,
    );
    this.#sliceLeftMs = SLICE_MS;
    // If none has its turn, the oldest reads are waiting for a database, and another may use the time.
    this.#paused.splice(Math.max(at, 0), 1)[0]?.resume();
    if (this.#paused.length > 0) this.#clock.alarm(0, () => this.#resumeOne());
  }
}

function stillChecking(): TardigradeError {
  return new TardigradeError(
    "TIMED_OUT",
    "The gateway is still checking its history after a crash. Ask again soon.",
  );
}
