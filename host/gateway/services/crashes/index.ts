/** Crashes: why boards have restarted, which crashes are the same, and how healthy each release is. */
import { CRASH_METRICS } from "../../../model/crashes/metric-rows.ts";
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const crashes = declareFeature({
  load: async () => (await import("./crashes.ts")).crashes,
  operations: OPERATIONS,
  metrics: CRASH_METRICS,
});
