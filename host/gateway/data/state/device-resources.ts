/** A board's report of its resources, from the wire's whole numbers to the units that people use. */
import type { Resources } from "../../../../protocols/messages.generated.ts";
import type { DeviceResources } from "../../../model/service/health.ts";

/** At this signal strength or below, Wi-Fi loses many packets. */
export const WEAK_SIGNAL_DBM = -85;
const ZERO_CELSIUS_DECIKELVIN = 2732;

export function resourcesOf(message: Resources, timeMs: number): DeviceResources {
  const {
    kind: _kind,
    outboxPermille,
    processorPermille,
    temperatureDecikelvin,
    supplyMv,
    signalMinusDbm,
    ...counts
  } = message;
  return {
    timeMs,
    ...counts,
    outboxShare: outboxPermille / 1000,
    ...(processorPermille === undefined ? {} : { processorShare: processorPermille / 1000 }),
    ...(temperatureDecikelvin === undefined
      ? {}
      : { temperatureC: (temperatureDecikelvin - ZERO_CELSIUS_DECIKELVIN) / 10 }),
    ...(supplyMv === undefined ? {} : { supplyV: supplyMv / 1000 }),
    ...(signalMinusDbm ? { signalDbm: -signalMinusDbm } : {}),
  };
}
