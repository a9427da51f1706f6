/** Reaches a running replicated store from outside: its nodes' status, new nodes, and snapshots. */
import { open, rm } from "node:fs/promises";
import type { KvClient } from "../../cluster/client/kv-client.ts";
import { openClient } from "../../cluster/client/open-client.ts";
import type { KvNodeStatus, NodeAddresses, NodeRole } from "../../cluster/kv-node.ts";
import { dataOf } from "../../config/config-file.ts";
import { type Membership, readMembership } from "../../config/membership-file.ts";
import { systemClock } from "../../io/clock.ts";
import type { Network } from "../../io/seams.ts";
import { readClusterKey } from "../../io/tls/cluster-keys.ts";
import { openNodes } from "../../library/pbft/open-nodes.ts";
import { openMemberClient } from "../site/member-client.ts";
import { changed } from "../site/membership-change.ts";

export interface StoreAddress {
  /** Where nodes serve clients. The default is the site of this folder's gateway, or else NODES. */
  readonly endpoint?: readonly string[];
  /** File with the client key of a cluster that runs PBFT. */
  readonly key?: string;
}

/** As `tardi cluster run` begins them. */
const NODES = [1, 2, 3].map((id) => `127.0.0.1:${7200 + id}`);
const PBFT_NODES = [...NODES, "127.0.0.1:7204"];
const STATUS_MS = 1_500;
const CLIENT_MS = 10_000;
/** A node that is this close to the leader's commit index votes without slowing the others. */
const CAUGHT_UP_ENTRIES = 1_000;
const CATCH_UP_LOOK_MS = 250;

export async function openStore({ endpoint, key }: StoreAddress): Promise<KvClient> {
  if (key !== undefined) return openNodes(endpoint ?? PBFT_NODES, key);
  const node = endpoint === undefined ? nodeHere() : undefined;
  return node === undefined
    ? openClient(endpoint ?? NODES)
    : openMemberClient(node.data, node.membership, CLIENT_MS);
}

/** Returns the node of a site that this folder's gateway is, if it is one. */
export function nodeHere(): { readonly data: string; readonly membership: Membership } | undefined {
  const data = dataOf({});
  const membership = readMembership(data);
  return membership && { data, membership };
}

interface NodeRow {
  readonly endpoint: string;
  readonly status: KvNodeStatus | undefined;
}

export function statusOfNodes({ endpoint, key }: StoreAddress): Promise<readonly NodeRow[]> {
  const network = key === undefined ? undefined : readClusterKey(key).network("nodes");
  const endpoints = endpoint ?? (key === undefined ? NODES : PBFT_NODES);
  return Promise.all(endpoints.map((address) => statusOf(address, network)));
}

async function statusOf(endpoint: string, network?: Network): Promise<NodeRow> {
  const client = openClient([endpoint], STATUS_MS, network);
  try {
    return { endpoint, status: await client.status() };
  } catch {
    return { endpoint, status: undefined };
  } finally {
    client.close();
  }
}

/** Adds a node. A voter begins as a learner, and gets its vote once it has caught up. */
export async function addStoreNode(
  client: KvClient,
  id: number,
  role: NodeRole,
  addresses: NodeAddresses,
  onProgress: (detail: string) => void,
): Promise<void> {
  await client.addNode(id, role === "voter" ? "learner" : role, addresses);
  if (role !== "voter") return;
  await caughtUp(addresses.client, client, onProgress);
  await changed(() => client.addNode(id, "voter"));
}

/** Ends when Ctrl-C does: a large state takes its time. */
async function caughtUp(endpoint: string, leader: KvClient, tell: (detail: string) => void): Promise<void> {
  for (;;) {
    const [{ status }, { commit }] = await Promise.all([statusOf(endpoint), leader.status()]);
    const applied = status?.applied ?? 0;
    if (status !== undefined && applied > 0 && commit - applied < CAUGHT_UP_ENTRIES) return;
    tell(status === undefined ? `waiting for it at ${endpoint}` : `${applied} of ${commit} entries`);
    await new Promise<void>((resolve) => systemClock().alarm(CATCH_UP_LOOK_MS, resolve));
  }
}

/** Writes the store's contents to a new file, and returns its size in bytes. */
export async function saveSnapshot(
  client: KvClient,
  file: string,
  onProgress: (bytes: number) => void,
): Promise<number> {
  const target = await open(file, "wx");
  let bytes = 0;
  try {
    const writes: Promise<unknown>[] = [];
    await client.snapshot((chunk) => {
      writes.push(target.write(chunk, 0, chunk.length, bytes));
      bytes += chunk.length;
      onProgress(bytes);
    });
    await Promise.all(writes);
    await target.sync();
  } catch (error) {
    // Half a snapshot is none.
    await rm(file, { force: true });
    throw error;
  } finally {
    await target.close();
  }
  return bytes;
}
