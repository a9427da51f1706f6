/** Recovery: the gateway restarts apps, links and plugins, unless an operator has turned that off. */

import { counter } from "../../../io/metric-rows.ts";
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const recovery = declareFeature({
  load: async () => (await import("./recovery.ts")).recovery,
  operations: OPERATIONS,
  metrics: [
    counter(
      "tardigrade_recovery_actions_total",
      "Automatic restarts and takeovers, which `tardi recovery` lists.",
      ["kind", "outcome"],
    ),
  ],
});
