/** Devices: what the gateway has stored about each, and what users note about them. */
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { checkMeanings, Meanings } from "./config.ts";
import { OPERATIONS } from "./operations.ts";

export const devices = declareFeature({
  load: async () => (await import("./device-topics.ts")).deviceTopics,
  operations: OPERATIONS,
  sections: { meanings: configSection({ schema: Meanings, check: checkMeanings }) },
});

export const deviceEvents = declareFeature({
  load: async () => (await import("./device-events.ts")).deviceEvents,
});
