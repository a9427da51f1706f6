/** Decides which messages of a gateway reach a person, and when quiet hours are in their way. */
import { isLoopback } from "../../../api/access.ts";
import type { Config } from "../../../config/load.ts";
import { defaultsOf } from "../../../model/alerts/receiver-config.ts";
import type { RecurringWindow } from "../../../model/alerts/settings.ts";

const MINUTE_MS = 60_000;
const DAY_MINUTES = 1440;

/** A topic or a plain webhook feeds a program. A template, reminders or Alertmanager show that people read it. */
export function reachesPeople({ alerts }: Config, name: string): boolean {
  const receiver = alerts.receivers.find((one) => one.name === name);
  if (receiver === undefined) return false;
  return (
    defaultsOf(receiver).isForPeople || receiver.type === "alertmanager" || receiver.template !== undefined
  );
}

/** A watchdog on the gateway's own machine dies with it. */
export function isWatchdogLocal({ heartbeat }: Config): boolean {
  const host = URL.parse(heartbeat?.url ?? "")?.hostname;
  return host !== undefined && isLoopback(host.replace(/^\[|\]$/g, ""));
}

/** Moves the windows so that all begin now. That is the worst moment for a failure, and it comes every week. */
export function beginningAt(windows: readonly RecurringWindow[], nowMs: number): readonly RecurringWindow[] {
  const now = Math.floor(nowMs / MINUTE_MS);
  return windows.map(({ days: _, ...window }) => ({
    ...window,
    timeZone: "UTC",
    from: timeOf(now),
    to: timeOf(now + DAY_MINUTES + minutesOf(window.to) - minutesOf(window.from)),
  }));
}

function minutesOf(time: string): number {
  const [hours = 0, minutes = 0] = time.split(":").map(Number);
  return 60 * hours + minutes;
}

function timeOf(minutes: number): string {
  return new Date(minutes * MINUTE_MS).toISOString().slice(11, 16);
}
