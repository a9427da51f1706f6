/** Runs the board check over a serial port of this machine. */

import { systemClock } from "../../io/clock.ts";
import { systemRandom } from "../../io/random.ts";
import { openLink, thisComputer } from "../usb-boards.ts";
import { runChecks } from "./run-checks.ts";

type Options = Omit<Parameters<typeof runChecks>[0], "stream" | "clock" | "firstId">;

export async function checkPort(
  port: string,
  { onOpen, ...options }: Options & { onOpen(): void },
): ReturnType<typeof runChecks> {
  const stream = await openLink(thisComputer(), port);
  onOpen();
  return runChecks({ ...options, stream, clock: systemClock(), firstId: systemRandom().u32() >>> 1 });
}
