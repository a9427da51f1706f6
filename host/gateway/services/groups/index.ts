/** Groups: one command or one change of settings for all devices with a tag. */
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const groups = declareFeature({
  load: async () => (await import("./groups.ts")).groups,
  operations: OPERATIONS,
});
