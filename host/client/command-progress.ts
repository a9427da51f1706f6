/** Asks a gateway how far a device is with a command, while the caller waits for the result. */
import { ignoring, OUTAGES } from "../../protocols/dropped-errors.ts";
import { systemClock } from "../io/clock.ts";
import type { Clock, Dispose } from "../io/seams.ts";
import type { BridgeClient } from "./bridge-client.ts";

const POLL_MS = 500;

/** Calls `onProgress` with each new percentage of the command that has this key. */
export function followProgress(
  bridge: Pick<BridgeClient, "request">,
  { device, idempotencyKey }: { readonly device: string; readonly idempotencyKey: string },
  onProgress: (percent: number) => void,
  clock: Clock = systemClock(),
): Dispose {
  let last: number | undefined;
  let isOver = false;
  const poll = async (): Promise<void> => {
    // The command's own request reports any failure.
    const running = await bridge
      .request("commands/running", { device, idempotencyKey })
      .catch(ignoring(OUTAGES, "DEVICE_UNKNOWN", "FORBIDDEN"));
    if (isOver || running === undefined) return;
    const percent = running[0]?.percent;
    if (percent !== undefined && percent !== last) onProgress(percent);
    last = percent;
    cancel = clock.alarm(POLL_MS, () => void poll());
  };
  let cancel = clock.alarm(POLL_MS, () => void poll());
  return () => {
    isOver = true;
    cancel();
  };
}
