/**
 * Runs a job on one node of a site at a time. Each node stands for election, and the winner runs the job
 * until it loses its lease, the job ends or the node closes. It then resigns, and stands again.
 *
 * The lease is given back only after the job has ended, so the next node does not begin before that. A job
 * must still check `lease.isHeld` before it acts, because its process can be paused beyond the lease.
 */
import type { Clock } from "../../io/seams.ts";
import type { Lease } from "./coordination.ts";

export interface SingletonJob<Held extends Lease> {
  readonly clock: Clock;
  /** Resolves when this node has won. It rejects when the signal aborts, or while there is no majority. */
  elect(signal: AbortSignal): Promise<Held>;
  /** Is asked before each election. While it returns false, this node leaves the job to the others. */
  mayStand?(): boolean | Promise<boolean>;
  /** Does the job. It must end soon after `over` aborts. If it ends earlier, this node resigns. */
  run(lease: Held, over: AbortSignal): Promise<void>;
  /** How long to wait after an election or the job has failed, or this node might not stand. */
  readonly retryMs: number;
  /** How long to wait after the job has ended, so that another node gets it. The default is 0. */
  readonly restMs?: number;
  onError?(error: unknown): void;
}

export interface Singleton {
  /** Goes to the end of the line, if this node is waiting for its turn. */
  makeWay(): void;
  /** Resolves when the job has ended and the lease is given back. */
  close(): Promise<void>;
}

export function runSingleton<Held extends Lease>(job: SingletonJob<Held>): Singleton {
  const closing = new AbortController();
  let candidacy: AbortController | undefined;
  /** Returns how long to wait before the next attempt. */
  const attempt = async (): Promise<number> => {
    if ((await job.mayStand?.()) === false || closing.signal.aborted) return job.retryMs;
    candidacy = new AbortController();
    const { signal } = candidacy;
    const lease = await job.elect(signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
    candidacy = undefined;
    if (lease === undefined) return 0;
    await serve(job, lease, closing.signal);
    return job.restMs ?? 0;
  };
  const ended = (async () => {
    while (!closing.signal.aborted) {
      const waitMs = await attempt().catch((error: unknown) => {
        if (!closing.signal.aborted) job.onError?.(error);
        return job.retryMs;
      });
      if (waitMs > 0) await pause(job.clock, waitMs, closing.signal);
    }
  })();
  return {
    makeWay: () => candidacy?.abort(),
    close: () => {
      closing.abort();
      candidacy?.abort();
      return ended;
    },
  };
}

async function serve<Held extends Lease>(
  job: SingletonJob<Held>,
  lease: Held,
  closing: AbortSignal,
): Promise<void> {
  const over = new AbortController();
  const end = (): void => over.abort();
  const stop = lease.onLost(end);
  closing.addEventListener("abort", end);
  try {
    if (!closing.aborted) await job.run(lease, over.signal);
  } finally {
    stop();
    closing.removeEventListener("abort", end);
    await lease.close();
  }
}

export function untilAborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => signal.addEventListener("abort", () => resolve(), { once: true }));
}

/** Resolves after that time, or as soon as the signal aborts. */
export function pause(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      stop();
      signal.removeEventListener("abort", end);
      resolve();
    };
    const stop = clock.alarm(ms, end, { background: true });
    signal.addEventListener("abort", end);
  });
}
