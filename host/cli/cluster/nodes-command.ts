/** `tardi cluster status` on a node of a site: prints what each node reports about itself. */
import {
  historyDiffers,
  lacksHistory,
  lagBytesOf,
  type NodeStatus,
  type SiteNodes,
} from "../../cluster/members/site-nodes.ts";
import type { Membership } from "../../config/membership-file.ts";
import { askMembers } from "../../server/site/ask-nodes.ts";
import { dim, green, print, printJson, red, table, yellow } from "../../terminal/output.ts";

/** Exit code 1 when the nodes have no majority. */
export async function nodesCommand(
  data: string,
  membership: Membership,
  { json = false }: { readonly json?: boolean },
): Promise<number> {
  const asked = await askMembers(data, membership);
  const { leader, boxes: nodes } = asked;
  if (json) {
    printJson(asked);
    return leader === null ? 1 : 0;
  }
  print(
    table(
      ["node", "address", "store", "copies", "devices", "forwards"],
      nodes.map(({ gateway: name, address, status, isWitness }) => [
        name,
        address,
        isWitness && status !== undefined ? "witness" : roleOf(status),
        status?.gateway?.oneCopySinceMs === undefined
          ? describeReplica(name, nodes)
          : red(`one copy since ${timeOf(status.gateway.oneCopySinceMs)}`),
        status?.gateway?.serves ?? "-",
        status?.gateway?.forwards ? "yes" : dim("no"),
      ]),
    ),
  );
  if (leader === null)
    print(
      red(
        "No majority: the nodes store readings, but commands, settings and forwarding wait until more nodes run and reach each other.",
      ),
    );
  return leader === null ? 1 : 0;
}

function roleOf(status: NodeStatus | undefined): string {
  if (status === undefined) return red("no answer");
  return status.node.role === "leader" ? green("leads") : "follows";
}

function describeReplica(name: string, nodes: SiteNodes["boxes"]): string {
  const lagBytes = lagBytesOf(name, nodes);
  if (lagBytes === undefined) return "-";
  if (lagBytes === Number.POSITIVE_INFINITY) return yellow("not heard");
  if (historyDiffers(name, nodes)) return red("differs");
  if (lagBytes === 0 && lacksHistory(name, nodes)) return yellow("fetches history");
  return lagBytes === 0 ? green("in sync") : yellow(`${(lagBytes / 1e6).toFixed(1)} MB behind`);
}

function timeOf(ms: number): string {
  return new Date(ms).toLocaleString("sv").slice(0, 16);
}
