// @module-tag slow
/** Proxies of a site's nodes, which find each other's services; in the hunt on a site of real gateways. */
import { once } from "node:events";
import { request } from "node:http";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ANONYMOUS } from "../../../../host/access/principal.ts";
import { loadConfig } from "../../../../host/config/load.ts";
import { openCore } from "../../../../host/core/core.ts";
import { readCoreBytes } from "../../../../host/core/core-bytes.ts";
import { openService } from "../../../../host/exports/services.ts";
import { systemClock } from "../../../../host/io/clock.ts";
import { systemRandom } from "../../../../host/io/random.ts";
import { createIdentity, type Identity } from "../../../../host/io/tls/identity.ts";
import { fetchFrom } from "../../../../host/library/proxy/client.ts";
import { announce, followOffers } from "../../../../host/library/proxy/discovery.ts";
import { listen } from "../../../../host/library/proxy/listener.ts";
import { PROXY_METRICS } from "../../../../host/library/proxy/metrics.ts";
import { handlerOf, serveCaller, serveNode } from "../../../../host/library/proxy/requests.ts";
import type { Service } from "../../../../host/library/proxy/service.ts";
import { Table } from "../../../../host/library/proxy/table.ts";
import { silentLogger } from "../../../../host/observe/logger.ts";
import { createMetrics } from "../../../../host/observe/metrics.ts";
import { MemoryCoordination, MemorySite } from "../../../support/cluster/memory-coordination.ts";
import { ROOT, run } from "../../../support/processes.ts";
import { ask, service } from "../../../support/proxy-rig.ts";
import { IS_HUNT } from "../../../support/tier.ts";
import { until } from "../../../support/until.ts";

const [attic, barn, stranger] = [createIdentity("attic"), createIdentity("barn"), createIdentity("attic")];
const clock = systemClock();

/** With urls it serves other nodes, without them callers. */
async function node(identity: Identity, urls: readonly string[], announce: boolean = urls.length > 0) {
  const routes = [
    { service: "it", role: "none" },
    { path: "/kept", keepHost: true, service: "it" },
  ];
  const given = { meshPort: 0, services: [{ name: "it", urls, announce }], routes };
  const { proxy = { services: [], routes: [] } } = loadConfig(JSON.stringify({ proxy: given }), "t.yaml");
  const metrics = createMetrics({ rows: PROXY_METRICS, isRowsOnly: true });
  const isMember = (shown: string): boolean => [attic.fingerprint, barn.fingerprint].includes(shown);
  const seams = { core: openCore(readCoreBytes()), clock, random: systemRandom() };
  const parts = { ...seams, logger: silentLogger, meter: metrics.meter, node: { identity, isMember } };
  const table = new Table(parts, Object.assign(new Map<string, string>(), { keep: () => undefined }));
  table.apply(proxy);
  const callers = {
    identity: { isRequired: false, byToken: () => ANONYMOUS },
    access: { byCertificate: () => undefined },
  };
  const isDoor = urls.length === 0;
  const { port, server, close } = await listen({
    ...{ host: "127.0.0.1", port: 0, reusePort: false, trustedProxies: [], clock },
    ...(!isDoor && { https: { ...identity, requestCert: true, rejectUnauthorized: false } }),
    onRequest: handlerOf({ ...parts, table, metrics, callers }, isDoor ? serveCaller : serveNode),
  });
  onTestFinished(() => {
    table.close();
    server.closeAllConnections();
    return close();
  });
  return {
    table,
    fetch: (path: string, init?: RequestInit) =>
      fetchFrom(parts, table.services.get("it") as Service, path, init),
    url: `${isDoor ? "http" : "https"}://127.0.0.1:${port}`,
    fingerprint: identity.fingerprint,
  };
}

test("a POST crosses to the node whose service lives, and tells who called", async () => {
  const [dead, live] = [await service(""), await service("served")];
  const [door, ...sidecars] = [
    await node(attic, []),
    await node(barn, [dead.url]),
    await node(barn, [live.url]),
  ];
  dead.close();
  expect((await ask(door, "/")).text).toContain("no node announces it");
  door.table.found(new Map([["it", sidecars]]));
  for (const body of ["a", "b"])
    expect((await ask(door, "/x", { method: "POST", body })).text).toBe("served");
  expect(live.seen[0]?.headers["x-forwarded-host"]).toBe(new URL(door.url).host);
  expect(live.seen[0]?.headers["x-tardi-service"]).toBeUndefined();
  const probe = { ...attic, rejectUnauthorized: false, headers: { "x-tardi-service": "it" } };
  const answers = await Promise.all(sidecars.map((one) => ask(one, "/.tardi/healthz", probe)));
  expect([answers.map(({ status }) => status), live.seen.length]).toEqual([[503, 200], 2]);
});

test("a kept Host crosses to another node, and a malformed response there is not repeated", async () => {
  const it = await service(({ socket, headers, url }, response) =>
    url === "/bad" ? void socket.end("HTTP/1.1 OK\r\n\r\n") : void response.end(`http://${headers.host}`),
  );
  const door = await node(attic, []);
  door.table.found(new Map([["it", [await node(barn, [it.url])]]]));
  const claim = { headers: { "x-forwarded-keep-host": "1" } };
  expect([(await ask(door, "/kept")).text, (await ask(door, "/", claim)).text]).toEqual([door.url, it.url]);
  const { status, headers } = await ask(door, "/bad");
  expect([status, headers["x-tardi-final"], it.seen.length]).toEqual([502, undefined, 3]);
});

