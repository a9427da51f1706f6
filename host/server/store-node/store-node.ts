/** Opens one node of the replicated key-value store. */
import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { crc32 } from "../../../protocols/crc.ts";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import { parseAddress } from "../../cluster/address.ts";
import { markFolder } from "../../cluster/identities.ts";
import { KvNode, type NodeAddresses } from "../../cluster/kv-node.ts";
import { openRaftLog } from "../../cluster/raft-log/raft-log.ts";
import { openKvServer } from "../../cluster/service/kv-server.ts";
import { openTcpTransport, REDIAL } from "../../cluster/transport/tcp-transport.ts";
import { openCore } from "../../core/core.ts";
import { readCoreBytes } from "../../core/core-bytes.ts";
import { createBackoff } from "../../core/policy/backoff.ts";
import { restrictOnWindows } from "../../io/machine/windows-acl.ts";
import { nodeNetwork } from "../../io/network.ts";
import type { Logger, Network } from "../../io/seams.ts";
import { PROTOCOLS, type ProtocolName } from "../../library/consensus-protocols.ts";
import { distrust } from "../data/checked-lmdb.ts";
import { keepPrivate } from "../data/private-files.ts";
import { openReplicaState, REPLACE_NODE } from "../data/replica-state.ts";
import { type Machine, systemMachine } from "../machine/machine.ts";

/** Leases can change the state several times a second. The log has those changes, so the state can wait. */
const STATE_BEHIND_MS = 60_000;

export interface ClusterNodeOptions {
  readonly id: number;
  /** Every node that this one knows, itself too. */
  readonly nodes: ReadonlyMap<number, NodeAddresses>;
  readonly data: string;
  /** Nodes of other clusters are refused. */
  readonly cluster: string;
  /** To be added to a cluster that runs, rather than to begin one. */
  readonly join: boolean;
  /** Raft without. */
  readonly consensus?: ProtocolName;
  /** File with this node's key, for PBFT. */
  readonly key?: string;
  readonly electionMs: number;
  readonly quickElectionMs?: number;
  readonly heartbeatMs: number;
  /** Entries held in memory, a power of two. */
  readonly entries: number;
  readonly logger: Logger;
  /** Between nodes; the machine's own without. */
  readonly network?: Network;
  /** For clients; the same without. */
  readonly clientNetwork?: Network;
}

export interface ClusterNode {
  readonly node: KvNode;
  /** Returns whether another node has answered this one within the last two seconds. */
  readonly isAnswering: (node: number) => boolean;
  /** The node cannot go on. */
  readonly failed: Promise<Error>;
  close(): Promise<void>;
}

const PAYLOAD_BYTES_AN_ENTRY = 256;

export async function openClusterNode(
  options: ClusterNodeOptions,
  machine: Machine = systemMachine(),
): Promise<ClusterNode> {
  const { id, nodes, data, electionMs, heartbeatMs, entries, logger, consensus = "raft" } = options;
  const own = nodes.get(id);
  if (own === undefined)
    throw new TardigradeError(
      "ARGUMENT",
      `Node ${id} is not among the nodes; name it with --node ${id}=PEER/CLIENT.`,
    );
  const { folder } = PROTOCOLS[consensus];
  mustBeOf(consensus, data);
  if (consensus !== "pbft" && options.key !== undefined)
    throw new TardigradeError("ARGUMENT", "--key is for PBFT; add --consensus pbft, or leave it out.");
  const { network, clientNetwork, ...agreement } =
    consensus === "pbft"
      ? (await import("./store-node-pbft.ts")).pbftParts(options)
      : {
          ...{ network: options.network ?? nodeNetwork(), clientNetwork: options.clientNetwork },
          protocol: await PROTOCOLS[consensus].load(),
        };
  const { clock, random } = machine;
  const core = machine.openCore?.() ?? openCore(readCoreBytes());
  const closers: (() => Promise<unknown>)[] = [];
  const close = async (): Promise<void> => {
    for (const closer of closers.splice(0).reverse()) await closer();
  };
  try {
    await mkdir(data, { recursive: true });
    keepPrivate(data);
    restrictOnWindows(data);
    const log = await openRaftLog({
      disk: machine.disk(data),
      folder,
      clock,
      random,
      logger,
      notesEnd: true,
    }).catch((cause: unknown) => {
      if (!isTardigradeError(cause) || cause.code !== "LOG_CORRUPT") throw cause;
      throw new TardigradeError(
        "LOG_CORRUPT",
        `${join(data, folder)} is damaged, and this node cannot start: ${REPLACE_NODE}.`,
        { cause, context: cause.context },
      );
    });
    closers.push(() => log.close());
    const { store, close: closeState } = await openReplicaState(
      join(data, "state"),
      logger,
      machine.openDatabase,
    );
    closers.push(closeState);
    await markFolder(log, store);
    const transport = await openTcpTransport({
      ...{ network, clock, logger, id, clusterId: BigInt(crc32(new TextEncoder().encode(options.cluster))) },
      backoff: createBackoff({ core, random }, REDIAL),
      listen: parseAddress(own.peer),
      introduce: () => ({ identity: log.identity, isEmpty: log.isEmpty }),
    });
    closers.push(() => transport.close());
    const node = new KvNode({
      ...{ id, core, log, store, transport, clock, random, nodes, logger, ...agreement },
      members: options.join
        ? []
        : [...nodes.keys()].map((member) => ({ id: member, role: "voter" }) as const),
      quickElectionMs: options.quickElectionMs,
      behind: { delayMs: STATE_BEHIND_MS },
      raft: { electionMs, heartbeatMs, entries, payloadBytes: entries * PAYLOAD_BYTES_AN_ENTRY },
    });
    closers.push(() => node.stop());
    const server = await openKvServer({
      ...{ network: clientNetwork ?? network, clock, logger, node },
      listen: parseAddress(own.client),
    });
    closers.push(() => server.close());
    const failed = new Promise<Error>((resolve) => node.driver.onFatal(resolve));
    void failed.then(() => distrust(join(data, "state")));
    return { node, isAnswering: (peer) => transport.isAnswering(peer), failed, close };
  } catch (error) {
    distrust(join(data, "state"));
    await close();
    throw error;
  }
}

/** Under another protocol a node would begin with an empty log, and forget its promises. */
function mustBeOf(consensus: ProtocolName, data: string): void {
  const other = Object.entries(PROTOCOLS).find(
    ([, { folder }]) => folder !== PROTOCOLS[consensus].folder && existsSync(join(data, folder)),
  )?.[0];
  if (other === undefined) return;
  throw new TardigradeError(
    "ARGUMENT",
    `${data} belongs to a cluster that runs ${other}, not ${consensus}. Start it with --consensus ` +
      `${other}, or create a new cluster in empty folders.`,
  );
}
