/**
 * Chooses the nodes that a node dials. A removed node stays among them, so that it can learn of its removal.
 * It is left out once another node has its address, because that node would refuse with NODE_FOREIGN.
 */
export interface KnownPeers {
  /** This node. */
  readonly id: number;
  /** The addresses that this node was started with, by id. */
  readonly configured: ReadonlyMap<number, string>;
  /** The addresses in the store, in the order in which they were written. They replace configured ones. */
  readonly announced: readonly (readonly [id: number, address: string])[];
  readonly members: readonly number[];
}

export function dialledPeers({ id: own, configured, announced, members }: KnownPeers): Map<number, string> {
  const addresses = new Map(configured);
  for (const [id, address] of announced) {
    addresses.delete(id);
    addresses.set(id, address);
  }
  const holders = new Map([...addresses].map(([id, address]) => [address, id]));
  const isReplaced = ([id, address]: readonly [number, string]): boolean =>
    (holders.get(address) !== id && !members.includes(id)) ||
    // A new node that replays the log sees its predecessor as a member for a while.
    (address === configured.get(own) && !configured.has(id));
  return new Map([...addresses].filter((entry) => !isReplaced(entry)));
}
