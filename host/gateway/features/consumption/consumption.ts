/** Checks a request for a meter's consumption. The calculation is loaded when it is first needed. */
import { TardigradeError } from "../../../../protocols/error.ts";
import { knownDevice } from "../devices/known-device.ts";
import type { Feature } from "../feature.ts";
import { type ConsumptionService, isMeter } from "./types.ts";

const NAMED_MAX = 20;

export const consumption: Feature<keyof ConsumptionService> = (host) => ({
  name: "consumption",
  answers: {
    consumption: async (query) => {
      const { id, metrics } = knownDevice(host.queries, query.device);
      const metric = metrics.find(({ name }) => name === query.metric);
      if (metric !== undefined && isMeter(metric))
        return (await import("./calculation.ts")).consumptionOf(host, query, metric);
      const meters = metrics.filter(isMeter).map(({ name }) => name);
      throw new TardigradeError(
        "REQUEST_INVALID",
        metric === undefined
          ? `${id} has no metric "${query.metric.slice(0, 40)}". Its counters are: ${meters.slice(0, NAMED_MAX).join(", ") || "none"}.`
          : `${metric.name} of ${id} is not a counter, so it has no consumption. If it is one, add ` +
              `{ device: ${id}, metric: ${metric.name}, kind: counter } to the setting \`meanings\`.`,
      );
    },
  },
});
