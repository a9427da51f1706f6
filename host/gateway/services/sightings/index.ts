/** Sightings: gateways of different sites tell each other by gossip where they heard each device. */

import { Type } from "typebox";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { checkGossip, GossipSection } from "./config.ts";

export const sightings = declareFeature({
  sections: { gossip: configSection({ schema: Type.Optional(GossipSection), check: checkGossip }) },
  start: async ({ settings, site, node, machine, logger, closers }) => {
    const config = settings().gossip;
    return (
      config &&
      (await import("../../../library/gossip/join-group.ts")).joinGroup(config, site, {
        logger,
        closers,
        box: node ?? machine.name,
      })
    );
  },
});
