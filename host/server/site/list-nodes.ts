/** Lists the nodes on the network, and marks those that are members of this node's site. */

import { readMembership } from "../../config/membership-file.ts";
import { askAll } from "./find-nodes.ts";

type Found = Awaited<Awaited<ReturnType<typeof askAll>>[number]>;

export async function listNodes(
  data: string,
  seed: readonly string[] | undefined,
): Promise<readonly (Found & { readonly isMember: boolean })[]> {
  const members = readMembership(data)?.members ?? [];
  return (await Promise.allSettled(await askAll(seed)))
    .flatMap((result) => (result.status === "fulfilled" ? [result.value] : []))
    .map((node) => ({
      ...node,
      isMember: members.some(({ fingerprint }) => fingerprint === node.fingerprint),
    }))
    .sort((one, other) => one.gateway.localeCompare(other.gateway));
}
