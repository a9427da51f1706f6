/** The bridge: the gateway answers requests over MQTT, and publishes what happens. */
import { declareFeature } from "../../feature-api/declaration.ts";

export const bridge = declareFeature({ load: async () => (await import("./bridge.ts")).bridge });

export const eventTopics = declareFeature({
  load: async () => (await import("./event-topics.ts")).eventTopics,
});
