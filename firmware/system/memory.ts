/**
 * The system's memory: everything has a fixed place, nothing allocates.
 *
 *   0 ............ data and globals of the compiler
 *   arena          scratch buffers and tables, handed out once at start by `reserve`
 *   RETAINED_BASE  what survives a warm reset: outbox header, twice, the open batch, the error monitor, what
 *                  outputs do without their app, the outbox's ring (outbox.ts draws them)
 *   + retainedBytes(), which is the board's to say: the more, the longer an outage the outbox covers
 *
 * The retained region lies at a fixed address above everything the start-up code initialises; a board keeps
 * those bytes over a warm reset (the virtual board copies them, a processor's start-up leaves them alone).
 */
import { hal_retained_bytes, hal_wake_sources } from "./hal";
import { IS_COMPACT, IS_LARGE } from "./sizes";

export const RETAINED_BASE: usize = IS_COMPACT ? 0x1c90 : IS_LARGE ? 0x4280 : 0x2a40;
/** Two headers and a ring that holds a few messages of the greatest length. */
const RETAINED_MIN: u32 = IS_COMPACT ? 0xa00 : 0x1000;
const RETAINED_MAX: u32 = 0xc000;

let next: usize = 0;

/**
 * Bytes from RETAINED_BASE on that the board gives; traps when it gives too few. The answer is not kept in a variable,
 * so that it and all addresses behind the region are constants in a base.
 */
export function retainedBytes(): u32 {
  const retained = hal_retained_bytes() & ~7;
  if (retained < RETAINED_MIN || retained > RETAINED_MAX) unreachable();
  return retained;
}

/** Whether the app can have memory in that region (retained.ts). This is a constant in a base that cannot power down. */
export function canRetain(): bool {
  return !IS_COMPACT && hal_wake_sources() != 0;
}

/**
 * Hands out zeroed, 8-byte aligned memory at start, and traps if the arena is too small. No call may depend
 * on an answer of the board. The build starts the system without a board, and must meet that trap before any
 * board does.
 */
export function reserve(bytes: usize): usize {
  if (next == 0) next = (__heap_base + 7) & ~7;
  const at = next;
  next = (next + bytes + 7) & ~7;
  if (next > RETAINED_BASE) unreachable();
  return at;
}
