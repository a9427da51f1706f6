/** Recordings: the gateway fetches what the flight recorders of apps have kept, and gives it to administrators. */
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const recordings = declareFeature({
  load: async () => (await import("./recordings.ts")).recordings,
  operations: OPERATIONS,
});
