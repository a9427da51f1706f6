/** Devices: what the gateway has stored about each, and what users note about them. */
import { declareFeature } from "../declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const devices = declareFeature({
  operations: OPERATIONS,
});
