/**
 * Tasmota's command TimedPower (CmndTimedPower in support_command.ino). A second one replaces the relay's
 * timer. Neither the command Power nor the button cancels it, but TimedPower without a payload does.
 */
import type { OffTimer } from "../decoder.ts";

/** The first release that has the command. */
const SINCE = { major: 13, minor: 4 };

export function hasTimedPower(version: string): boolean {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return major > SINCE.major || (major === SINCE.major && minor >= SINCE.minor);
}

/** `commands` is the topic below which the device takes commands. */
export function timedPower(commands: string, field: string): OffTimer | undefined {
  // Tasmota cancels by prefix, so the timer of relay 10 would be lost with that of relay 1.
  const relay = /^POWER([1-9]?)$/.exec(field)?.[1];
  if (relay === undefined) return undefined;
  const topic = `${commands}/TimedPower${relay || 1}`;
  return { start: (inMs) => [{ topic, payload: String(inMs) }], cancel: { topic, payload: "" } };
}
