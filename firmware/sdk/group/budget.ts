/**
 * This board's share of the writes to flash. Each change makes every board write its record twice, which is 260 to 520 bytes.
 * The system allows 330 KB a day, which the flash survives for ten years. The boards of a group share 576 changes a day
 * equally, so that elections always find room.
 *
 * The record keeps what is spent. A board cannot know for how long it was off, so a restart gives it only one change back.
 */
import { identity, nowMs } from "./node";

const CHANGE_EVERY_MS: u32 = 150_000;
/** A further total in the same proposal adds only its entry to the record. */
const FURTHER_SHARE: u32 = 12;
/** An idle board writes its record when it has saved up so many changes, or a restart would take them away. */
const UNSAVED_CHANGES_MAX: u32 = 10;

/** The uptime until which the share is spent. */
let spentUntilMs: u64 = 0;
let savedDebtMs: u32 = 0;

export function spendChange(isFurther: bool): void {
  spentUntilMs = nowMs() + debtMs() + (isFurther ? costMs() / FURTHER_SHARE : costMs());
}

/** Returns how many changes the board has made ahead of its share, rounded up. */
export function spentChanges(): i32 {
  return (debtMs() + costMs() - 1) / costMs();
}

export function restoreDebt(ms: u32): void {
  savedDebtMs = ms;
  spentUntilMs = nowMs() + ms - min(ms, costMs());
}

/** Returns what the record keeps. */
export function debtToSave(): u32 {
  savedDebtMs = debtMs();
  return savedDebtMs;
}

export function isSavedDebtStale(): bool {
  return savedDebtMs > debtMs() + UNSAVED_CHANGES_MAX * costMs();
}

function debtMs(): u32 {
  return <u32>(spentUntilMs - min(spentUntilMs, nowMs()));
}

function costMs(): u32 {
  return identity.size * CHANGE_EVERY_MS;
}
