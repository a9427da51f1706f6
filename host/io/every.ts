/** Work that comes again and again, and keeps no process alive. */
import type { Clock, Dispose } from "./seams.ts";

export function every(intervalMs: number, clock: Clock, call: () => void): Dispose {
  const arm = (): Dispose =>
    clock.alarm(
      intervalMs,
      () => {
        call();
        stop = arm();
      },
      { background: true },
    );
  let stop = arm();
  return () => stop();
}
