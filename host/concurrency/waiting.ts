/** How a wait ends early, and the checks of options that the four models share. */
import { TardigradeError } from "../../protocols/error.ts";
import { startAlarm } from "../io/portable.ts";

export interface WaitOptions {
  /** How long to wait, in milliseconds. By default there is no limit. */
  readonly timeoutMs?: number;
  /** Cancels the wait, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** What is needed of a Worker. */
export interface ExitingThread {
  readonly threadId: number;
  once(event: "exit", listener: () => void): unknown;
}

/** Before anything is done: throws for wrong options, and for a signal that has aborted. */
export function checkWait(options: WaitOptions | undefined): void {
  if (options?.timeoutMs !== undefined) duration("timeoutMs", options.timeoutMs);
  options?.signal?.throwIfAborted();
}

/** Calls at the time-out or the abort. Returns what disarms both. */
export function onGiveUp({ timeoutMs, signal }: WaitOptions, call: () => void): () => void {
  const disarm = timeoutMs === undefined ? undefined : startAlarm(timeoutMs, call, false);
  signal?.addEventListener("abort", call);
  return () => {
    disarm?.();
    signal?.removeEventListener("abort", call);
  };
}

/** Why a wait was given up. */
export function gaveUp(what: string, { timeoutMs, signal }: WaitOptions): unknown {
  return signal?.aborted
    ? signal.reason
    : new TardigradeError("TIMED_OUT", `${what} within ${timeoutMs} ms.`);
}

export function duration(name: string, valueMs: number): number {
  if (typeof valueMs === "number" && valueMs >= 0) return valueMs;
  throw argument(`${name} must be 0 or more milliseconds, not ${String(valueMs)}.`);
}

export function oneOf<Word extends string>(name: string, value: Word, words: readonly Word[]): Word {
  if (words.includes(value)) return value;
  throw argument(`${name} must be one of ${words.join(", ")}, not "${String(value)}".`);
}

export function argument(message: string, cause?: unknown): TardigradeError {
  return new TardigradeError("ARGUMENT", message, { cause, context: { component: "concurrency" } });
}

export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return typeof value === "object" && typeof (value as PromiseLike<unknown> | null)?.then === "function";
}