test("a program calls the nodes itself: past a dead one, streaming, and until it gives up", async () => {
  let isEnded = false;
  const live = await service((incoming, response) => {
    if (incoming.url === "/empty") response.writeHead(204, { "set-cookie": ["a=1", "b=2"] }).end();
    else if (incoming.url === "/cut") response.write("half", () => response.destroy());
    else if (incoming.url === "/hang") response.on("close", () => (isEnded = true));
    else incoming.pipe(response);
  });
  const dead = await service("");
  const [program, ...sidecars] = [
    await node(attic, []),
    await node(barn, [dead.url]),
    await node(barn, [live.url]),
  ];
  dead.close();
  await expect(program.fetch("/")).rejects.toMatchObject({ code: "BREAKER_OPEN" });
  await expect(program.fetch("weight")).rejects.toMatchObject({ code: "ARGUMENT" });
  program.table.found(new Map([["it", sidecars]]));
  for (const body of ["a", "b".repeat(50_000)])
    expect(await (await program.fetch("/ä b?c", { method: "POST", body })).text()).toBe(body);
  expect(live.seen[0]?.url).toBe("/%C3%A4%20b?c");
  expect((await program.fetch("/empty")).headers.getSetCookie()).toEqual(["a=1", "b=2"]);
  await expect(program.fetch("/cut").then((answer) => answer.text())).rejects.toThrow();
  const giveUp = new AbortController();
  const hanging = program.fetch("/hang", { signal: giveUp.signal });
  await until("it has arrived", () => live.seen.at(-1)?.url === "/hang");
  giveUp.abort(new Error("too late"));
  await expect(hanging).rejects.toThrow("too late");
  await until("the service knows", () => isEnded);
});

test("a program may cancel an answer unread, and state a wrong length", async () => {
  let ended = 0;
  const it = await service((incoming, response) => {
    if (incoming.method === "POST") incoming.pipe(response);
    else response.on("close", () => (ended += 1)).write("without end");
  });
  const program = await node(barn, [it.url]);
  await (await program.fetch("/")).body?.cancel();
  for await (const _ of (await program.fetch("/")).body ?? []) break;
  await until("the service knows", () => ended === 2);
  const answer = await program.fetch("/", { method: "POST", body: "ä", headers: { "content-length": "1" } });
  expect(await answer.text()).toBe("ä");
});

test("a WebSocket crosses to another node, and brings what follows its caller's end", async () => {
  const it = await service("");
  it.server.on("upgrade", (_, socket) => {
    socket.write("HTTP/1.1 101 Go\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n");
    socket.once("end", () => socket.end("bye")).pipe(socket, { end: false });
  });
  const door = await node(attic, []);
  door.table.found(new Map([["it", [await node(barn, [it.url])]]]));
  const headers = { connection: "upgrade", upgrade: "websocket" };
  const [, socket] = await once(request(door.url, { headers }).end(), "upgrade");
  expect((await socket.end("good").toArray()).join("")).toBe("goodbye");
});

test("a program is told what is wrong with its folder or its policies", async () => {
  await expect(openService({ data: ROOT, name: "it" })).rejects.toThrow("not the data folder of a node");
  await expect(openService({ data: ROOT, name: "it", policies: { attempts: 9 } })).rejects.toThrow(
    "attempts",
  );
});

test("a stranger neither calls nor is called, and what is not announced is not served", async () => {
  const it = await service("served");
  const [sidecar, impostor] = [await node(barn, [it.url]), await node(stranger, [it.url])];
  const cases = [
    [stranger, sidecar, 403],
    [attic, { ...impostor, fingerprint: barn.fingerprint }, 502],
    [attic, impostor, 502],
    [attic, await node(barn, [it.url], false), 503],
  ] as const;
  for (const [identity, address, status] of cases) {
    const door = await node(identity, []);
    door.table.found(new Map([["it", [address]]]));
    expect((await ask(door, "/")).status).toBe(status);
  }
  expect((await ask(sidecar, "/", { rejectUnauthorized: false })).status).toBe(403);
  expect(it.seen).toEqual([]);
});

test("an offer stands in the store for as long as its proxy", async () => {
  const site = new MemorySite(clock);
  const [offering, asking] = [new MemoryCoordination(site, clock), new MemoryCoordination(site, clock)];
  await asking.put("services/odd", new TextEncoder().encode("null"));
  let offers: readonly unknown[] = [];
  onTestFinished(followOffers({ coordination: asking, clock }, (found) => (offers = found)));
  const offer = { box: "barn", port: 7400, services: ["it"] };
  const stop = announce({ coordination: offering, clock }, "run", () => offer);
  await until("it is found", () => offers.length > 0);
  expect(offers).toEqual([offer]);
  stop();
  await offering.close();
  await until("it is gone", () => offers.length === 0);
});

if (IS_HUNT)
  test("on a site, a door finds the service of another node, and forgets a killed one", {
    timeout: 300_000,
  }, async () => {
    const asRoot = process.getuid?.() === 0 ? [] : ["--map-root-user"];
    const program = [process.execPath, join(ROOT, "test/support/site/proxies.ts")];
    const { code, stdout, stderr } = await run("unshare", [
      ...asRoot,
      "--net",
      "--pid",
      "--kill-child",
      "--mount-proc",
      ...program,
    ]);
    expect(code, stdout + stderr).toBe(0);
  });
