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
export function within<Given extends readonly unknown[]>(
  context: CallContext,
  call: (...given: Given) => void,
  ...given: Given
): void {
  if (context === undefined) call(...given);
  else context.runInAsyncScope(call, undefined, ...given);
}
