/** `tardi cluster status|add|remove|transfer|snapshot|get|put`: what people do with a cluster that runs. */
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import type { KvClient } from "../../cluster/client/kv-client.ts";
import type { NodeRole } from "../../cluster/kv-node.ts";
import {
  addStoreNode,
  nodeHere,
  openStore,
  type StoreAddress,
  saveSnapshot,
  statusOfNodes,
} from "../../server/admin/store-admin.ts";
import { removeNode } from "../../server/site/remove-node.ts";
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
import { nodesCommand } from "./nodes-command.ts";

export interface ClusterOptions extends StoreAddress {
  readonly json?: boolean;
}

async function withClient<T>(options: ClusterOptions, work: (client: KvClient) => Promise<T>): Promise<T> {
  const client = await openStore(options);
  try {
    return await work(client);
  } catch (error) {
    const mayNeedKey =
      options.key === undefined && (options.endpoint !== undefined || nodeHere() === undefined);
    if (mayNeedKey && isTardigradeError(error) && error.code === "TIMED_OUT")
      note("If this cluster runs PBFT, give its client key with --key. It answers no other requests.");
    throw error;
  } finally {
    client.close();
  }
}

/** Exit code 1 when no leader is known to a majority of those asked. */
export async function statusCommand(options: ClusterOptions): Promise<number> {
  const { key, endpoint } = options;
  const local = (endpoint ?? key) === undefined ? nodeHere() : undefined;
  if (local !== undefined) return nodesCommand(local.data, local.membership, options);
  const rows = await statusOfNodes(options);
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
    await addStoreNode(client, id, role, { peer, client: clientAddress }, line.update);
    line.done(role);
  });
}

/** `node`: its id, or of a node its gateway's name. */
export async function removeCommand(
  node: string,
  options: ClusterOptions & { readonly now?: boolean },
): Promise<void> {
  const local = (options.endpoint ?? options.key) === undefined ? nodeHere() : undefined;
  const isImmediate = options.now === true;
  if (
    local !== undefined &&
    (await withClient(options, (kv) => removeNode(kv, node, { ...local, isImmediate })))
  )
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
    const bytes = await saveSnapshot(client, file, (written) => line.update(`${written} bytes`));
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
