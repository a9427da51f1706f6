import { expect, test } from "vitest";
import type { Member } from "../../../host/cluster/members/member.ts";
import type { NodeStatus } from "../../../host/cluster/members/site-nodes.ts";
import type { ByteStream, Network } from "../../../host/io/seams.ts";
import { askNode, askNodes } from "../../../host/server/site/ask-nodes.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";

const memberOf = (gateway: string, node: number): Member => ({
  ...{ gateway, node, address: `10.0.0.${node}:7300`, fingerprint: gateway },
});

/** Nodes that say a line each, by host; without one a node takes the connection and is silent. */
function networkOf(lines: Readonly<Record<string, string | undefined>>) {
  const closed: string[] = [];
  const network: Network = {
    connect: async ({ host }) => {
      if (!(host in lines)) throw new Error("Nobody is there.");
      const stream: ByteStream = {
        write: () => true,
        onData: (listener) => {
          const line = lines[host];
          if (line !== undefined) listener(new TextEncoder().encode(`${line}\n`));
          return () => undefined;
        },
        onDrain: () => () => undefined,
        onClose: () => () => undefined,
        close: () => void closed.push(host),
      };
      return stream;
    },
    listen: () => Promise.reject(new Error("Nobody listens.")),
  };
  return { network, closed };
}

test("nodes that are gone, silent or say nonsense have no status, and none waits for another", async () => {
  const clock = new SimulatedClock();
  const status: NodeStatus = { node: { id: 1, role: "leader", leader: 1 } };
  const { network, closed } = networkOf({
    "10.0.0.1": JSON.stringify(status),
    "10.0.0.2": undefined,
    "10.0.0.3": "nonsense",
  });
  const members = ["attic", "barn", "cellar", "shed"].map((name, at) => memberOf(name, at + 1));
  const asked = askNodes({ site: "plant", members }, (member) => askNode(member, { network, clock }));
  await clock.advance(2_000);
  const [attic, ...others] = members;
  expect(await asked).toEqual({ site: "plant", leader: "attic", boxes: [{ ...attic, status }, ...others] });
  // The connection to the silent one is not kept for ever.
  await clock.advance(30_000);
  expect(closed.sort()).toEqual(["10.0.0.1", "10.0.0.2", "10.0.0.3"]);
});
