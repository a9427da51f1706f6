/** Waits, retries and time-outs of one coordinator or participant, all ended by its close(). */
import { requestError, TardigradeError } from "../../protocols/error.ts";
import type { Store } from "../cluster/records/store.ts";
import { growingDelayMs } from "../core/policy/growing-delay.ts";
import { currentTrace } from "../core/trace-carrier.ts";
import type { Clock, Dispose, Random } from "../io/seams.ts";
import { isDecision, type Reply, type Request, type Send } from "./messages.ts";

const RETRY_MS = { first: 50, most: 5_000 };

export interface Seams {
  readonly clock: Clock;
  readonly random: Random;
}

export interface CommonOptions {
  readonly store: Store;
  /** The function that sends requests to other participants. */
  readonly send?: Send;
  /** How long to wait for a reply before a request is repeated. The default is 10,000 ms. */
  readonly callMs?: number;
  /** How long after its deadline an ended transaction is remembered. The default is an hour. */
  readonly keepMs?: number;
  /** The longest wait between two attempts. */
  readonly retryMsMax?: number;
  /** Called for each failure that will be retried. */
  readonly onError?: (error: unknown) => void;
}

export class Runtime {
  readonly clock: Clock;
  readonly random: Random;
  readonly #options: CommonOptions;
  readonly #waits = new Set<() => void>();
  isClosed = false;

  constructor({ clock, random }: Seams, options: CommonOptions) {
    this.clock = clock;
    this.random = random;
    this.#options = options;
  }

  /** An empty 200 of some proxy is no reply. */
  call(participant: string, request: Request): Promise<Reply> {
    const { send, callMs = 10_000 } = this.#options;
    return new Promise((resolve, reject) => {
      if (this.isClosed) throw closed();
      if (send === undefined)
        throw new TardigradeError("ARGUMENT", "The option send is needed to reach other participants.");
      const trace = currentTrace();
      const sent = send(participant, trace === undefined ? request : { ...request, trace });
      const stop = this.#alarm(callMs, () =>
        reject(new TardigradeError("TIMED_OUT", `${participant} did not answer in ${callMs} ms.`)),
      );
      sent
        .then((reply) => {
          if (isDecision(reply?.state) || reply?.state === "prepared" || reply?.state === "forgotten")
            resolve(reply);
          else reject(requestError(`The response of ${participant} has no valid state.`));
        }, reject)
        .finally(stop);
    });
  }

  /** Until it resolves, or `goesOn` says no: then it rejects with the last failure. */
  async retry<T>(attempt: () => Promise<T>, goesOn: (error: unknown) => boolean = () => true): Promise<T> {
    const retryMs = { first: RETRY_MS.first, most: this.#options.retryMsMax ?? RETRY_MS.most };
    for (let failures = 0; ; failures += 1) {
      if (this.isClosed) throw closed();
      try {
        return await attempt();
      } catch (error) {
        if (this.isClosed) throw closed();
        if (!goesOn(error)) throw error;
        this.report(error);
      }
      const waitMs = growingDelayMs(retryMs, failures) * (0.5 + this.random.unit() / 2);
      await new Promise<void>((resolve) => this.#alarm(waitMs, resolve));
    }
  }

  /** True for so long. */
  during(ms: number): () => boolean {
    const endMs = this.clock.monotonicMs() + ms;
    return () => this.clock.monotonicMs() < endMs;
  }

  /** Work that nobody waits for, and that keeps no process alive until it begins. */
  later(ms: number, work: () => Promise<unknown>): Dispose {
    return this.#alarm(ms, () => this.isClosed || work().catch((error: unknown) => this.report(error)), true);
  }

  report(error: unknown): void {
    if (!this.isClosed) this.#options.onError?.(error);
  }

  close(): void {
    this.isClosed = true;
    for (const ring of this.#waits) ring();
  }

  #alarm(ms: number, call: () => unknown, background = false): Dispose {
    const stop = (): void => {
      this.#waits.delete(ring);
      cancel();
    };
    const ring = (): void => {
      stop();
      call();
    };
    const cancel = this.clock.alarm(ms, ring, { background });
    this.#waits.add(ring);
    return stop;
  }
}

export function closed(): TardigradeError {
  return new TardigradeError(
    "LINK_DOWN",
    "This coordinator or participant was closed. Unfinished transactions resume when its store is opened again.",
  );
}
