/** Stops synchronous work, also inside WebAssembly, when it has taken too much of the processor. */
import { type Context, createContext, Script } from "node:vm";

export class DeadlineError extends Error {}

const CALL = new Script("work()");
let context: Context | undefined;

/** Counts only this thread, because others compile and collect garbage meanwhile. */
export function usedCpuMs(): number {
  return process.threadCpuUsage().user / 1000;
}

/**
 * Throws DeadlineError. Work that was stopped has run no `finally`, so `reset` must discard its state. It
 * starts again if it was late only because the machine is busy. The first, shorter attempt never decides,
 * because a garbage collection may have fallen into it. Each call costs the start of a thread.
 */
export function withDeadline<T>(cpuMs: number, work: () => T, reset: () => void): T {
  context ??= createContext();
  for (let timeout = Math.ceil(cpuMs / 2); ; timeout *= 2) {
    const beforeMs = usedCpuMs();
    context.work = work;
    try {
      return CALL.runInContext(context, { timeout, displayErrors: false });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
      const isSlow = timeout >= cpuMs && usedCpuMs() - beforeMs >= cpuMs / 2;
      reset();
      if (isSlow) throw new DeadlineError();
    } finally {
      context.work = undefined;
    }
  }
}
