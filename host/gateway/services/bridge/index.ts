/** The bridge: the gateway answers requests over MQTT. */
import { declareFeature } from "../../feature-api/declaration.ts";

export const bridge = declareFeature({ load: async () => (await import("./bridge.ts")).bridge });
