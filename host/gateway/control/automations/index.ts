/** Computed values, and automations that survive a restart and a failover. */

import { Type } from "typebox";
import { counter } from "../../../io/metric-rows.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { checkAutomations } from "./automation-checks.ts";
import { FollowerList, InterlockList } from "./conditions/config.ts";
import { SWITCHING } from "./conditions/operations.ts";
import { AutomationList, ComputedList } from "./config.ts";
import { checkComputed, checkFollowers, checkInterlocks, checkVariables } from "./config-checks.ts";
import { OPERATIONS } from "./operations.ts";
import { VariableList } from "./variables/config.ts";

export const automations = declareFeature({
  operations: [...OPERATIONS, SWITCHING] as const,
  sections: {
    computed: configSection({ schema: Type.Optional(ComputedList), isLive: true, check: checkComputed }),
    variables: configSection({ schema: Type.Optional(VariableList), isLive: true, check: checkVariables }),
    automations: configSection({
      schema: Type.Optional(AutomationList),
      isLive: true,
      check: checkAutomations,
    }),
    outputs: configSection({ schema: Type.Optional(FollowerList), isLive: true, check: checkFollowers }),
    interlocks: configSection({ schema: Type.Optional(InterlockList), isLive: true, check: checkInterlocks }),
  },
  metrics: [
    counter(
      "tardigrade_automation_runs_total",
      "Runs of automations, by outcome: done, failed, skipped or cancelled.",
      ["outcome"],
    ),
  ],
  start: async (parts) => (await import("./automations.ts")).openAutomations(parts),
});
