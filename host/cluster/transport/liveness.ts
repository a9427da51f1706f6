/**
 * Notices a connection that is dead although TCP has not said so. After a partition TCP waits up to two
 * minutes between retransmissions, and it never notices a peer that hangs, so both ends count for themselves.
 *
 * ```
 *   sender     messages, or a heartbeat in a tick without any   ──►   receiver
 *              ◄──   a heartbeat in each tick in which bytes arrived
 * ```
 * The receiver answers only what arrives, so a connection that carries one direction alone looks dead at both
 * ends. A slow connection looks alive as long as any bytes arrive, however many wait behind them.
 */

export const TICK_MS = 1_000;
/** Silence is counted in ticks, so that a process that was paused does not blame the other end. */
export const SILENT_TICKS_MAX = 5;
/**
 * The receiver can wait longer, because the sender's next connection replaces a dead one at once. Its limit
 * only frees the connections of a sender that never returns.
 */
export const RECEIVER_SILENT_TICKS_MAX = 60;
