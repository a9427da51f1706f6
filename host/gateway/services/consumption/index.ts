/** Consumption: how much a meter has counted in each hour, day or month of the site's time zone. */
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const consumption = declareFeature({
  load: async () => (await import("./consumption.ts")).consumption,
  operations: OPERATIONS,
});
