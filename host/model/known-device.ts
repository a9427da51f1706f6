/** Looks up the device that a request names. */
import { TardigradeError } from "../../protocols/error.ts";
import type { DeviceSummary } from "./service/devices.ts";
import type { GatewayService } from "./service/service.ts";

/** Throws DEVICE_UNKNOWN. */
export function knownDevice(service: Pick<GatewayService, "device">, id: string): DeviceSummary {
  const device = service.device(id);
  if (device !== undefined) return device;
  throw new TardigradeError("DEVICE_UNKNOWN", `No device ${id.slice(0, 40)} has connected to this gateway.`, {
    context: { device: id },
  });
}
