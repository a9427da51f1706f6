/** `tardi cluster status|add|remove|transfer|snapshot|get|put`: what people do with a cluster that runs. */
import { open, rm } from "node:fs/promises";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import type { KvClient } from "../../cluster/client/kv-client.ts";
import { openClient, openNodes } from "../../cluster/client/open-client.ts";
import type { KvNodeStatus, NodeRole } from "../../cluster/kv-node.ts";
import { dataOf } from "../../config/config-file.ts";
import { systemClock } from "../../io/clock.ts";
import type { Network } from "../../io/seams.ts";
import { readClusterKey } from "../../io/tls/cluster-keys.ts";
import { openMemberClient } from "../../server/site/member-client.ts";
import { changed } from "../../server/site/membership-change.ts";
import { type Membership, readMembership } from "../../server/site/membership-file.ts";
import { removeBox } from "../../server/site/remove-node.ts";
import {
  bold,
  dim,
  green,
  note,
  print,
  printJson,
  printValue,
  progress,
  red,
  table,
} from "../../terminal/output.ts";
import { boxesCommand } from "./nodes-command.ts";

export interface ClusterOptions {
  /** Where nodes serve clients. Without it: the site whose box this folder's gateway is, else NODES. */
  readonly endpoint?: readonly string[];
  /** File with the client key of a cluster that runs PBFT. */
  readonly key?: string;
  readonly json?: boolean;
}

/** As `tardi cluster run` begins them. */
const NODES = [1, 2, 3].map((id) => `127.0.0.1:${7200 + id}`);

const PBFT_NODES = [...NODES, "127.0.0.1:7204"];

const STATUS_MS = 1_500;
const CLIENT_MS = 10_000;
/** A node that is this close to the leader's commit index votes without slowing the others. */
const CAUGHT_UP_ENTRIES = 1_000;
const CATCH_UP_LOOK_MS = 250;

export async function openStore({ endpoint, key }: ClusterOptions): Promise<KvClient> {
  if (key !== undefined) return openNodes(endpoint ?? PBFT_NODES, key);
  const box = endpoint === undefined ? boxHere() : undefined;
  return box === undefined
    ? openClient(endpoint ?? NODES)
    : openMemberClient(box.data, box.membership, CLIENT_MS);
}

function boxHere(): { readonly data: string; readonly membership: Membership } | undefined {
  const data = dataOf({});
  const membership = readMembership(data);
  return membership && { data, membership };
}

async function withClient<T>(options: ClusterOptions, work: (client: KvClient) => Promise<T>): Promise<T> {
  const client = await openStore(options);
  try {
    return await work(client);
  } catch (error) {
    const mayNeedKey =
      options.key === undefined && (options.endpoint !== undefined || boxHere() === undefined);
    if (mayNeedKey && isTardigradeError(error) && error.code === "TIMED_OUT")
      note("If this cluster runs PBFT, give its client key with --key. It answers no other requests.");
    throw error;
  } finally {
    client.close();
  }
}

