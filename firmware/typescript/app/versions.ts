/**
 * Updates of saved values. One rule covers all kinds: a value that another version has saved must fit this one, after
 * its unit is converted and the app's `migrate` has had its turn. If it does not, the trial fails.
 *
 * A rollback cannot fail. So before a release first changes a value, it keeps the entry as it was, for an older version
 * that does not accept the new value. These numbers are noted beside a value (sdk/saved-notes.ts):
 *
 *   ^   the release that has kept that copy
 *   <   the digest of the value under the former name, when it was last taken over
 *   !   the digest of a value that did not fit outside a trial. The board has run without it since, so it fails no trial.
 */
import { announceObject, notedNumber, noteNumber, reportUnfit, runningRelease } from "../library/primitives";

const COPIED_BY = 0x5e;
const TAKEN_OVER = 0x3c;
const GIVEN_UP = 0x21;

/** What the build is told about the value that was named last. boards/toolchain/rehearsal/needs.ts has the same numbers. */
const NAME = 32;
export const UNIT = 33;
const WAS_NAMED = 34;
export const WAS_UNIT = 35;
const MIGRATES = 36;
export const HAS_CHECK = 37;
export const IS_SHARED = 38;
export const REFERENCE = 39;
export const WAS_REFERENCE = 40;
export const FORM_BYTES = 41;
export const FORM = 42;
export const IS_TOTAL = 44;
/** The next WAS_UNIT is that of this column. */
export const COLUMN = 45;
/** These come with the name of the app's group of boards, and not with a value. */
export const GROUP_OF_THREE = 46;
export const GROUP_OF_FIVE = 47;

/** These options say how a value was saved by earlier versions of the app. */
export interface FormerOptions<Saved, Value> {
  /**
   * The name under which earlier versions have saved the value. That one stays in flash, for a rollback. With "day", a
   * record also takes its field `from` from the setting that users have seen as `dayFrom`.
   */
  readonly wasNamed?: string;
  /** The unit of a value that an earlier version of the app has saved without one. */
  readonly wasUnit?: string;
  /**
   * Gets a saved value that does not fit this declaration, or that has the former name, and returns the new one. A known
   * unit is converted before. If the result does not fit either, or is undefined, the update fails its trial.
   */
  readonly migrate?: (saved: Saved) => Value | undefined;
}

export function announceSaved(name: string, options: FormerOptions<never, unknown> | undefined): void {
  announceObject(NAME, name);
  announceText(WAS_NAMED, options?.wasNamed);
  announceText(WAS_UNIT, options?.wasUnit);
  if (options?.migrate !== undefined) announceObject(MIGRATES, name);
}

export function announceText(what: number, text: string | undefined): void {
  if (text !== undefined) announceObject(what, text);
}

export function isOnTrial(): boolean {
  return runningRelease() < 0;
}

/** Reports a saved value that does not fit, which fails a trial. */
export function refuseSaved(name: string, digest: number): void {
  if (!isOnTrial()) noteNumber(name, GIVEN_UP, digest);
  else if (notedNumber(name, GIVEN_UP) === digest) return;
  reportUnfit(name);
}

/** Returns whether this release must copy the entry before it changes it. */
export function needsCopy(name: string): boolean {
  return notedNumber(name, COPIED_BY) < Math.abs(runningRelease());
}

/** Returns whether a later release has copied the entry, and has then been rolled back. */
export function hasCopy(name: string): boolean {
  return notedNumber(name, COPIED_BY) > Math.abs(runningRelease());
}

/** Call it after making the copy, and after the first write that follows a rollback. */
export function noteCopy(name: string): void {
  const release = Math.abs(runningRelease());
  if (notedNumber(name, COPIED_BY) !== release) noteNumber(name, COPIED_BY, release);
}

/** Returns whether the value under the former name is new. An older version may have changed it after a rollback. */
export function isNotTakenOver(name: string, digest: number): boolean {
  return notedNumber(name, TAKEN_OVER) !== digest;
}

export function noteTakenOver(name: string, digest: number): void {
  noteNumber(name, TAKEN_OVER, digest);
}
