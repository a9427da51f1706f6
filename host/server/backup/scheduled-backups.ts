/**
 * Backups by the configuration. Each is `tardi backup` in a process of its own, which the gateway need not
 * wait for.
 */
import { execFile } from "node:child_process";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { accessPath } from "../../config/access-files.ts";
import type { Config } from "../../config/load.ts";
import type { ErrorMonitor } from "../../gateway/data/errors/error-monitor.ts";
import { stampOf } from "../../io/access-store.ts";
import { codeFile } from "../../io/code-file.ts";
import type { Clock, Dispose, Meter } from "../../io/seams.ts";
import { BACKUP_NAME, copyCredentials } from "./backup-credentials.ts";

const HOUR_MS = 3_600_000;
/** Also between two tries. */
const LOOK_MS = 600_000;
const CREDENTIALS_LOOK_MS = 2_000;
const INTERRUPTED = /^tardigrade-.{18}\.tar\.gz\.partial-\w{6}$/;

interface Parts {
  readonly data: string;
  readonly clock: Clock;
  readonly meter: Meter;
  readonly monitor: Pick<ErrorMonitor, "raise" | "clear" | "isRaised">;
}

export function scheduleBackups(
  { folder, everyHours, keep }: NonNullable<Config["backup"]>,
  { data, clock, meter, monitor }: Parts,
): Dispose {
  const closing = new AbortController();
  const { signal } = closing;
  const timeMsOf = (name = ""): number => Date.parse(name.replace(BACKUP_NAME, "$1:$2:$3Z")) || 0;
  const backUpIfDue = async (): Promise<void> => {
    // The folder is not made: it would hide that its disk is not mounted. Names from a clock that was ahead
    // are left alone.
    const names = (await readdir(folder))
      .filter((name) => BACKUP_NAME.test(name) && timeMsOf(name) <= clock.wallMs())
      .sort();
    if (clock.wallMs() - timeMsOf(names.at(-1)) >= everyHours * HOUR_MS) {
      for (const left of await readdir(folder))
        if (INTERRUPTED.test(left)) await rm(join(folder, left), { recursive: true });
      const name = `tardigrade-${new Date(clock.wallMs()).toISOString().replace(/:|\.\d+/g, "")}.tar.gz`;
      await backUpInChild(data, join(folder, name), { priority: "low", purpose: "schedule", signal });
      names.push(name);
      for (const old of names.slice(0, -keep)) await rm(join(folder, old));
    }
    meter.gauge("backup_time_seconds", timeMsOf(names.at(-1)) / 1000);
    monitor.clear("backup");
  };
  const look = async (): Promise<void> => {
    if (signal.aborted) return;
    await backUpIfDue().catch(({ stderr, message }: Error & { stderr?: string }) => {
      const why = (stderr || message).slice(0, 300);
      if (!signal.aborted)
        monitor.raise("backup", {
          code: "BACKUP_FAILED",
          message: `No backup was written to ${folder}: ${why}`,
        });
    });
    clock.alarm(LOOK_MS, look, { background: true });
  };
  let copiedStamp = "";
  const lookAtCredentials = async (): Promise<void> => {
    try {
      const stamp = stampOf(accessPath(data));
      if (stamp !== copiedStamp) await copyCredentials(data, folder);
      copiedStamp = stamp;
      monitor.clear("backup credentials");
    } catch (error) {
      const message = `The current credentials were not copied to ${folder}, so a restore could bring back revoked ones: ${(error as Error).message}`;
      // One alert is enough for a folder that takes nothing.
      if (monitor.isRaised("backup")) monitor.clear("backup credentials");
      else if (!signal.aborted) monitor.raise("backup credentials", { code: "BACKUP_FAILED", message });
    }
    clock.alarm(CREDENTIALS_LOOK_MS, () => signal.aborted || lookAtCredentials(), { background: true });
  };
  void look();
  void lookAtCredentials();
  return () => closing.abort();
}

/**
 * Runs `tardi backup` in a child process. If it rejects, the error's `stderr` has the reason. At low priority
 * a busy machine takes many times as long, so that is only for backups that nobody waits for.
 */
export async function backUpInChild(
  data: string,
  file: string,
  {
    priority,
    purpose,
    signal,
  }: {
    readonly priority: "low" | "normal";
    readonly purpose: "schedule" | "download";
    readonly signal?: AbortSignal;
  },
): Promise<void> {
  const program = fileURLToPath(codeFile("backup-process", import.meta.url));
  await promisify(execFile)(process.execPath, [program, data, file, priority, purpose], { signal });
}
