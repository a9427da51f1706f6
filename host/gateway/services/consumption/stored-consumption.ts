/** A meter's consumption from a gateway's history, also after its device has been removed. */
import type { Steps } from "../../../core/steps.ts";
import { LAST_RESET_PART } from "../../../model/device-model.ts";
import type { Consumption, ConsumptionQuery } from "../../../model/service/consumption.ts";
import type { MetricSummary } from "../../../model/service/devices.ts";
import { TIME_MS_MAX } from "../../../store/history/history.ts";
import { stateChanges } from "../../data/state/state-history.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { consumptionOf } from "./calculation.ts";

export function* storedConsumption(
  host: GatewayHost,
  query: ConsumptionQuery,
  metric: MetricSummary,
): Steps<Consumption> {
  const corrections = host.row(query.device)?.corrections ?? [];
  return yield* consumptionOf(host, query, metric, {
    corrections: corrections.filter((one) => one.metric === metric.name && !one.undone),
    resetsMs: yield* resetsOf(host, query.device, metric),
  });
}

/** Returns when the state with a total's last reset has changed. Its first value is no change. */
function* resetsOf(
  host: GatewayHost,
  device: string,
  { name, field = name }: MetricSummary,
): Steps<number[]> {
  const row = host.row(device);
  const state = row?.model?.states?.find((one) => one.field === `${field} ${LAST_RESET_PART}`)?.name;
  if (row === undefined || state === undefined) return [];
  const resetsMs: number[] = [];
  let last: unknown = null;
  for (let fromMs: number | undefined = 0; fromMs !== undefined;) {
    const { changes, nextMs } = stateChanges(host, row, { state, fromMs, toMs: TIME_MS_MAX });
    for (const { timeMs, value } of changes) {
      if (value !== null && last !== null && value !== last) resetsMs.push(timeMs);
      last = value ?? last;
    }
    fromMs = nextMs;
    yield;
  }
  return resetsMs;
}
