/** Groups: one command or one change of settings for all devices with a tag. */
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const groups = declareFeature({
  operations: OPERATIONS,
});
