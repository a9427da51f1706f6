/** A client that waits for a dead leader moves as soon as the node in its process knows the next one. */
import { expect, test } from "vitest";
import { Requests } from "../../../host/cluster/client/requests.ts";
import { encodeRequest } from "../../../host/cluster/service/protocol.ts";
import { SimulatedCluster } from "../../support/cluster/simulated-cluster.ts";

test("a client dials a new leader without waiting for a timeout", async () => {
  const cluster = new SimulatedCluster();
  await cluster.start(1, 2, 3);
  await cluster.clock.advance(500);
  const first = cluster.node(1).leader;
  const { driver } = cluster.node((first % 3) + 1);
  const dialled: string[] = [];
  const requests = new Requests({
    endpoints: [`node-${first}`],
    clock: cluster.clock,
    backoff: () => 10,
    leader: () => (driver.leader === 0 ? undefined : `node-${driver.leader}`),
    onLeader: (listener) => driver.onLeader(listener),
    open: (address) => new Promise(() => dialled.push(address)),
  });
  requests.send(encodeRequest("status"), { isRepeatable: true }).catch(() => undefined);
  cluster.processes.get(first)?.crash("power");
  await cluster.until(() => ![0, first].includes(driver.leader));
  await cluster.clock.advance(1);
  expect(dialled).toEqual([`node-${first}`, `node-${driver.leader}`]);
  requests.close();
});
