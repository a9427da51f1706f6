/** Rollouts: the gateway keeps signed releases, and installs them in waves. */

import type { ReleaseTools } from "../../../model/service/rollouts.ts";
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const rollouts = declareFeature({
  load: async () => (await import("./rollouts.ts")).rollouts,
  operations: OPERATIONS,
  start: async (_, machine: { releases(): ReleaseTools }) => ({ releases: machine.releases() }),
});
