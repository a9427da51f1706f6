/** A real gateway as a member of a gossiping group. */
import { hostname } from "node:os";
import type { Config } from "../../config/load.ts";
import { openGossip } from "../../exports/gossip.ts";
import type { Feature } from "../../gateway/features/feature.ts";
import { sightings } from "../../gateway/features/sightings/sightings.ts";
import type { Logger } from "../../io/seams.ts";

export interface GossipParts {
  readonly logger: Logger;
  readonly box: string | undefined;
  readonly closers: (() => unknown)[];
}

export async function joinGroup(
  { token = "", tokenEnv: _, name: given, ...socket }: NonNullable<Config["gossip"]>,
  site: string,
  { logger, box, closers }: GossipParts,
): Promise<Feature> {
  const name = `${site}/${given ?? box ?? hostname()}`;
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