interface NodeRow {
  readonly endpoint: string;
  readonly status: KvNodeStatus | undefined;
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

/** Exit code 1 when no leader is known to a majority of those asked. */
export async function statusCommand(options: ClusterOptions): Promise<number> {
  const { key, endpoint } = options;
  const box = (endpoint ?? key) === undefined ? boxHere() : undefined;
  if (box !== undefined) return boxesCommand(box.data, box.membership, options);
  const network = key === undefined ? undefined : readClusterKey(key).network("nodes");
  const endpoints = endpoint ?? (key === undefined ? NODES : PBFT_NODES);
  const rows = await Promise.all(endpoints.map((address) => statusOf(address, network)));
  const known = rows.flatMap(({ status }) => (status === undefined ? [] : [status]));
  const leads = known.find(({ role }) => role === "leader");
  if (options.json) printJson({ leader: leads?.id ?? null, nodes: rows });
  else {
    const roleOf = (id: number): string => leads?.members.find((member) => member.id === id)?.role ?? "-";
    print(
      table(
        ["node", "clients at", "state", "member", "term", "commit", "applied", "log", "revision", "keys"],
        rows.map(({ endpoint, status }) =>
          status === undefined
            ? ["-", endpoint, red("no answer"), "-", "-", "-", "-", "-", "-", "-"]
            : [
                status.id,
                endpoint,
                status.role === "leader" ? green(bold("leader")) : status.role,
                roleOf(status.id),
                status.term,
                status.commit,
                status.applied,
                `${status.first}-${status.last}`,
                status.revision,
                status.keys,
              ],
        ),
      ),
    );
    const unseen = (leads?.members ?? []).filter(({ id }) => !known.some((status) => status.id === id));
    for (const { id, role } of unseen)
      print(dim(`${role} ${id} is not among the endpoints, or did not answer`));
    if (leads === undefined)
      print(red("No leader: check that a majority of the nodes are running and can reach each other."));
    if (known.length === 0) print(dim("Nodes that run PBFT answer only with --key client.key."));
  }
  return leads === undefined ? 1 : 0;
}

export async function addCommand(
  id: number,
  options: ClusterOptions & {
    readonly peer: string;
    readonly client: string;
    readonly role: NodeRole;
  },
): Promise<void> {
  const { role, peer, client: clientAddress } = options;
  await withClient(options, async (client) => {
    const line = progress(`Adding node ${id}`);
    await client.addNode(id, role === "voter" ? "learner" : role, { peer, client: clientAddress });
    if (role === "voter") {
      await caughtUp(clientAddress, client, (detail) => line.update(detail));
      await changed(() => client.addNode(id, "voter"));
    }
    line.done(role);
  });
}

/** Ends when Ctrl-C does: a large state takes its time. */
async function caughtUp(endpoint: string, leader: KvClient, tell: (detail: string) => void): Promise<void> {
  for (;;) {
    const [{ status }, { commit }] = await Promise.all([statusOf(endpoint), leader.status()]);
    const applied = status?.applied ?? 0;
    if (status !== undefined && applied > 0 && commit - applied < CAUGHT_UP_ENTRIES) return;
    tell(status === undefined ? `waiting for it at ${endpoint}` : `${applied} of ${commit} entries`);
    await pause();
  }
}

function pause(): Promise<void> {
  return new Promise((resolve) => systemClock().alarm(CATCH_UP_LOOK_MS, resolve));
}

/** `node`: its id, or of a box its gateway's name. */
export async function removeCommand(
  node: string,
  options: ClusterOptions & { readonly now?: boolean },
): Promise<void> {
  const box = (options.endpoint ?? options.key) === undefined ? boxHere() : undefined;
  const isImmediate = options.now === true;
  if (box !== undefined && (await withClient(options, (kv) => removeBox(kv, node, { ...box, isImmediate }))))
    return;
  const id = Number(node);
  if (!Number.isInteger(id) || id < 1)
    throw new TardigradeError(
      "ARGUMENT",
      `"${node}" is neither a node id nor the name of a node in this gateway's site.`,
    );
  await withClient(options, (client) => client.removeNode(id));
  print(`Node ${id} is no longer a member. Stop it, and do not restart it with its old data.`);
}

export async function transferCommand(id: number, options: ClusterOptions): Promise<void> {
  await withClient(options, (client) => client.transferLeadership(id));
  print(`Node ${id} becomes the leader as soon as it has the complete log.`);
}

export async function snapshotCommand(file: string, options: ClusterOptions): Promise<void> {
  await withClient(options, async (client) => {
    const line = progress(`Snapshot to ${file}`);
    const target = await open(file, "wx");
    let bytes = 0;
    try {
      const writes: Promise<unknown>[] = [];
      await client.snapshot((chunk) => {
        writes.push(target.write(chunk, 0, chunk.length, bytes));
        bytes += chunk.length;
        line.update(`${bytes} bytes`);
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
    line.done(`${bytes} bytes`);
  });
}

export async function getCommand(key: string, options: ClusterOptions): Promise<number> {
  const item = await withClient(options, (client) => client.get(key));
  const value = item === undefined ? undefined : new TextDecoder().decode(item.value);
  if (options.json) printJson(item === undefined ? null : { ...item, value });
  else if (value !== undefined) printValue(value);
  return item === undefined ? 1 : 0;
}

export async function putCommand(key: string, value: string, options: ClusterOptions): Promise<void> {
  const result = await withClient(options, (client) => client.put(key, new TextEncoder().encode(value)));
  if (options.json) printJson(result);
  else print(`revision ${result.revision}`);
}
