/** The error for history that cannot be read. Damage must never look like a time without readings. */

import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import type { Dispose } from "../../io/seams.ts";

const listeners = new Set<() => void>();

/** Calls the listener whenever a reader in this process meets damage, even if it then hides the error. */
export function onHistoryDamaged(listener: () => void): Dispose {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** `file` is the name of the history's file that has the damage, if one does. */
export function historyDamaged(finding: string, file?: string): TardigradeError {
  for (const listener of listeners) listener();
  return new TardigradeError(
    "STATE_CORRUPT",
    `The history is damaged: ${finding}. The gateway repairs it after its next scan. To repair it now, stop the gateway, run \`tardi repair\`, and start it again.`,
    { context: { component: "history", ...(file !== undefined && { file }) } },
  );
}

/** The error of a process that has given up reading beside a gateway, although nothing is damaged. */
export function filesKeepChanging(): TardigradeError {
  return new TardigradeError(
    "TIMED_OUT",
    "The gateway is still rewriting the history's files. Run this again later.",
  );
}

export function isDamage(error: unknown): boolean {
  return isTardigradeError(error) && error.code === "STATE_CORRUPT";
}

/** Returns undefined if the work meets damage. It is for writers, which damage must not stop. */
export function unlessDamaged<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch (error) {
    if (!isDamage(error)) throw error;
    return undefined;
  }
}
