/** Writes a device's corrections to the log. */
import { requestError } from "../../../../protocols/error.ts";
import { CORRECTIONS_MAX, type Correction } from "../../../model/service/consumption.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/** Resolves when the correction is on disk and applies. Rejects with REQUEST_INVALID if there is no room for it. */
export async function storeCorrection(
  host: GatewayHost,
  device: string,
  correction: Correction,
): Promise<Correction> {
  if (!correction.undone && (host.row(device)?.corrections?.length ?? 0) >= CORRECTIONS_MAX)
    throw requestError(
      `${device} has the maximum of ${CORRECTIONS_MAX} corrections. Repair the meter, or connect it under a new id.`,
    );
  await host.appender.durable(host.appender.append({ type: "edit", edit: { correction } }, { device }));
  await host.projection.idle();
  return correction;
}
