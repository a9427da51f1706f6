/** Rollouts: the gateway keeps signed releases, and installs them in waves. */
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const rollouts = declareFeature({
  operations: OPERATIONS,
  isBuiltIn: true,
  start: async ({ machine }) => ({ releases: machine.releases() }),
});
