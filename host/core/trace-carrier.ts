/**
 * Takes a trace context to another thread or process. A thread without OpenTelemetry makes no spans, but it
 * passes on the context that it has received. So a trace stays whole when only the main thread has the SDK.
 */
import { type Carrier, hook } from "./telemetry.ts";

/** A longer header is dropped. This is the limit of W3C Baggage, the longest of the usual ones. */
const HEADER_CHARS_MAX = 8192;
/** Further headers are dropped. */
const HEADERS_MAX = 16;

interface Relay {
  run<T>(carrier: Carrier, work: () => T): T;
  getStore(): Carrier | undefined;
}

const { process: node } = globalThis as {
  process?: { getBuiltinModule?(name: "node:async_hooks"): { AsyncLocalStorage: new () => Relay } };
};
/** Created when the first context arrives in a thread without OpenTelemetry. */
let relay: Relay | undefined;

/** Returns the trace context to send along with a message, if there is one. */
export function currentTrace(): Carrier | undefined {
  return hook.telemetry === undefined ? relay?.getStore() : hook.telemetry.inject();
}

/** Runs work in the trace context that came with a message. What is not a valid context is ignored. */
export function continueTrace<T>(received: unknown, work: () => T): T {
  if (typeof received !== "object" || received === null) return work();
  const carrier: Carrier = Object.fromEntries(
    Object.entries(received).filter(isHeader).slice(0, HEADERS_MAX),
  );
  if (hook.telemetry !== undefined) return hook.telemetry.extract(carrier, work);
  if (node?.getBuiltinModule === undefined) return work();
  relay ??= new (node.getBuiltinModule("node:async_hooks").AsyncLocalStorage)();
  return relay.run(carrier, work);
}

function isHeader([name, value]: readonly [string, unknown]): boolean {
  return typeof value === "string" && name.length + value.length <= HEADER_CHARS_MAX;
}
