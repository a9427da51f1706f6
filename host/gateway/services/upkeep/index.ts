/** Upkeep: the gateway merges, files and expires its history in the background. */
import { declareFeature } from "../../feature-api/declaration.ts";

export const upkeep = declareFeature({
  load: async () => (await import("./maintenance.ts")).maintenance,
  opensLast: true,
});
