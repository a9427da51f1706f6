/** What the TypeScript front end defines for each app, in the code that it generates. */

/** The size of the heap, or 0 for an app that does not allocate after setup(). */
declare const HEAP_BYTES: u32;
/** Whether the app has the capability `log`. */
declare const HAS_LOG: bool;
declare const FILE_COUNT: u32;
/** Returns the name of one of the app's files, shortened to fit into an error record. */
declare function fileName(index: u32): string;
