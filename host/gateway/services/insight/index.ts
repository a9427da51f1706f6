/** Insight: causes of alerts, forecasts, outliers and automatic tuning. */

import { Type } from "typebox";
import type { Learning } from "../../../model/service/insight.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { checkGatewayTuning, checkTuning, GatewayTuningRules, Tuning } from "./config.ts";
import { OPERATIONS } from "./operations.ts";

export const insight = declareFeature({
  load: async () => (await import("./insight.ts")).insight,
  operations: OPERATIONS,
  sections: {
    tuning: configSection({ schema: Type.Optional(Tuning), check: checkTuning }),
    gatewayTuning: configSection({ schema: Type.Optional(GatewayTuningRules), check: checkGatewayTuning }),
  },
  start: async ({ settings }, machine: { learning(): Learning }) => {
    const { tuning = [], gatewayTuning = [] } = settings();
    return { insight: { learning: machine.learning(), tuning, gatewayTuning } };
  },
});
