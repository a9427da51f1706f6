/** A board's report of its resources, from the wire's whole numbers to the units that people use. */
import type { Resources } from "../../../protocols/messages.generated.ts";
import type { DeviceResources } from "../features/health/types.ts";

const ZERO_CELSIUS_DECIKELVIN = 2732;

export function resourcesOf(message: Resources, timeMs: number): DeviceResources {
  const {
    kind: _kind,
    outboxPermille,
    processorPermille,
    temperatureDecikelvin,
    supplyMv,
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
  };
}
