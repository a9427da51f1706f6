/** What the TypeScript front end defines for each app, in the code that it generates. */

/** The size of the heap, or 0 for an app that does not allocate after setup(). */
declare const HEAP_BYTES: u32;
/** The most memory that the app may have in its layout. */
declare const MEMORY_BYTES: u32;
/** This is 1 if the app must do without shortcuts that take flash. */
declare const SAVES_FLASH: u32;
/** Whether the app has the capability `log`. */
declare const HAS_LOG: bool;
/** Whether the app can catch an exception anywhere. */
declare const CATCHES: bool;
/** Whether a site also has the line that has called the function with a `throw`. */
declare const NOTES_CALLERS: bool;
/** Whether the app has its smallest form, which leaves out what only saves time. */
declare const IS_SMALLEST: bool;
/** The size of the root stack. */
declare const ROOT_BYTES: u32;
/** Whether every allocation collects, which tests of the collector ask for. */
declare const COLLECTS_ALWAYS: bool;
/** Returns the name of the file that a site is in, shortened to fit into an error record. */
declare function fileNameOf(site: u32): string;
declare function lineOf(site: u32): u32;
/** Shows the collector every root outside the root stack. */
declare function visitRoots(): void;
/** Returns the address of the table that collector.ts describes. */
declare function layouts(): u32;
/** Returns the address of the table of units that sdk/saved-notes.ts describes. */
declare function unitScales(): usize;
/** One of those units is a temperature. */
declare const NAMES_TEMPERATURE: bool;

/** This is defined only in an app whose arrays can have attachments (attachments.ts). */
declare const HAS_ATTACHMENTS: bool;
/** This is defined only in an app that uses a WeakMap or a WeakSet (weak.ts). */
declare const HAS_WEAK_ENTRIES: bool;
/** The id of an ArrayBuffer. This is defined only in an app that compares them (values.ts). */
declare const BUFFER_ID: u32;
/** This is defined only in an app that calls `appendUnit` (strings.ts). */
declare const HAS_GROWING_TEXT: bool;
/** The build defines this only for an app with large tables, in either language (sdk/large-tables.ts). */
declare const LARGE_TABLES: i32;
/** This is defined only in an app that powers down (sdk/retained.ts). */
declare const POWERS_DOWN: bool;
/** A digest of the generated code. It is defined only in an app that powers down. */
declare const BUILD_DIGEST: u32;
