/** A real gateway as a member of a gossiping group. */
import type { Static } from "typebox";
import type { Feature } from "../../gateway/feature-api/feature.ts";
import type { GossipSection } from "../../gateway/services/sightings/config.ts";
import type { Logger } from "../../io/seams.ts";
import { openGossip } from "./open-gossip.ts";
import { sightings } from "./sightings.ts";

export interface GossipParts {
  readonly logger: Logger;
  readonly node: string;
  readonly closers: (() => unknown)[];
}

export async function joinGroup(
  { token = "", tokenEnv: _, name: given, ...socket }: Static<typeof GossipSection>,
  site: string,
  { logger, node, closers }: GossipParts,
): Promise<Feature> {
  const name = `${site}/${given ?? node}`;
  const onError = ({ message, code }: { readonly message: string; readonly code: string }): void =>
    logger.warn(message, { code });
  const group = await openGossip({ ...socket, token, name, onError });
  closers.unshift(() => group.close());
  const gone = new Set<string>();
  group.onMember(({ name: member, state, address }) => {
    if (state === "dead" && !gone.has(member))
      logger.warn("A node of the gossip group is down", { member, address });
    if (state === "dead") gone.add(member);
    else if (state !== "suspect" && gone.delete(member) && state === "alive")
      logger.info("A node of the gossip group is back", { member, address });
  });
  return sightings(group, name);
}
