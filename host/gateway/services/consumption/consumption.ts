/** Answers for meters' consumption and corrections. The calculation is loaded when it is first needed. */

import { requestError } from "../../../../protocols/error.ts";
import { knownDevice } from "../../../model/known-device.ts";
import {
  type ConsumptionQuery,
  type ConsumptionService,
  type Correction,
  isMeter,
} from "../../../model/service/consumption.ts";
import type { MetricSummary } from "../../../model/service/devices.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import { correctionOf } from "./correcting.ts";
import { storeCorrection } from "./store-correction.ts";

const NAMED_MAX = 20;

export const consumption: Feature<keyof ConsumptionService> = (host) => {
  const correctionsOf = (device: string): readonly Correction[] =>
    host.row(knownDevice(host.queries, device).id)?.corrections ?? [];
  return {
    name: "consumption",
    answers: {
      consumption: async (query, options) => {
        const metric = meterOf(host, query);
        const { storedConsumption } = await import("./stored-consumption.ts");
        return host.longReads.run(storedConsumption(host, query, metric), options);
      },
      corrections: correctionsOf,
      correct: async (request) =>
        storeCorrection(host, request.device, correctionOf(host, request, meterOf(host, request))),
      undoCorrection: async (device, id, { by }) => {
        const found = correctionsOf(device).find((one) => one.id === id);
        if (found === undefined) {
          const message = `${device} has no correction "${id.slice(0, 40)}". \`tardi corrections list ${device}\` shows them.`;
          throw requestError(message);
        }
        return found.undone
          ? found
          : storeCorrection(host, device, {
              ...found,
              undone: { by, timeMs: Math.floor(host.clock.wallMs()) },
            });
      },
    },
  };
};

function meterOf(host: GatewayHost, query: Pick<ConsumptionQuery, "device" | "metric">): MetricSummary {
  const { id, metrics } = knownDevice(host.queries, query.device);
  const metric = metrics.find(({ name }) => name === query.metric);
  if (metric !== undefined && isMeter(metric)) return metric;
  const meters = metrics.filter(isMeter).map(({ name }) => name);
  throw requestError(
    metric === undefined
      ? `${id} has no metric "${query.metric.slice(0, 40)}". Its counters are: ${meters.slice(0, NAMED_MAX).join(", ") || "none"}.`
      : `${metric.name} of ${id} is not a counter, so it has no consumption. If it is one, add ` +
          `{ device: ${id}, metric: ${metric.name}, kind: counter } to the setting \`meanings\`.`,
  );
}
