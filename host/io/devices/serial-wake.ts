/**
 * serialport 13 calls back from native code in a way that, since Node.js 26.4, lets no promise continue. Bytes that have
 * arrived would wait for the next timer (https://github.com/serialport/node-serialport/issues/3148).
 */
import type { EventEmitter } from "node:events";
import type { Dispose } from "../seams.ts";

/** Windows has no poller, so a timer does the same there. */
const WINDOWS_MS = 5;

const nothing = (): void => {};

/** Gives the event loop a callback of its own after each one of a port's poller, because promises continue after that. */
export function keepAwake(poller: EventEmitter | undefined): Dispose {
  if (poller !== undefined) {
    for (const event of ["readable", "writable"]) poller.on(event, () => setImmediate(nothing));
    return nothing;
  }
  const timer = setInterval(nothing, WINDOWS_MS).unref();
  return () => clearInterval(timer);
}
