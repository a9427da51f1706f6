/** Sightings: gateways of different sites tell each other by gossip where they heard each device. */

import { Type } from "typebox";
import { configSection, declareFeature } from "../declaration.ts";
import { checkGossip, GossipSection } from "./config.ts";

export const sightings = declareFeature({
  sections: { gossip: configSection({ schema: Type.Optional(GossipSection), check: checkGossip }) },
});
