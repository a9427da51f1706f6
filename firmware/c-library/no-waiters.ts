/**
 * Takes the place of assembly/lockfree/event.ts in the C library. No thread sleeps on a ring there, because
 * the program wakes its tasks by its own means.
 */
export const EVENT_BYTES: usize = 64;

export function eventSignal(_at: usize): void {}
