/**
 * Whose call it is: what AsyncLocalStorage holds (a request's id, its tenant, its span). Promises carry it
 * along by themselves. What many calls share does not: a timer of the wheel would run what is due in the
 * context of whichever call armed it, with another tenant's data.
 *
 * The class is asked for by name, not imported, so that the same file runs in a browser, where there is no
 * such context.
 */

interface AsyncScope {
  runInAsyncScope<Given extends readonly unknown[], T>(
    call: (...given: Given) => T,
    self?: unknown,
    ...given: Given
  ): T;
}

interface Hooks {
  readonly AsyncResource: new (type: string) => AsyncScope;
}

const { process: node } = globalThis as { process?: { getBuiltinModule?(name: string): Hooks | undefined } };
/** Fetched by the first call that needs it, which spares a program's start 0.2 ms. */
let hooks: Hooks | undefined;

/** The context of now, or undefined where there is none. Some 30 ns. */
export type CallContext = AsyncScope | undefined;

export function contextOfNow(): CallContext {
  hooks ??= node?.getBuiltinModule?.("node:async_hooks");
  return hooks === undefined ? undefined : new hooks.AsyncResource("TARDIGRADE_POLICY");
}

/** Calls as if from where the context is. */
export function within<Given extends readonly unknown[], T>(
  context: CallContext,
  call: (...given: Given) => T,
  ...given: Given
): T {
  return context === undefined ? call(...given) : context.runInAsyncScope(call, undefined, ...given);
}

let empty: CallContext;

/**
 * Returns a context in which every AsyncLocalStorage is empty, for work that belongs to no caller.
 *
 * Node.js has no API for that, and even a module can be loaded within a request. So this empties a captured
 * context: besides its numeric ids, an AsyncResource holds only the stores.
 */
export function noContext(): CallContext {
  if (empty !== undefined) return empty;
  empty = contextOfNow();
  const fields: Record<symbol, unknown> = Object(empty);
  for (const key of Object.getOwnPropertySymbols(fields))
    if (typeof fields[key] !== "number") fields[key] = undefined;
  return empty;
}
