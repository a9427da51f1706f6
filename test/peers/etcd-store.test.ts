// @needs etcd
/** Our store's interface on real etcd: what a site's gateways ask of it. */

import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type Cluster, etcdBinary, startEtcd } from "../../bench/support/etcd.ts";
import { EtcdStore } from "../../host/cluster/client/etcd-store.ts";
import { openEtcdStore } from "../../host/cluster/client/open-client.ts";
import type { KvEvent } from "../../host/cluster/kv/events.ts";
import { openEtcd } from "../../host/exports/cluster.ts";
import { clusterStore, eventLog } from "../../host/exports/transactions.ts";
import { systemClock } from "../../host/io/clock.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { codeOfRejection } from "../support/core/policy-rig.ts";
import { until } from "../support/until.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const folder = mkdtempSync(join(tmpdir(), "tardigrade-etcd-"));
let cluster: Cluster;
const stores: ReturnType<typeof openEtcdStore>[] = [];
const open = (endpoints = cluster.ports.map((port) => `http://127.0.0.1:${port}`)) => {
  const store = openEtcdStore(endpoints);
  stores.push(store);
  return store;
};

beforeAll(async () => {
  cluster = await startEtcd(folder, etcdBinary());
  await cluster.leader();
});
afterAll(async () => {
  for (const store of stores) store.close();
  // In order it would take them seven seconds.
  await Promise.all(cluster.ports.map((_, at) => cluster.kill(at)));
  rmSync(folder, { recursive: true, force: true });
});

test("keys, conditions and ranges are those of our store", async () => {
  const store = open();
  const first = await store.put("a/ä", bytes("1"), { when: { revision: 0 } });
  expect(first).toMatchObject({ done: true, previousRevision: 0 });
  expect(await store.put("a/ä", bytes("2"), { when: { revision: 0 } })).toMatchObject({
    ...{ done: false, previousRevision: first.revision },
  });
  expect(await store.put("a/ä", bytes("2"), { when: { value: bytes("0") } })).toMatchObject({ done: false });
  expect(await store.put("a/none", bytes("2"), { when: { value: bytes("") } })).toMatchObject({
    done: false,
  });
  const second = await store.put("a/ä", bytes("2"), { when: { value: bytes("1") } });
  expect(second).toMatchObject({ done: true, previousRevision: first.revision });
  const item = { createRevision: first.revision, modRevision: second.revision, version: 2, lease: 0 };
  expect(await store.get("a/ä")).toEqual({ key: "a/ä", value: bytes("2"), ...item });
  for (const key of ["a/b", "a/c", "b"]) await store.put(key, bytes(key));
  const keys = async (options: Parameters<typeof store.range>[0]) => {
    const { items, more } = await store.range(options);
    return [...items.map(({ key }) => key), more];
  };
  expect(await keys({ from: "a/", to: "a0" })).toEqual(["a/b", "a/c", "a/ä", false]);
  expect(await keys({ from: "a/c" })).toEqual(["a/c", "a/ä", "b", false]);
  expect(await keys({ from: "", limit: 2, reverse: true })).toEqual(["b", "a/ä", true]);
  expect(await store.delete("b", { revision: 1 })).toMatchObject({ done: false });
  expect(await store.delete("b")).toMatchObject({ done: true });
  expect(await store.delete("b")).toMatchObject({ previousRevision: 0 });
});

test("two clients that draw the same lease id in the same millisecond do not share a lease", async () => {
  const endpoints = cluster.ports.map((port) => `http://127.0.0.1:${port}`);
  const clock = { ...systemClock(), wallMs: () => 1000 };
  const twin = ({ u32 } = seededRandom(1)) =>
    new EtcdStore({ endpoints, clock, backoff: () => 50, randomBelow: (bound) => u32() % bound });
  using first = twin();
  using second = twin();
  const [kept, revoked] = await Promise.all([first.grantLease(60_000), second.grantLease(60_000)]);
  expect(kept).not.toBe(revoked);
  await second.revokeLease(revoked);
  await first.keepAlive(kept);
});

test("a program keeps its events there, with what the package exports", async () => {
  const kv = openEtcd({ endpoints: cluster.ports.map((port) => `http://127.0.0.1:${port}`) });
  onTestFinished(() => kv.close());
  const log = eventLog({ store: clusterStore(kv, "shop") });
  await Promise.all([1, 2, 3].map((data) => log.append("till", [{ type: "paid", data }])));
  const paid: unknown[] = [];
  for await (const { data } of log.read("till")) paid.push(data);
  expect(paid.sort()).toEqual([1, 2, 3]);
});

test("a lease takes its keys with it; who watches is told, by a member that is left when one dies", async () => {
  const [dead, alive] = [cluster.ports[0], cluster.ports[1]].map((port) => `http://127.0.0.1:${port}`);
  const store = open([dead, alive] as string[]);
  const lease = await store.grantLease(60_000);
  const { revision } = await store.put("w/1", bytes("here"), { lease });
  const told: KvEvent[] = [];
  const ended = codeOfRejection(
    store.watch({
      keys: { from: "w/", to: "w0" },
      fromRevision: revision,
      onEvents: (events) => told.push(...events),
    }),
  );
  await until("it is told", () => told.length === 1);
  await store.keepAlive(lease);
  await cluster.kill(0);
  expect(await ended).toBe("LINK_DOWN");
  const later: KvEvent[] = [];
  // As Feed does: the members that are left may have to choose a leader first.
  const goOn = async (): Promise<void> => {
    const onEvents = (events: readonly KvEvent[]) => later.push(...events);
    while (later.length === 0) {
      await codeOfRejection(
        store.watch({ keys: { from: "w/", to: "w0" }, fromRevision: revision + 1, onEvents }),
      );
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  };
  void goOn();
  await store.revokeLease(lease);
  await until("it is told", () => later.length === 1);
  expect([...told, ...later]).toMatchObject([
    { type: "put", key: "w/1", value: bytes("here"), revision, lease },
    { type: "delete", key: "w/1" },
  ]);
  expect(await codeOfRejection(store.keepAlive(lease))).toBe("KV_REFUSED");
  expect(await codeOfRejection(store.put("w/2", bytes("late"), { lease }))).toBe("KV_REFUSED");
  const compaction = JSON.stringify({ revision: revision + 1 });
  await fetch(`${alive}/v3/kv/compaction`, { method: "POST", body: compaction });
  expect(
    await codeOfRejection(
      store.watch({ keys: { from: "w/", to: "w0" }, fromRevision: 1, onEvents: () => undefined }),
    ),
  ).toBe("KV_COMPACTED");
});

test("a member whose answer stalls after its head is left for another", async () => {
  const stalls = createServer((_request, response) => {
    response.writeHead(200).write("{");
  });
  await new Promise<void>((resolve) => stalls.listen(0, "127.0.0.1", resolve));
  try {
    const { port } = stalls.address() as AddressInfo;
    const store = open([`http://127.0.0.1:${port}`, `http://127.0.0.1:${cluster.ports[1]}`]);
    expect(await store.get("nothing")).toBeUndefined();
  } finally {
    stalls.closeAllConnections();
    stalls.close();
  }
});
