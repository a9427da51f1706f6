/** Gaps: the gateway follows what it may have missed, and asks devices again. */
import { declareFeature } from "../feature-api/declaration.ts";

export const gaps = declareFeature({ load: async () => (await import("./gaps.ts")).gaps });
