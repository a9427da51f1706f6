/** Scans the data folder of a running gateway now and then, and keeps an alert open for each damaged part. */

import { type ChildProcess, fork } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { ErrorMonitor } from "../../gateway/data/errors/error-monitor.ts";
import { LOG_DAMAGE_ALERT } from "../../gateway/data/errors/storage-alerts.ts";
import { codeFile } from "../../io/code-file.ts";
import type { Clock, Dispose, Logger } from "../../io/seams.ts";
import { onHistoryDamaged } from "../../store/history/damage.ts";
import { markForRepair } from "../data/checked-lmdb.ts";
import type { Part } from "../data/part.ts";
import { damagedSmallFiles } from "../data/small-files.ts";

/** A start checks less than a scan does, so the first scan comes soon. */
const FIRST_MS = 600_000;
/**
 * A rule cannot judge a series that it cannot read, so damage that a reader meets brings the scan forward.
 */
const AFTER_DAMAGE_MS = 60_000;
export const BROKER_DAMAGE_ALERT = "broker-damaged";

export interface ScanOptions {
  readonly data: string;
  /** The pause between two scans. With 0, there are none. */
  readonly everyMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly monitor: ErrorMonitor;
  /** The gateway's next start repairs the state. */
  readonly onDamagedState: () => void;
}

export function startScans({ data, everyMs, clock, logger, monitor, onDamagedState }: ScanOptions): Dispose {
  let raised: readonly string[] = [];
  const report = (parts: readonly Part[]): void => {
    const damaged = parts.filter(({ isWhole }) => !isWhole);
    const ids = damaged.map(({ part }) => alertOf(part));
    for (const id of raised) if (!ids.includes(id)) monitor.clear(id);
    raised = ids;
    for (const { part, found, remedy } of damaged) {
      const code = /^(log|broker|member\/raft|audit\.log)$/.test(part) ? "LOG_DAMAGED" : "STATE_CORRUPT";
      monitor.raise(alertOf(part), {
        code,
        message: `There is damage in ${join(data, part)}: ${found}. What to do: ${remedy}.`,
      });
      markForRepair(data, part);
      if (part.split("/")[0] === "state") onDamagedState();
    }
  };
  report(damagedSmallFiles(data));
  let child: ChildProcess | undefined;
  let cancel: Dispose | undefined;
  const scan = (): void => {
    cancel = clock.alarm(everyMs, scan, { background: true });
    if (child?.connected) return;
    const warn = (cause: unknown): void =>
      logger.warn("the data folder could not be scanned for damage", { cause: String(cause) });
    try {
      child = fork(fileURLToPath(codeFile("scan-process", import.meta.url)), [data], {
        stdio: ["ignore", "ignore", "inherit", "ipc"],
      });
      child.on("message", (parts) => report(parts as Part[])).on("error", warn);
      // Node.js can hang in process.exit(), and no further scan would then begin.
      child.once("message", () => child?.kill("SIGKILL"));
      child.once("exit", (code) => code && warn(`exit status ${code}`));
    } catch (error) {
      warn(error);
    }
  };
  if (everyMs > 0) cancel = clock.alarm(Math.min(FIRST_MS, everyMs), scan, { background: true });
  // Damage that cannot be repaired must not keep the disk busy, so this happens once after each start.
  const stopListening = onHistoryDamaged(() => {
    stopListening();
    if (everyMs <= AFTER_DAMAGE_MS) return;
    cancel?.();
    cancel = clock.alarm(AFTER_DAMAGE_MS, scan, { background: true });
  });
  return () => {
    stopListening();
    cancel?.();
    child?.removeAllListeners("message").kill();
  };
}

function alertOf(part: string): string {
  return part === "log" ? LOG_DAMAGE_ALERT : part === "broker" ? BROKER_DAMAGE_ALERT : `damaged ${part}`;
}
