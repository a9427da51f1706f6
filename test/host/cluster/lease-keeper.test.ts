// @module-tag slow
/** Renewals that the leader answers without a write must protect a lease as well as written ones do. */
import { beforeEach, expect, test } from "vitest";
import { encodeCommand, type KvCommand } from "../../../host/cluster/kv/command.ts";
import type { KvNode } from "../../../host/cluster/kv-node.ts";
import { SimulatedCluster } from "../../support/cluster/simulated-cluster.ts";

const TTL_MS = 4_000;
const IDS = [1, 2, 3];
let cluster: SimulatedCluster;
let leader: KvNode;
let lease: number;

const execute = (command: KvCommand) => cluster.during(leader.execute(encodeCommand(command)));
const renew = async () => (await execute({ op: "lease-keep-alive", lease })).code;
const nowMs = () => cluster.clock.monotonicMs();

async function renewPunctually(times: number): Promise<void> {
  for (let count = 0; count < times; count += 1) {
    await cluster.clock.advance(400);
    expect(await renew()).toBe("OK");
  }
}

async function endMs(): Promise<number> {
  await cluster.until(() => IDS.some((id) => cluster.node(id)?.status.leases === 0));
  return nowMs();
}

function setSyncMs(ms: number): void {
  for (const { disk } of cluster.processes.values()) disk.syncMs = ms;
}

beforeEach(async () => {
  cluster = new SimulatedCluster();
  await cluster.start(...IDS);
  leader = cluster.leader as KvNode;
  lease = (await execute({ op: "lease-grant", ttlMs: TTL_MS })).value;
  await renewPunctually(12);
});

test("64 punctual renewals write two entries", async () => {
  const { last } = leader.status;
  await renewPunctually(64);
  expect(leader.status.last - last).toBe(2);
});

test.each([0, 2_700])("a lease that is renewed after %i ms lasts its time, and little more", async (ms) => {
  await cluster.clock.advance(ms);
  const sentMs = nowMs();
  await renew();
  const lifeMs = (await endMs()) - sentMs;
  expect(lifeMs).toBeGreaterThanOrEqual(TTL_MS);
  expect(lifeMs).toBeLessThan(TTL_MS + 600);
  expect(await renew()).toBe("LEASE_NOT_FOUND");
});

test("the next leader honours a renewal that only the last one knew of", async () => {
  const sentMs = nowMs();
  await renew();
  cluster.processes.get(leader.id)?.crash("power");
  const lifeMs = (await endMs()) - sentMs;
  expect(lifeMs).toBeGreaterThanOrEqual(TTL_MS);
  expect(lifeMs).toBeLessThan(TTL_MS + 1_500);
});

test("a leader that is cut off confirms no renewal", async () => {
  for (const id of IDS) cluster.network.cut(leader.id, id);
  await expect(renew()).rejects.toMatchObject({ code: expect.stringMatching(/^RAFT_/) });
});

test("a tick that waits for the disks does not shorten a later renewal", async () => {
  setSyncMs(1_000);
  const { last } = leader.status;
  await cluster.until(() => leader.status.last > last);
  await cluster.clock.advance(700);
  setSyncMs(0);
  await renew();
  await cluster.clock.advance(400);
  expect(leader.machine.lease(lease)?.isWaiting).toBe(true);
});

test("an abandoned lease ends although no leader stays for as long as the lease lasts", async () => {
  for (let turn = 0; turn < 8; turn += 1) {
    const current = cluster.leader as KvNode;
    current.driver.transfer((current.id % IDS.length) + 1);
    await cluster.clock.advance(1_200);
  }
  expect(cluster.leader?.status.leases).toBe(0);
});
