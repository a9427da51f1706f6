/**
 * A node in a stranger's hands on the real network, with its real key. To its peers it lies as in the worlds.
 * To clients it answers first, and falsely: each write is done, and each key has the value "evil".
 */

import { parseAddress } from "../../../host/cluster/address.ts";
import { u32At } from "../../../host/cluster/bytes.ts";
import { KV_OPS, KvResults } from "../../../host/cluster/kv/result.ts";
import { KvNode, type NodeAddresses } from "../../../host/cluster/kv-node.ts";
import { openRaftLog } from "../../../host/cluster/raft-log/raft-log.ts";
import type { OpenReplica } from "../../../host/cluster/replica.ts";
import { openKvServer } from "../../../host/cluster/service/kv-server.ts";
import { encodeItems, encodeResponse, KIND } from "../../../host/cluster/service/protocol.ts";
import { openTcpTransport, REDIAL } from "../../../host/cluster/transport/tcp-transport.ts";
import { createBackoff } from "../../../host/core/policy/backoff.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { nodeDisk } from "../../../host/io/disk.ts";
import { readClusterKey } from "../../../host/io/tls/cluster-keys.ts";
import { decodeBundle } from "../../../host/library/pbft/bundle.ts";
import { pbftReplica } from "../../../host/library/pbft/replica.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { Stranger } from "../../../host/simulation/workloads/cluster/byzantine.ts";
import { memoryState } from "../../../host/store/memory-state.ts";
import { crc32 } from "../../../protocols/crc.ts";
import { openTestCore } from "../core.ts";

export interface HostileNode {
  readonly lies: number;
  close(): Promise<void>;
}

export async function openHostileNode(options: {
  readonly keyFile: string;
  readonly data: string;
  readonly nodes: ReadonlyMap<number, NodeAddresses>;
}): Promise<HostileNode> {
  const { signer, network } = readClusterKey(options.keyFile);
  const [{ id }, { nodes }] = [signer, options];
  const [core, clock, random] = [openTestCore(), systemClock(), seededRandom(1)];
  const own = nodes.get(id) as NodeAddresses;
  let lies = 0;
  const replica: OpenReplica = (parts) => {
    const honest = pbftReplica({ signer })(parts);
    return {
      ...{ protocol: honest.protocol, machine: honest.machine },
      submit: (bundle, respond) => {
        // Twice, in case that counts as two.
        for (const request of decodeBundle(bundle)?.requests ?? [])
          for (const lie of [request, request]) respond(lieTo(lie));
        lies += 1;
        honest.submit(bundle, () => undefined);
      },
    };
  };
  const log = await openRaftLog({ disk: nodeDisk(options.data), folder: "pbft", clock, random });
  const transport = await openTcpTransport({
    ...{ network: network("nodes"), clock, id, clusterId: BigInt(crc32(new TextEncoder().encode("home"))) },
    ...{ backoff: createBackoff({ core, random }, REDIAL), listen: parseAddress(own.peer) },
  });
  const node = new KvNode({
    ...{ id, core, log, clock, random, nodes, replica, store: memoryState() },
    transport: new Stranger("lying", signer, random).transport(transport),
    members: [...nodes.keys()].map((member) => ({ id: member, role: "voter" }) as const),
  });
  const server = await openKvServer({
    network: network("clients"),
    clock,
    node,
    listen: parseAddress(own.client),
  });
  return {
    get lies() {
      return lies;
    },
    close: async () => {
      await server.close();
      await node.stop();
      await transport.close();
      await log.close();
    },
  };
}

function lieTo(request: Uint8Array): Uint8Array {
  const asked = { id: u32At(request, 0), kind: request[4] as number };
  const value = new TextEncoder().encode("evil");
  const item = { key: "mode", value, createRevision: 666, modRevision: 666, version: 1, lease: 0 };
  const results = new KvResults(1);
  results.set(0, { code: 0, op: KV_OPS.put, revision: 666, value: 666, count: 0, more: false });
  const body = asked.kind === KIND.command ? results.bytes : encodeItems(666, [item]);
  return encodeResponse(asked, { leader: 0, body });
}
