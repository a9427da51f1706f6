/** Updates: the gateway brings one device to a release. */
import { declareFeature } from "../../feature-api/declaration.ts";

export const updates = declareFeature({ load: async () => (await import("./updates.ts")).updates });
