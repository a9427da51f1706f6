/**
 * In a container without an init program, `tardi` is process 1. Linux discards a signal for which that
 * process has no handler (pid_namespaces(7)), so neither Ctrl-C nor a container's stop would end it.
 */

/** A shell reports these codes for a program that the signal has ended. */
const EXIT_CODES = { SIGINT: 130, SIGTERM: 143 };

/** Makes these signals end process 1 like any other process, unless a command handles them itself. */
export function obeySignalsAsFirstProcess(): void {
  if (process.pid !== 1) return;
  // This listener is called first, so it still counts those that were added with once().
  for (const [signal, code] of Object.entries(EXIT_CODES))
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(code);
    });
}

/** Calls the command's own listeners of SIGTERM, and returns whether it has any. It never ends the process itself. */
export function askCommandToStop(): boolean {
  return process.listenerCount("SIGTERM") > (process.pid === 1 ? 1 : 0) && process.emit("SIGTERM", "SIGTERM");
}
