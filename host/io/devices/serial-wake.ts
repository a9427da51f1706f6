/**
 * serialport 13 calls back from native code in a way that, since Node.js 26.4, lets no promise continue. Bytes that have
 * arrived would wait for the next timer (https://github.com/serialport/node-serialport/issues/3148).
 */
import type { SerialPort } from "serialport";
import type { Dispose } from "../seams.ts";

/** Windows has no event to listen to, so a timer does the same there. */
const WINDOWS_MS = 5;

const nothing = (): void => {};

/** Gives the event loop a callback of its own after each one of an open port, because promises continue after that. */
export function keepAwake({ port }: SerialPort): Dispose {
  if (port !== undefined && "poller" in port) {
    for (const event of ["readable", "writable"]) port.poller.on(event, () => setImmediate(nothing));
    return nothing;
  }
  const timer = setInterval(nothing, WINDOWS_MS).unref();
  return () => clearInterval(timer);
}
