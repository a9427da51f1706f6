/**
 * Runs the requests that read much history, such as reports and previews, in short slices of time. All reads
 * share one slice for each turn of the event loop, so many of them delay a device no more than one does.
 */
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

interface Read extends ReadOptions {
  readonly untilMs: number;
  workedMs: number;
}

export class LongReads {
  readonly #clock: Clock;
  /** The oldest is first. */
  readonly #reads: Read[] = [];
  readonly #paused: { readonly read: Read; readonly resume: () => void }[] = [];
  #sliceLeftMs = SLICE_MS;
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Rejects with the error of a step, or with TIMED_OUT, LINK_DOWN or QUEUE_FULL. */
  async run<Result>(steps: Steps<Result>, { signal }: ReadOptions = {}): Promise<Result> {
    if (this.#reads.length >= READS_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `${READS_MAX} requests are already reading the history. Try again soon.`,
      );
    const read = { signal, untilMs: this.#clock.monotonicMs() + DEADLINE_MS, workedMs: 0 };
    this.#reads.push(read);
    try {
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
