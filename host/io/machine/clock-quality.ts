/** Asks the operating system whether a time server keeps the machine's clock right. */
import { execFile } from "node:child_process";
import type { ClockQuality } from "../../../protocols/app-data.ts";
import type { Clock } from "../seams.ts";

/** Thousands of boards may ask within a minute, and each look starts a process. */
const KEPT_MS = 30_000;
const STEP_MS = 1000;
const TIMEOUT_MS = 3000;

/** Returns the function `quality` for a clock. An answer from before a step of the clock is never used after it. */
export function clockQualityOf(
  clock: Clock,
  show: () => Promise<string> = showTimedate,
): () => Promise<ClockQuality> {
  let last: { readonly atMs: number; readonly originMs: number; readonly text: Promise<string> } | undefined;
  const originMs = (): number => clock.wallMs() - clock.monotonicMs();
  const hasStepped = (fromMs: number): boolean => Math.abs(originMs() - fromMs) >= STEP_MS;
  return async () => {
    if (last === undefined || clock.monotonicMs() - last.atMs >= KEPT_MS || hasStepped(last.originMs))
      last = { atMs: clock.monotonicMs(), originMs: originMs(), text: show() };
    const asked = last;
    const lines = (await asked.text).split("\n");
    if (hasStepped(asked.originMs)) return "unknown";
    if (lines.includes("NTPSynchronized=yes")) return "synchronised";
    // With the time service turned off, a person sets the clock, and may well have set it right.
    return lines.includes("NTP=yes") ? "unsynchronised" : "unknown";
  };
}

/**
 * systemd reads the kernel's flag, which every time service sets. Node.js cannot read that itself. The text is empty
 * without systemd, as in a container.
 */
function showTimedate(): Promise<string> {
  return new Promise<string>((resolve) => {
    execFile("timedatectl", ["show"], { timeout: TIMEOUT_MS }, (error, text) => resolve(error ? "" : text));
  }).catch(() => "");
}
