/** Interface of a segment log. */
import type { Clock, Disk, Dispose, Logger, Meter, Random } from "../io/seams.ts";
import type { LogDamage } from "./recovery.ts";
import type { LogPage, OnDamage } from "./segment-reader.ts";

export interface SegmentLogOptions {
  readonly disk: Disk;
  readonly folder: string;
  readonly clock: Clock;
  /** Gives the log its identity, which no payload can guess. */
  readonly random?: Random;
  /** Size of new segments, a multiple of 512; 16 MiB by default. */
  readonly segmentBytes?: number;
  /** Segments grow up to this size while introductions take much of them. By default they do not grow. */
  readonly segmentBytesMax?: number;
  /** Large batches in grown segments are compressed. By default none is. */
  readonly compresses?: boolean;
  /** A batch is closed at this size; 256 KiB by default. A larger record gets a batch of its own. */
  readonly batchBytesMax?: number;
  /** Appended and not yet synced; beyond it append() throws QUEUE_FULL. 16 MiB by default. */
  readonly pendingBytesMax?: number;
  /** Largest record; append() throws RECORD_OVERSIZE beyond it. As much as a segment takes by default. */
  readonly recordBytesMax?: number;
  /** After so long without appends the last batch is proven by an empty one; 5 s by default. */
  readonly proofIdleMs?: number;
  /** After each commit, so that fewer and larger ones spare a flash card; none by default. */
  readonly syncPauseMs?: number;
  /** Between two attempts on a full disk; 1 s by default. */
  readonly fullRetryMs?: number;
  /**
   * What becomes of damage to what had been synced: `refuse`, the default, ends the start with LOG_CORRUPT
   * and changes nothing; `skip` keeps and reads all that is whole.
   */
  readonly onDamage?: "skip" | "refuse";
  /**
   * Everything below this offset was once synced, as a reader knows who got that far. What is missing is
   * damage then, and no torn tail.
   */
  readonly syncedEnd?: number;
  /**
   * Opening does not read the segments that end before this offset. Each is checked before its first read, or
   * by the report's checkRest(). Their damage is skipped.
   */
  readonly checkedFrom?: number;
  /**
   * Closing the log notes its `syncedEnd` for the next start, which can then tell if the last sector is lost.
   */
  readonly notesEnd?: boolean;
  /**
   * Asked before a record that has a subject is written: what the segment that begins at `base` needs to know
   * of it first. It is written right before, in the same segment.
   */
  readonly introduce?: (subject: string, base: number) => Uint8Array | undefined;
  readonly meter?: Meter;
  readonly logger?: Logger;
}

export interface OpenReport {
  readonly segments: number;
  readonly records: number;
  /** Unsynced bytes that were cut off the end. */
  readonly tornBytes: number;
  /** What had been synced and cannot be read any more; everything else is there. */
  readonly damage: readonly LogDamage[];
  /** Resolves with the damage before `checkedFrom`. It is absent if opening has read all segments. */
  readonly checkRest?: (() => Promise<readonly LogDamage[]>) | undefined;
}

/** `full`: nothing is committed until the disk has room. */
export type LogState = "ok" | "full";

export interface SegmentLog {
  readonly openReport: OpenReport;
  /** Drawn when the log was made, and the same as long as it lasts; 0 for one that was made without dice. */
  readonly id: number;
  /** Offset at which the oldest record may stand. */
  readonly start: number;
  /** Offset that the next record is going to have, or less. */
  readonly end: number;
  /** Records below this offset are durable. */
  readonly syncedEnd: number;
  readonly state: LogState;
  /** The pause after each commit. It may be changed at any time. */
  syncPauseMs: number;
  readonly pendingBytes: number;
  /** The longest record that append() takes. */
  readonly recordBytesMax: number;
  /** What append() lets wait for the disk: a record counts with four bytes more than it has. */
  readonly pendingBytesMax: number;
  /**
   * Copies the record into the log and returns its offset; it is durable when syncedEnd is above that. Throws
   * QUEUE_FULL, RECORD_OVERSIZE, or the error that ended the log. `subject` is who it is about.
   */
  append(payload: Uint8Array, subject?: string): number;
  /** Like append(), but the record may stay in memory until the next commit(), append() or close(). */
  stage(payload: Uint8Array, subject?: string): number;
  /** Begins to write and sync the staged records. */
  commit(): void;
  /** Some staged records are not being written yet. */
  readonly isFilling: boolean;
  /** What the listener stages shares the sync that is about to begin. */
  beforeCommit(listener: () => void): Dispose;
  onDurable(listener: (syncedEnd: number) => void): Dispose;
  /** Resolves when the record at `offset` is durable. For hot paths onDurable() is cheaper. */
  durable(offset: number): Promise<void>;
  onState(listener: (state: LogState) => void): Dispose;
  /**
   * The log ended by an error, DISK_SYNC mostly. The process should end: a restart finds what is on the disk.
   */
  onFatal(listener: (error: Error) => void): Dispose;
  /**
   * Durable records from `from` on, at least one where there is one, then up to `limitBytes`. An offset below
   * `start` reads from `start`: who must not miss records compares the two. With `onDamage`, damaged
   * batches are skipped and reported. Without it, damage since the log was opened rejects with LOG_CORRUPT.
   */
  read(from: number, limitBytes: number, onDamage?: OnDamage): Promise<LogPage>;
  /** Offset from which the log holds its newest `bytes`. Offsets that a damaged log skipped take no room. */
  startOfNewest(bytes: number): number;
  /** Removes whole segments below `offset`, durably. The newest segment always stays. */
  removeBefore(offset: number): Promise<void>;
  /** Commits what is pending, proves the last batch and lets the folder go. */
  close(): Promise<void>;
}

export const LOG_DEFAULTS = {
  segmentBytes: 16 * 1024 * 1024,
  batchBytesMax: 256 * 1024,
  pendingBytesMax: 16 * 1024 * 1024,
  proofIdleMs: 5_000,
  fullRetryMs: 1_000,
} as const;
