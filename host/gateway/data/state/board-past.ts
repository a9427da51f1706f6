/** What the gateway keeps of one board's boots and crashes: its records, and the sums that outlast them. */
import type { ProgramFault } from "../../../../protocols/program-fault.ts";
import { withoutNumbers } from "../../../model/crashes/grouping.ts";
import {
  CRASH_LIMITS,
  type CrashReason,
  type EarlierLine,
  isCrash,
  isUnplanned,
  type RestartReason,
} from "../../../model/service/crashes.ts";

export interface Firmware {
  readonly app: string;
  /** It is empty if only the sequence number is known. */
  readonly version: string;
  /** It is 0 for firmware that was flashed by cable, and absent until the board has said it. */
  readonly sequence?: number | undefined;
  /** A crash of firmware that was flashed by cable has this, so that its release can be found. */
  readonly imageCrc?: number | undefined;
  readonly board: string;
  readonly revision?: string | undefined;
}

/** A crash as the board has reported it. Only its release can turn `detail` and `callers` into lines. */
export interface RawCrash {
  readonly place?: string | undefined;
  readonly message?: string | undefined;
  readonly callback?: string | undefined;
  readonly detail?: number | undefined;
  readonly callers?: readonly number[] | undefined;
  /** For a `throw`, the number of the line that has called its function, counted through all the app's files. */
  readonly callerSite?: number | undefined;
  readonly program?: ProgramFault | undefined;
}

export interface StoredRestart extends RawCrash {
  readonly timeMs: number;
  /** The first clock of the gateway's run that gave the time (run-clocks.ts). */
  readonly clock: number;
  readonly boot: number;
  readonly reason: RestartReason;
  readonly firmware: Firmware;
  /** What ran before this boot, if that was something else. */
  readonly former?: Firmware | undefined;
  readonly uptimeMs?: number | undefined;
  readonly times?: number | undefined;
  readonly before: readonly EarlierLine[];
}

export interface ReleaseSums extends Pick<Firmware, "app" | "version" | "sequence"> {
  sequence?: number | undefined;
  sinceMs: number;
  /** It lacks the time since the board's last hello. */
  runningMs: number;
  crashes: number;
  restarts: number;
  leastFreeHeapBytes?: number | undefined;
  leastFreeStackBytes?: number | undefined;
}

/** How often one crash has happened in one release. Its facts are those of the latest time. */
export interface CrashSums extends RawCrash {
  readonly reason: CrashReason;
  readonly firmware: Firmware;
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
}

/** The boot of the board's last hello. */
export interface PresentBoot {
  readonly life: number;
  readonly boot: number;
  readonly originMs: number;
  readonly firmware: Firmware;
  /** The running time is counted up to this uptime. */
  readonly countedMs: number;
  readonly isStopped: boolean;
}

/** An app in TypeScript says the line and the message of its failure in two records before its trap. */
export interface Announcement extends Pick<RawCrash, "place" | "message" | "callerSite"> {
  readonly reason: CrashReason;
  readonly boot: number;
  readonly seq: number;
  /** Where the index of the log has those records. */
  readonly entries: readonly string[];
}

export interface CrashTime {
  readonly boot: number;
  readonly uptimeMs: number;
}

export interface BoardPast {
  /** The number of records ever written. A record's slot is its number modulo the limit. */
  written: number;
  /** For each slot, what its record is about, so that a later message finds it without reading them all. */
  readonly subjects: string[];
  /** The time and the clock of the newest record. */
  lastMs?: number;
  clock?: number;
  present?: PresentBoot;
  announcement?: Announcement | undefined;
  /** The count in the board's last APP_TRAP. Firmware of 0.6.0 leaves some of those records out. */
  traps?: { readonly boot: number; readonly count: number };
  /** The latest crashes whose recordings the board has dropped. It may say so before their records arrive. */
  unrecorded?: readonly CrashTime[];
  releases: ReleaseSums[];
  crashes: CrashSums[];
}

export function newPast(): BoardPast {
  return { written: 0, subjects: [], releases: [], crashes: [] };
}

/** Returns whether the record is of the crash at that time. The record of a hang has the number of the boot after it. */
export function isCrashAt({ reason, boot, uptimeMs }: StoredRestart, crash: CrashTime): boolean {
  if (reason === "hang") return crash.boot === boot - 1;
  return isCrash(reason) && crash.boot === boot && crash.uptimeMs === uptimeMs;
}

export function isSameFirmware(a: Pick<Firmware, "app" | "version" | "sequence">, b: Firmware): boolean {
  return a.app === b.app && (a.version && b.version ? a.version === b.version : a.sequence === b.sequence);
}

export function sumsOf(past: BoardPast, firmware: Firmware, timeMs: number): ReleaseSums {
  const { app, version, sequence } = firmware;
  let sums = past.releases.find((one) => isSameFirmware(one, firmware));
  if (sums === undefined) {
    sums = { app, version, sinceMs: timeMs, runningMs: 0, crashes: 0, restarts: 0 };
    const present = past.present?.firmware;
    const oldest = past.releases.findIndex((one) => present === undefined || !isSameFirmware(one, present));
    if (past.releases.length >= CRASH_LIMITS.releases) past.releases.splice(oldest, 1);
    past.releases.push(sums);
  }
  sums.sequence = sequence ?? sums.sequence;
  return sums;
}

function faultKey(program: ProgramFault | undefined): string | undefined {
  return program && [program.version, program.buildId, program.pc || program.thread].join();
}

/** Adds a record to the sums. With a `sign` of -1, it takes back one that is about to be corrected. */
export function count(past: BoardPast, record: StoredRestart, sign: 1 | -1): void {
  const { reason, firmware, timeMs, place, message, callback, detail, callers, callerSite, program } = record;
  const times = sign * (record.times ?? 1);
  if (isUnplanned(reason)) sumsOf(past, firmware, timeMs).restarts += times;
  if (!isCrash(reason)) return;
  // A program without an app reports its own name and version as those of its app.
  const isOfRelease =
    reason !== "program" || (program?.name === firmware.app && program.version === firmware.version);
  if (isOfRelease) sumsOf(past, firmware, timeMs).crashes += times;
  const known = past.crashes.find(
    (one) =>
      one.reason === reason &&
      isSameFirmware(one.firmware, firmware) &&
      one.callerSite === callerSite &&
      faultKey(one.program) === faultKey(program) &&
      // The further callers of one place may differ, and a trap's detail contains the first of them.
      (one.place ?? one.detail ?? one.callback) === (place ?? detail ?? callback) &&
      withoutNumbers(one.message) === withoutNumbers(message),
  );
  const others = past.crashes.filter((one) => one !== known);
  const total = (known?.count ?? 0) + times;
  const [firstMs, lastMs] = [
    Math.min(known?.firstMs ?? timeMs, timeMs),
    Math.max(known?.lastMs ?? timeMs, timeMs),
  ];
  const latest = { reason, firmware, place, message, callback, detail, callers, callerSite, program };
  const facts = known !== undefined && sign < 0 ? known : latest;
  past.crashes =
    total <= 0
      ? others
      : [...others, { ...facts, count: total, firstMs, lastMs }].slice(-CRASH_LIMITS.crashes);
}
