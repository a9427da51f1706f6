/** The protocols that a cluster can run. */
import type { OpenConsensus } from "../cluster/driver/consensus.ts";

const paxos = async (isFast: boolean): Promise<OpenConsensus> =>
  (await import("./paxos/paxos.ts")).paxosProtocol({ isFast });

/** `folder` has the log. A node may change between protocols that have the same. */
export const PROTOCOLS = {
  raft: {
    folder: "raft",
    load: async (): Promise<OpenConsensus> => (await import("../cluster/driver/raft.ts")).openRaft,
  },
  paxos: { folder: "paxos", load: () => paxos(false) },
  "fast-paxos": { folder: "paxos", load: () => paxos(true) },
  // It needs keys, and takes the place of more than the protocol: ../pbft/replica.ts.
  pbft: { folder: "pbft" },
} as const;

export type ProtocolName = keyof typeof PROTOCOLS;
export const PROTOCOL_NAMES = Object.keys(PROTOCOLS) as ProtocolName[];
