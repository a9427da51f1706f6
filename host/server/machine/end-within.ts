/**
 * Ends the process after so long, whatever is still open (a disk that does not answer, a connection): a
 * supervisor must be able to start it again.
 */
export function endWithin(ms: number, code: number): void {
  setTimeout(() => process.exit(code), ms).unref();
}

/** A server that has failed is gone after so long. */
export const FAILED_MS = 3000;
/** One that was told to end has longer: what it does not finish is done at the next start. */
export const STOP_MS = 9000;
