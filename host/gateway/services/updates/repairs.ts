/** Logs the repairs that a board's loader has made. The board counts them in flash, so none is missed. */
import type { UpdateStatus } from "../../../../protocols/messages.generated.ts";
import { UPDATE_STATES } from "../../../../protocols/table.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

export function repairReporter(host: GatewayHost): (device: string, status: UpdateStatus) => void {
  /** The device's row lags behind the log, so a second status could report the same repair again. */
  const reported = new Map<string, number>();
  return (device, { state, repairs = 0 }) => {
    if (UPDATE_STATES[state] === "restarting") return;
    const stored = host.row(device)?.firmware?.repairs ?? 0;
    const times = repairs - Math.max(stored, reported.get(device) ?? 0);
    if (repairs === stored) reported.delete(device);
    else reported.set(device, repairs);
    if (times <= 0) return;
    const message =
      `The loader of ${device} found its firmware damaged, and repaired it from the second copy ` +
      `(repair ${repairs} on this board). If this recurs, check the power supply or replace the board.`;
    host.monitor.report("IMAGE_REPAIRED", { component: "updates", device, message, times });
  };
}
