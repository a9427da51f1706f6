/** How a wait ends early, and the checks of options that the four models share. */

import { TardigradeError } from "../../protocols/error.ts";
import { checkOptions, type Kinds } from "../core/policy/options.ts";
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

export const WAIT: Kinds<WaitOptions> = { timeoutMs: "number", signal: "any" };

/**
 * Throws for wrong options, and for a signal that has aborted. `kinds` lists all options, for a call that has
 * others than those of a wait.
 */
export function checkWait(options: WaitOptions | undefined, kinds: object = WAIT): void {
  if (options === undefined || options === null) return;
  const { timeoutMs, signal } = options;
  if (options instanceof AbortSignal || (signal && typeof signal.throwIfAborted !== "function"))
    throw argument("Pass an AbortSignal inside the options, as { signal }.");
  // The full check allocates, and this runs for every message.
  let isKnown = typeof options === "object";
  for (const name in options) isKnown &&= name in kinds;
  if (!isKnown) checkOptions("concurrency", options, kinds);
  if (timeoutMs !== undefined) duration("timeoutMs", timeoutMs);
  signal?.throwIfAborted();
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
