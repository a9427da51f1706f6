/**
 * The recorder's parts of an app's memory. Its status has a fixed address, so that the system finds it without calling the app. The
 * recording lies at the end, because a Pico's loader works in the first kilobytes while the board restarts after a hang.
 * protocols/recording.ts draws the recording, and has the same numbers.
 *
 *   128 status | the previous result of each import | the app's data and heap | the recording: header, records
 */
export const STATUS: usize = 128;
export const MAGIC: u32 = 0x43455254;
export const IMPORTS_MAX: u32 = 96;
export const STATUS_BYTES: u32 = 48;
export const PREVIOUS: usize = STATUS + STATUS_BYTES;
export const APP_DATA: usize = PREVIOUS + 8 * IMPORTS_MAX;
export const HEADER_BYTES: u32 = 36;

/** These are offsets in the status. A recording's header begins as a copy of it. */
export const CURSOR: usize = 4;
export const BUILD: usize = 8;
export const HASH: usize = 12;
export const NEEDED_BYTES: usize = 16;
export const STATE: usize = 20;
export const IS_IN_CALLBACK: usize = 21;
/** The system sets this while it sends the recording of a running app. The records then stay where they are. */
export const IS_HELD: usize = 22;
/** The address of the recording, where the app's own memory ends. */
export const RECORDING: usize = 36;

/** Only the header has these. */
export const CAUSE: usize = 23;
export const UPTIME: usize = 24;
export const BOOT: usize = 32;
