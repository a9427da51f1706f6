/** Stops synchronous work, also inside WebAssembly, when it has taken too much of the processor. */
import { type Context, createContext, Script } from "node:vm";

export class DeadlineError extends Error {}

const CALL = new Script("work()");
let context: Context | undefined;

/**
 * Throws DeadlineError. Work that was stopped has run no `finally`, so `reset` must discard its state. It
 * starts again if it was late only because the machine is busy. Each call costs the start of a thread.
 */
export function withDeadline<T>(cpuMs: number, work: () => T, reset: () => void): T {
  context ??= createContext();
  for (let timeout = cpuMs; ; timeout *= 2) {
    const before = process.cpuUsage();
    context.work = work;
    try {
      return CALL.runInContext(context, { timeout, displayErrors: false });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
      reset();
      if (process.cpuUsage(before).user / 1000 >= cpuMs / 2) throw new DeadlineError();
    } finally {
      context.work = undefined;
    }
  }
}
