/**
 * A process that checks a state database, because damage can crash whoever reads it. It exits with 0 if the
 * database is intact, and with NOT_READ if something other than its contents prevents the check.
 *
 * It sends that code to its parent first. Node.js can hang in `process.exit()` while a thread compiles, and a check
 * that does not end counts as damage.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { isTardigradeError } from "../../../protocols/error.ts";
import { isSystemError } from "../../io/machine/system-errors.ts";
import { type CheckMode, checkLmdb } from "./lmdb-check.ts";
import { isReadable } from "./state-entries.ts";

/** checked-lmdb.ts has this number too, because importing this file would run it. */
const NOT_READ = 2;
/** Beside a gateway, this limits the check to 10 MB a second. */
const PAUSE_MS = 100;

const [path = "", mode] = process.argv.slice(2) as [string, CheckMode];
process.once("disconnect", () => process.exit(NOT_READ));
// The time limit begins with this message, so it must have left before the database can block the process.
await new Promise((resolve) => process.send?.("started", resolve) ?? resolve(undefined));
const end = (code: number): unknown => process.send?.(code, () => process.exit(code)) ?? process.exit(code);
checkLmdb({ path, mode, isReadable, pause: () => sleep(mode === "beside" ? PAUSE_MS : 0) }).then(
  (isIntact) => end(isIntact ? 0 : 1),
  (error: unknown) => {
    console.error(String(error));
    const isPrevented = isTardigradeError(error)
      ? error.code !== "STATE_CORRUPT"
      : isSystemError(error, "full");
    end(isPrevented ? NOT_READ : 1);
  },
);
