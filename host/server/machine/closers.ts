/** Closes the parts of a node, also after a start that has failed halfway. */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import type { Clock } from "../../io/seams.ts";
import { FAILED_MS } from "./end-within.ts";

/** A part adds its closer at the front, so that the parts close in the reverse order of their start. */
export type Closers = (() => unknown)[];

/** Calls every closer even if some throw, and then throws the first error. */
export async function closeAll(closers: Closers): Promise<void> {
  const errors: unknown[] = [];
  for (const close of closers) {
    try {
      await close();
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}

/** If the start fails, its error is thrown when the parts have closed, or after FAILED_MS. */
export async function closedOnFailure<T>(start: Promise<T>, closers: Closers, clock: Clock): Promise<T> {
  try {
    return await start;
  } catch (error) {
    const late = new Promise<void>((resolve) => clock.alarm(FAILED_MS, resolve, { background: true }));
    await Promise.race([closeAll(closers).catch(ignoring(OUTAGES, DISK_FAILURES)), late]);
    throw error;
  }
}
