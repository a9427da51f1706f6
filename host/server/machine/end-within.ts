/**
 * Ends the process after so long, whatever is still open (a disk that does not answer, a connection): a
 * supervisor must be able to start it again.
 */
export function endWithin(ms: number, code: number): void {
  setTimeout(endNow, ms, code).unref();
}

/**
 * `process.exit()` waits for the other threads, and one that waits for a disk or for V8's collector may never end.
 * Starting another program in this process ends them all, and unlike a signal it can keep the exit code.
 */
function endNow(code: number): void {
  if (process.platform !== "win32")
    process.once("exit", () =>
      process.execve?.(process.execPath, [process.execPath, "--eval", `process.exitCode = ${code}`], {}),
    );
  process.exit(code);
}

/** A server that has failed is gone after so long. */
export const FAILED_MS = 3000;
/** One that was told to end has longer: what it does not finish is done at the next start. */
export const STOP_MS = 9000;
