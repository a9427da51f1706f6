/** Shadows: the settings that a device should have, and those that it reports. */
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const shadows = declareFeature({
  load: async () => (await import("./shadows.ts")).shadows,
  operations: OPERATIONS,
});
