/** Keeps two processes from flashing the same board. */
import { hash } from "node:crypto";
import { realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { takeLock } from "../../io/machine/lock-file.ts";
import { codeOf } from "../../model/ports.ts";

/**
 * Blocks of two images would be mixed in the flash. A drive is on one machine, so its kernel keeps the lock.
 */
export async function onlyFlasherOf(drive: string): Promise<AsyncDisposable> {
  const name = `tardigrade-flash-${hash("sha256", realpathSync(drive)).slice(0, 16)}`;
  const lock = await takeLock(join(tmpdir(), name)).catch((cause: unknown) => {
    if (codeOf(cause) !== "LOG_LOCKED") throw cause;
    throw new TardigradeError(
      "LOG_LOCKED",
      `Another tardi flash is writing to ${drive}; wait until it has finished.`,
    );
  });
  return { [Symbol.asyncDispose]: lock.release };
}
