// @module-tag slow
// @module-tag release
/** PBFT as users run it: keys, three honest processes, and a first primary that is in a stranger's hands. */
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { keysCommand } from "../../../host/cli/cluster/keys-command.ts";
import { parseAddress } from "../../../host/cluster/address.ts";
import type { KvClient } from "../../../host/cluster/client/kv-client.ts";
import { openClient } from "../../../host/cluster/client/open-client.ts";
import type { KvEvent } from "../../../host/cluster/kv/events.ts";
import { openTcpTransport } from "../../../host/cluster/transport/tcp-transport.ts";
import { openCluster } from "../../../host/exports/cluster.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { readClusterKey } from "../../../host/io/tls/cluster-keys.ts";
import { pbftParts } from "../../../host/server/store-node/store-node-pbft.ts";
import { startMosquitto } from "../../support/mqtt/brokers.ts";
import { type HostileNode, openHostileNode } from "../../support/pbft/hostile-node.ts";
import { ended, MAIN, run, running } from "../../support/processes.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { until } from "../../support/until.ts";

const folder = mkdtempSync(join(tmpdir(), "tardi-pbft-"));
const keyOf = (name: string): string => join(folder, "keys", `${name}.key`);
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const tardi = (...args: string[]) => run(process.execPath, [MAIN, ...args], { cwd: folder });

