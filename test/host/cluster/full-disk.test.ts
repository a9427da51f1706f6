// @module-tag slow
/** Nodes whose disks are full, or whose state stores fail: others lead. */
import { afterEach, expect, test } from "vitest";
import { encodeCommand } from "../../../host/cluster/kv/command.ts";
import type { KvNode } from "../../../host/cluster/kv-node.ts";
import { SimulatedCluster } from "../../support/cluster/simulated-cluster.ts";

const VALUE_BYTES = 8_000;
const LOG_BYTES = 65_536;

let cluster = new SimulatedCluster();
afterEach(() => {
  for (const process of cluster.processes.values()) process.crash("power");
  expect(cluster.fatal).toEqual([]);
  cluster = new SimulatedCluster();
});

/** Writes so many values, each as often as it takes, at whoever leads. */
async function write(count: number, valueBytes = VALUE_BYTES): Promise<void> {
  const value = new Uint8Array(valueBytes);
  for (let done = 0; done < count;) {
    const { leader } = cluster;
    const isDone = leader?.execute(encodeCommand({ op: "put", key: `k${done}`, value })).then(
      () => true,
      () => false,
    );
    if (isDone !== undefined && (await cluster.during(isDone))) done += 1;
    else await cluster.clock.advance(50);
  }
}
const fill = (id: number): void => {
  const disk = cluster.processes.get(id)?.disk;
  if (disk !== undefined) disk.capacityBytes = 0;
};

test("a leader whose disk is full hands over to one that has room, and does not campaign", async () => {
  await cluster.start(1, 2, 3);
  const full = cluster.leader as KvNode;
  fill(full.id);
  await write((4 * LOG_BYTES) / VALUE_BYTES);
  expect(cluster.leader?.id).not.toBe(full.id);
  // It hears nobody, and waits.
  for (const id of [1, 2, 3]) cluster.network.cut(id, full.id);
  const { term } = full.status;
  await cluster.clock.advance(10_000);
  expect([full.status.role, full.status.term]).toEqual(["follower", term]);
  cluster.network.heal();
  const disk = cluster.processes.get(full.id)?.disk;
  if (disk !== undefined) disk.capacityBytes = Number.POSITIVE_INFINITY;
  await write(1);
  await cluster.until(() => full.status.applied === cluster.leader?.status.applied);
});

test("of four others the one that has room is found", async () => {
  await cluster.start(1, 2, 3, 4, 5);
  const first = cluster.leader as KvNode;
  const [other = 0] = [1, 2, 3, 4, 5].filter((id) => id !== first.id);
  for (const id of [first.id, other]) fill(id);
  await write((4 * LOG_BYTES) / VALUE_BYTES);
  expect([first.id, other]).not.toContain(cluster.leader?.id);
});

test("a leader whose state store fails for good hands over", async () => {
  await cluster.start(1, 2, 3);
  const failing = cluster.leader as KvNode;
  cluster.processes.get(failing.id)?.state.failTransactions(Number.POSITIVE_INFINITY);
  await write(400);
  expect(cluster.leader?.id).not.toBe(failing.id);
});

test("where all state stores fail, the leader takes what its log has room for, half of the time", async () => {
  await cluster.start(1, 2, 3);
  for (const { state } of cluster.processes.values()) state.failTransactions(Number.POSITIVE_INFINITY);
  // Half of the log: it is to be compacted now, which fails.
  await write(520, 8);
  await cluster.clock.advance(3000);
  let taken = 0;
  for (let at = 0; at < 60; at += 1) {
    await cluster.clock.advance(100);
    const command = encodeCommand({ op: "put", key: "k", value: new Uint8Array(8) });
    cluster.leader?.execute(command).then(
      () => (taken += 1),
      () => undefined,
    );
  }
  expect(taken).toBeGreaterThan(20);
});
