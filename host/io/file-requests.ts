/**
 * Tells whether this thread waits for the file system. `process.getActiveResourcesInfo()` cannot, because it
 * leaves out `readFile`, `writeFile` and `cp`.
 */
import { createHook } from "node:async_hooks";

const pending = new Set<number>();
const forget = (id: number): void => void pending.delete(id);
const hook = createHook({
  trackPromises: false,
  init: (id, type) => {
    if (type.startsWith("FSREQ") || type === "FILEHANDLECLOSEREQ") pending.add(id);
  },
  after: forget,
  // A request with a wrong argument is never answered.
  destroy: forget,
});

/** Requests that began before the first call are not seen. */
export function watchFileRequests(): void {
  hook.enable();
}

export function hasFileRequests(): boolean {
  return pending.size > 0;
}
