/** Changes the settings of a group as one transaction, and looks up what a device was at a time. */
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const apply = declareFeature({
  load: async () => (await import("./apply.ts")).apply,
  operations: OPERATIONS,
});
