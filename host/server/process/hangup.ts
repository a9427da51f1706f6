/**
 * SIGHUP asks a server to read its files again. A terminal that closes sends it too, and whoever was begun
 * there ends with it: then the process has lost the terminal that it had. On Windows, the signal always
 * means that the console window is closing.
 */
import { closeSync, openSync } from "node:fs";

export interface Hangups {
  readonly terminalClosed: Promise<"signal">;
  /** What to do when asked; nothing until it is set. */
  reload: () => void;
}

export function listenForHangups(): Hangups {
  const closed = Promise.withResolvers<"signal">();
  const hangups: Hangups = { terminalClosed: closed.promise, reload: () => undefined };
  const hadTerminal = hasTerminal();
  process.on("SIGHUP", () => {
    if (process.platform === "win32" || (hadTerminal && !hasTerminal())) closed.resolve("signal");
    else hangups.reload();
  });
  return hangups;
}

function hasTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    return false;
  }
}
