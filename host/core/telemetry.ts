/**
 * The one hook through which the library reports to OpenTelemetry. `instrument()` of tardigrade/opentelemetry
 * fills it. While it is empty, each part only checks that, and builds no description of its work.
 *
 * The hook is on the global object, because policies, the other entry points and the small packages are
 * separate bundles, each with a copy of this file. Copies of different releases may meet, so an incompatible
 * change of these types needs a new key.
 */

/** A trace context as headers, such as `traceparent`. */
export type Carrier = Readonly<Record<string, string>>;

/** A unit of work that gets a span, a duration and a place in the count of active work. */
export interface Operation {
  readonly part: "policy" | "actor" | "task" | "lock" | "transaction" | "participant";
  /** What is done, such as a policy's kind or a handler's name. */
  readonly operation: string;
  /** The name of the policy, actor or participant. */
  readonly name?: string;
  /** A lock's name or a transaction's id. There can be any number of them, so only spans have it. */
  readonly id?: string;
  /** Names the result of work that did not throw. The default is "ok". */
  resultOf?(value: unknown): string;
}

/** An object whose state is read whenever metrics are collected. */
export interface Watched {
  /** A policy's kind, "actor" or "task". */
  readonly kind: string;
  readonly name: string;
  readonly state: unknown;
  on?(event: string, listener: (detail: unknown) => void): Disposable;
}

export interface Telemetry {
  /** Runs the work in a span, which lasts until the work returns, throws or settles. */
  observe<T>(operation: Operation, work: () => T): T;
  /** Calls a policy's `run`, which it observes and watches. This keeps that code out of tardigrade-core. */
  runPolicy<Work, Call, T>(policy: { run(work: Work, call: Call): T }, work: Work, call: Call): T;
  /** Reports an object's state until it is garbage collected. A repeated call does nothing. */
  watch(source: Watched): void;
  /** Returns the current trace context, if there is one. */
  inject(): Carrier | undefined;
  /** Runs the work in a trace context that has come from elsewhere. */
  extract<T>(carrier: Carrier, work: () => T): T;
  /** Stops watching all objects. */
  close(): void;
}

interface Hook {
  telemetry?: Telemetry | undefined;
}

const KEY = Symbol.for("tardigrade.telemetry");
const global: typeof globalThis & { [KEY]?: Hook } = globalThis;
global[KEY] ??= { telemetry: undefined };

export const hook: Hook = global[KEY];

/** Runs work that is slow enough to afford a description which nobody may read. */
export function observed<T>(operation: Operation, work: () => T): T {
  return hook.telemetry === undefined ? work() : hook.telemetry.observe(operation, work);
}
