/**
 * A component shares the system's tables with the C program around it (firmware/component/declarations.c).
 *
 * The program's metrics come first, so that a reading in the outbox keeps its name whatever happens to the app. Its
 * states and commands come last, because an app counts its own from 0. They are declared again after each setup().
 */
import { hal_has_app, hal_program_count } from "./hal";
import { IS_COMPONENT } from "./sizes";

/** What hal_program_count() counts. */
export const PROGRAM_METRICS: u32 = 0;
export const PROGRAM_STATES: u32 = 1;
export const PROGRAM_COMMANDS: u32 = 2;
export const PROGRAM_DESCRIPTION_BYTES: u32 = 3;
export const PROGRAM_CALL_BYTES: u32 = 4;
/** This is no count, but the bits that the program adds to the capabilities of the hello. */
export const PROGRAM_CAPABILITIES: u32 = 5;
/** This is 1 once the running app has called a function that the program lacks. */
export const PROGRAM_MISSES: u32 = 6;

/** No app has these addresses. At them, hal_app_read() gives the program's bytes (firmware/component/program.h). */
export const TEXT_AT: usize = 0x4000_0000;
export const UNIT_AT: usize = TEXT_AT + 1;
export const DESCRIPTIONS_AT: usize = TEXT_AT + 2;
export const CALLS_AT: usize = TEXT_AT + 3;

/** This is a constant 0 in the other builds, whose compiler then drops the code for a program. */
export function programCount(what: u32): u32 {
  return IS_COMPONENT ? hal_program_count(what) : 0;
}

/** This is a constant in each build. Without an app, the compiler drops pins, timers and recordings. */
export function hasApp(): bool {
  return !IS_COMPONENT || hal_has_app() != 0;
}

/**
 * Looks for a name that one of the first `split` of a table's `count` entries shares with a later one. It returns that
 * name's address times 256 plus its length, or 0. `table` is the
 * address of the first entry's length, and its name begins `gap` bytes behind that.
 */
export function sharedName(table: usize, entryBytes: usize, gap: usize, split: u32, count: u32): u32 {
  const middle = table + split * entryBytes;
  for (let one = table; one < middle; one += entryBytes)
    for (let other = middle; other < table + count * entryBytes; other += entryBytes)
      if (load<u8>(one) == load<u8>(other) && memory.compare(one + gap, other + gap, load<u8>(one)) == 0)
        return ((<u32>(one + gap)) << 8) | load<u8>(one);
  return 0;
}
