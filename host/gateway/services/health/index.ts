/** Health: how the gateway, its site and its devices are, and how they have been. */
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const health = declareFeature({
  load: async () => (await import("./health.ts")).health,
  operations: OPERATIONS,
});
