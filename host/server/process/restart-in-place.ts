/** Restarts the process in place: with a small nursery, or to be rid of what does not end. */
import { SMALL_GROWTH_FLAG } from "../../io/machine/small-heap.ts";

/**
 * These flags are fixed when the process begins, so the process begins again with them, in place.
 *
 * - The young generation must be large enough for messages to die in it while they wait for a shared sync.
 *   Node's default is several times larger, and mostly holds garbage. A quiet gateway's shrinks by itself.
 * - Because messages wait, V8 would take them for long-lived, and allocate them in the old generation.
 * - V8's four helper threads cost memory that one does not.
 * - Left alone, the heap grows to four times what lives in it.
 * - Left alone, V8 keeps the machine code of functions that have run only during the start.
 */
const FLAGS = [
  "--max-semi-space-size=16",
  "--no-allocation-site-pretenuring",
  "--v8-pool-size=1",
  SMALL_GROWTH_FLAG,
  "--flush-baseline-code",
];
/**
 * Left to itself, glibc serves large buffers from its heap once one of them has been freed. Whether 17 MB of
 * them that are never used stay resident then depends on when the collector ran. At 128 KB, and not 4 MB,
 * what the start has freed goes back too: 9 MB. With an arena for each thread, every thread that has once
 * written a checkpoint would keep its own pages: 40 MB with 4,900 devices.
 */
const MALLOC = {
  MALLOC_ARENA_MAX: "1",
  MALLOC_MMAP_THRESHOLD_: String(2 ** 17),
  MALLOC_TRIM_THRESHOLD_: String(2 ** 17),
};

/** Called before anything large is loaded. */
export function becomeSmall(): void {
  const isSet =
    process.execArgv.some((argument) => argument.startsWith("--max-semi-space-size")) ||
    process.env.NODE_OPTIONS?.includes("semi-space");
  if (isSet || process.platform === "win32" || process.execve === undefined) return;
  process.execve(
    process.execPath,
    [process.execPath, ...FLAGS, ...process.execArgv, ...process.argv.slice(1)],
    { ...MALLOC, ...process.env },
  );
}

/** Another command of ours in this process's place; where the system cannot do that, a supervisor must. */
export function becomeCommand(command: readonly string[]): void {
  const again = [process.execPath, ...process.execArgv, process.argv[1] ?? "", ...command];
  if (process.platform !== "win32") process.execve?.(process.execPath, again, process.env);
  process.exit(1);
}
