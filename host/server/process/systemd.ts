/**
 * sd_notify(3) for a unit of Type=notify. Node has no datagram sockets of that kind, so systemd-notify sends.
 */
import { execFile } from "node:child_process";
import { note } from "../../terminal/output.ts";

const SEND_MS = 10_000;

export interface Supervised {
  /** The watchdog is fed from now on, while the event loop turns and `isLive`. */
  ready(status: string, isLive: () => boolean): void;
  /** Between two lives of the gateway in one process. */
  restarting(): void;
}

export function systemd(): Supervised {
  const { NOTIFY_SOCKET, WATCHDOG_USEC } = process.env;
  let mayFeed = (): boolean => true;
  const send = (...lines: readonly string[]): void => {
    if (!NOTIFY_SOCKET) return;
    execFile("systemd-notify", lines, { timeout: SEND_MS }, (error) => {
      if (error) note(`could not send ${lines[0]} to systemd: ${error.message}`);
    });
  };
  const watchdogMs = Number(WATCHDOG_USEC) / 1000;
  if (watchdogMs > 0) setInterval(() => mayFeed() && send("WATCHDOG=1"), watchdogMs / 3).unref();
  return {
    ready: (status, isLive) => {
      mayFeed = isLive;
      send("READY=1", `STATUS=${status}`);
    },
    restarting: () => {
      mayFeed = () => true;
    },
  };
}
