/** Sightings: gateways of different sites tell each other by gossip where they heard each device. */

import { type Static, Type } from "typebox";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import type { Feature } from "../../feature-api/feature.ts";
import { checkGossip, GossipSection } from "./config.ts";

export interface GossipMachine {
  joinGossip(config: Static<typeof GossipSection>, node: string | undefined): Promise<Feature>;
}

export const sightings = declareFeature({
  sections: { gossip: configSection({ schema: Type.Optional(GossipSection), check: checkGossip }) },
  start: async ({ settings, node }, machine: GossipMachine) => {
    const config = settings().gossip;
    return config && machine.joinGossip(config, node);
  },
});
