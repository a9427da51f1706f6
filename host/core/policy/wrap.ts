/** Policies around policies. */
import type { CallScope, ExecuteOptions, Work } from "./call.ts";
import { PARTS } from "./idle.ts";
import {
  type Answers,
  type AnswersSync,
  closedError,
  executeBy,
  executeSyncBy,
  type Policy,
  runBy,
  type SyncPolicy,
} from "./policy.ts";

/** What a policy may answer in place of the work. */
type InsteadOf<P> = P extends { readonly instead?: infer Phantom }
  ? Phantom extends () => infer Instead
    ? Instead
    : never
  : never;

/**
 * Combines policies, with the first as the outermost. For example, wrap(retry, breaker) asks the breaker at
 * each attempt. A policy can be part of several combinations, so close() does not close the policies
 * themselves.
 */
export function wrap<Policies extends readonly SyncPolicy[]>(
  ...policies: Policies
): AnswersSync<InsteadOf<Policies[number]>> & SyncPolicy;
export function wrap<Policies extends readonly Policy[]>(
  ...policies: Policies
): Answers<InsteadOf<Policies[number]>> & Policy;
export function wrap(...policies: readonly Policy[]): Policy {
  const name = policies.map((policy) => policy.name).join(" > ");
  let isClosed = false;
  const through = <T>(index: number, work: Work<T>, call: CallScope): T | Promise<Awaited<T>> => {
    const policy = policies[index];
    if (policy === undefined) return work(call);
    if (index === policies.length - 1) return runBy(policy, work, call);
    return runBy(policy, (inner) => through(index + 1, work, inner as CallScope), call) as
      | T
      | Promise<Awaited<T>>;
  };
  const run = <T>(work: Work<T>, call: CallScope): T | Promise<Awaited<T>> => {
    if (isClosed) throw closedError(name);
    return through(0, work, call);
  };
  const close = (): void => {
    isClosed = true;
  };
  const combined = {
    name,
    run,
    execute: <T>(work: Work<T>, options?: ExecuteOptions) => executeBy({ run }, work, options),
    close,
    [Symbol.dispose]: close,
    [PARTS]: policies,
  };
  if (!policies.every((policy) => "executeSync" in policy)) return combined;
  return {
    ...combined,
    executeSync: <T>(work: Work<T>, options?: ExecuteOptions) => executeSyncBy({ run }, work, options),
  } as SyncPolicy;
}
