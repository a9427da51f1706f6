/** Insight: causes of alerts, forecasts, outliers and automatic tuning. */

import { Type } from "typebox";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { checkGatewayTuning, checkTuning, GatewayTuningRules, Tuning } from "./config.ts";
import { OPERATIONS } from "./operations.ts";

export const insight = declareFeature({
  operations: OPERATIONS,
  sections: {
    tuning: configSection({ schema: Type.Optional(Tuning), check: checkTuning }),
    gatewayTuning: configSection({ schema: Type.Optional(GatewayTuningRules), check: checkGatewayTuning }),
  },
  isBuiltIn: true,
  start: async ({ settings, machine }) => {
    const { tuning = [], gatewayTuning = [] } = settings();
    return { insight: { learning: machine.learning(), tuning, gatewayTuning } };
  },
});
