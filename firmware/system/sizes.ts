/**
 * The sizes of the system's tables and buffers. The compact build, for a board with 16 KB of RAM, has smaller
 * ones. It still receives every message that the protocol allows, so a gateway need not know the difference.
 * boards/definitions/app-limits.ts has the limits that an app can run into.
 */
import * as protocol from "../../assembly/codec/schema.generated";
import * as token from "../../assembly/codec/token";

export const IS_COMPACT: bool = isDefined(COMPACT_SYSTEM);
/** The large build also has room for an app with large tables (large-tables.ts). */
export const IS_LARGE: bool = isDefined(LARGE_SYSTEM);
/** The build for a component also serves the C program around it (program.ts). */
export const IS_COMPONENT: bool = isDefined(COMPONENT_SYSTEM);

export const METRICS_MAX: i32 = IS_COMPACT ? 8 : protocol.METRICS_MAX;
export const DECLARED_ARGS_MAX: i32 = IS_COMPACT ? 4 : protocol.DECLARED_ARGS_MAX;
export const SHADOW_ENTRIES_MAX: i32 = IS_COMPACT ? 8 : protocol.SHADOW_ENTRIES_MAX;
export const SHADOW_TEXTS_MAX: i32 = IS_COMPACT ? 2 : protocol.SHADOW_TEXTS_MAX;
export const STATE_DESCRIPTIONS_BYTES_MAX: i32 = IS_COMPACT ? 192 : protocol.STATE_DESCRIPTIONS_BYTES_MAX;
export const PINS_MAX: i32 = IS_COMPACT ? 16 : protocol.PINS_MAX;

/** A batch that has this many readings is sent, and the next one begins. */
export const READINGS_MAX: i32 = IS_COMPACT ? 16 : protocol.READINGS_MAX;
export const MESSAGE_WINDOW_MAX: i32 = IS_COMPACT ? 4 : protocol.MESSAGE_WINDOW_MAX;

/** In the compact build, a full crash log has the most tokens. */
export const TOKENS_MAX: i32 = IS_COMPACT ? 83 : token.TOKENS_MAX;
/** The longest message that the system sends. In the compact build, that is a hello with full tables. */
export const SENT_BYTES_MAX: i32 = IS_COMPACT ? 920 : protocol.MESSAGE_BYTES_MAX;
/** Frames that wait for their receipt: a window of usual ones, or the longest. A hello is not held. */
export const HELD_BYTES: u32 = IS_COMPACT ? 632 : 1536;
/** The longest message that every link takes. A held frame adds 16 bytes, and sealing adds up to 33. */
export const CARRIED_BYTES_MAX: i32 = IS_COMPACT ? <i32>HELD_BYTES - 16 : protocol.MESSAGE_BYTES_MAX - 33;
