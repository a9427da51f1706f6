/** The processes of `tardi start` end with it, however it ends: their input is a pipe that it holds. */

export const LIFELINE = "TARDIGRADE_LIFELINE";

/** Does nothing in a process that somebody else has started. */
export function endWithStarter(): void {
  if (process.env[LIFELINE] === undefined) return;
  process.stdin.once("end", () => {
    // On Windows, a real SIGTERM would end the process without calling its listeners.
    if (!process.emit("SIGTERM", "SIGTERM")) process.kill(process.pid, "SIGTERM");
  });
  process.stdin.resume().unref?.();
}