beforeAll(() => {
  using _quiet = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  keysCommand(join(folder, "keys"), { nodes: 4 });
  keysCommand(join(folder, "other"), { nodes: 4 });
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe("mistakes are told with their remedy", () => {
  const nodesOf = (...ids: number[]) => new Map(ids.map((id) => [id, undefined]));
  const sound = { id: 1, nodes: nodesOf(1, 2, 3, 4), join: false };

  test.each([
    [{ nodes: nodesOf(1, 2, 3) }, "needs 4 nodes"],
    [{}, "tardi cluster keys keys"],
    [{ key: keyOf("node-9") }, "cannot be read (ENOENT)"],
    [{ key: import.meta.filename }, "is not a cluster key"],
    [{ key: keyOf("node-2") }, "is the key of node 2"],
    [{ key: keyOf("client") }, "is the key of the clients"],
    [{ key: keyOf("node-1"), nodes: nodesOf(1, 2, 3, 5) }, "nodes 1 to 4"],
    [{ key: keyOf("node-1"), join: true }, "members are fixed"],
  ])("of a node, %#", (mistake, text) => expect(() => pbftParts({ ...sound, ...mistake })).toThrow(text));

  test("of a client", () => {
    const endpoints = ["a:1", "b:1", "c:1", "d:1"];
    expect(() => openCluster({ endpoints, key: keyOf("node-1") })).toThrow("Clients must use client.key");
    expect(() => openCluster({ endpoints: ["a:1"], key: keyOf("client") })).toThrow(
      "must contact all 4 nodes",
    );
  });

  test("keys are private, and never written over", () => {
    const before = readFileSync(keyOf("client"), "utf8");
    expect(statSync(keyOf("client")).mode & 0o077).toBe(0);
    expect(() => keysCommand(join(folder, "keys"), { nodes: 4 })).toThrow("already exists");
    expect(readFileSync(keyOf("client"), "utf8")).toBe(before);
  });
});

test("a node cannot speak as another", async () => {
  const ends: unknown[] = [];
  const open = (id: number, key: string) =>
    openTcpTransport({
      ...{ id, clusterId: 1n, clock: systemClock(), network: readClusterKey(keyOf(key)).network("nodes") },
      ...{ backoff: () => 1000, listen: { host: "127.0.0.1", port: 0 } },
      meter: { count: (_, labels) => void ends.push(labels?.code), gauge: () => {}, duration: () => {} },
    });
  const [victim, impostor, honest] = await Promise.all([
    open(2, "node-2"),
    open(3, "node-1"),
    open(4, "node-4"),
  ]);
  for (const one of [impostor, honest])
    one.setPeers(new Map([[2, parseAddress(`127.0.0.1:${victim.port}`)]]));
  await until("the impostor is refused", () => ends.includes("NODE_FOREIGN") && honest.isUp(2));
  expect(impostor.isUp(2)).toBe(false);
  await Promise.all([victim, impostor, honest].map((one) => one.close()));
});

describe("with a lying node", () => {
  const children = new Map<number, ChildProcess>();
  let [endpoints, nodeFlags, reach]: [string[], string[], string[]] = [[], [], []];
  let hostile: HostileNode;
  let client: KvClient;

  const start = async (id: number): Promise<void> => {
    const own = ["--id", `${id}`, "--key", keyOf(`node-${id}`), "--log-level", "silent", "--announce"];
    const args = ["cluster", "run", "--consensus", "pbft", "--election-ms", "400", ...own, ...nodeFlags];
    children.set(id, await running(args, /"ready"/, folder));
  };
  const kill = (child: ChildProcess): Promise<void> => {
    child.kill("SIGKILL");
    return ended(child);
  };
  /** On a busy machine, a lease can end before the put arrives. The next lease is then twice as long. */
  const putWithShortLease = async (key: string, ttlMs = 100): Promise<void> => {
    const lease = await client.grantLease(ttlMs);
    await client.put(key, bytes("1"), { lease }).catch((error: unknown) => {
      expect(error).toMatchObject({ context: { reason: "LEASE_NOT_FOUND" } });
      return putWithShortLease(key, 2 * ttlMs);
    });
  };

  beforeAll(async () => {
    const addresses = (await freePorts(8)).map((port) => `127.0.0.1:${port}`);
    endpoints = addresses.slice(4);
    const nodes = new Map(endpoints.map((client, at) => [at + 1, { peer: addresses[at] as string, client }]));
    nodeFlags = [...nodes].flatMap(([id, { peer, client }]) => ["--node", `${id}=${peer}/${client}`]);
    reach = ["--key", keyOf("client"), ...endpoints.flatMap((endpoint) => ["--endpoint", endpoint])];
    hostile = await openHostileNode({ keyFile: keyOf("node-1"), data: folder, nodes });
    await Promise.all([2, 3, 4].map(start));
    client = openCluster({ endpoints, key: keyOf("client"), timeoutMs: 30_000 });
  });
  afterAll(async () => {
    client.close();
    await Promise.all([hostile.close(), ...[...children.values()].map(kill)]);
  });

  test("put and get of the command line are right", async () => {
    const liedTo = new Set<string>();
    const printed = async (verb: string, ...args: string[]): Promise<string> => {
      const before = hostile.lies;
      const { stdout } = await tardi("cluster", verb, ...args, ...reach);
      if (hostile.lies > before) liedTo.add(verb);
      return stdout;
    };
    // A command may have its answers before it has reached the liar. Then it has shown nothing yet.
    for (let revision = 1; liedTo.size < 2 || hostile.lies < 3; revision += 1) {
      expect(revision, "rounds until the liar has lied to both").toBeLessThanOrEqual(20);
      expect(await printed("put", "mode", "eco")).toBe(`revision ${revision}\n`);
      expect(await printed("get", "mode")).toBe("eco\n");
    }
  });

  test("so are the library's conditions, watches, leases and largest values", async () => {
    const events: KvEvent[] = [];
    const watch = {
      keys: { from: "w/", to: "w0" },
      onEvents: (more: readonly KvEvent[]) => events.push(...more),
    };
    const { revision } = await client.put("large", new Uint8Array(65_536).fill(7));
    client.watch({ ...watch, fromRevision: revision }).catch(() => undefined);
    expect((await client.compareAndSet("large", new Uint8Array(65_536), new Uint8Array(65_536))).done).toBe(
      false,
    );
    expect(await client.get("absent")).toBeUndefined();
    await putWithShortLease("w/held");
    await until("the lease ends", () => events.length === 2);
    expect(events.map(({ type, key }) => `${type} ${key}`)).toEqual(["put w/held", "delete w/held"]);
    await expect(client.put("$peers/1", bytes("a:1"))).rejects.toMatchObject({ code: "KV_RESERVED" });
    await expect(client.removeNode(1)).rejects.toThrow("members are fixed");
  });

  test("nobody is served without this cluster's client key, and nobody by one node", async () => {
    const through = (file: string, timeoutMs: number) =>
      openClient(endpoints.slice(1, 2), timeoutMs, readClusterKey(file).network("nodes"));
    const [asNode, alone] = [through(keyOf("node-1"), 300), through(keyOf("client"), 30_000)];
    const foreign = openCluster({ endpoints, key: join(folder, "other/client.key"), timeoutMs: 300 });
    await Promise.all([
      expect(asNode.status()).rejects.toMatchObject({ code: "TIMED_OUT" }),
      expect(foreign.get("mode")).rejects.toThrow("0 can be reached"),
      expect(alone.put("mode", bytes("x"))).rejects.toMatchObject({ code: "FORBIDDEN" }),
    ]);
    for (const one of [asNode, alone, foreign]) one.close();
  });

  test.runIf(IS_HUNT)(
    "two gateways take up the site's settings",
    async () => {
      const broker = await startMosquitto();
      const configs = ["attic", "cellar"].map((gateway) => {
        const mqtt = { mode: "external", url: `mqtt://127.0.0.1:${broker.port}` };
        const cluster = { gateway, endpoints, key: keyOf("client") };
        writeFileSync(
          join(folder, `${gateway}.yaml`),
          JSON.stringify({ data: gateway, http: { port: 0 }, mqtt, cluster }),
        );
        return ["--config", `${gateway}.yaml`];
      });
      const gateways = await Promise.all(
        configs.map((config) => running(["gateway", "run", ...config, "--announce"], /"ready"/, folder)),
      );
      try {
        await until("both have joined", async () =>
          /attic.*cellar/s.test((await tardi("cluster", "owners", ...reach)).stdout),
        );
        const set = await tardi("config", "set", "log.level", "error", "--site", ...(configs[0] as string[]));
        expect(set).toMatchObject({ code: 0 });
        for (const config of configs)
          expect((await tardi("config", "get", "log.level", ...config)).stdout).toContain("error");
      } finally {
        await Promise.all(gateways.map(kill));
        await broker.close();
      }
    },
    120_000,
  );

  test.runIf(IS_HUNT)(
    "an honest node in its place takes over a large state, and all outlive a kill",
    async () => {
      await hostile.close();
      for (let at = 0; at < 200; at += 1) await client.put(`many/${at}`, new Uint8Array(2000).fill(at));
      await start(1);
      const first = openClient(
        endpoints.slice(0, 1),
        30_000,
        readClusterKey(keyOf("client")).network("nodes"),
      );
      await until("node 1 has the keys", async () => (await first.status()).keys >= 200);
      first.close();
      await Promise.all([...children.values()].map(kill));
      await Promise.all([1, 3, 4].map(start));
      expect((await client.range({ from: "many/", to: "many0" })).items).toHaveLength(200);
    },
    120_000,
  );
});
