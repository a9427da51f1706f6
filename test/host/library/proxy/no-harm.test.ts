// @module-tag slow
/** The proxy's protections must not harm a service that is healthy. */
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { describe, expect, onTestFinished, test } from "vitest";
import { rewriteCookie, rewriteUrl } from "../../../../host/library/proxy/rewrite.ts";
import { ask, placeWith, proxyAt, service } from "../../../support/proxy-rig.ts";
import { until } from "../../../support/until.ts";

const proxyOf = (urls: readonly string[], more: object = {}, routes: readonly object[] = [{}]) =>
  proxyAt(
    placeWith({
      services: [{ name: "it", urls, openMs: 3_600_000, ...more }],
      routes: routes.map((route) => ({ service: "it", ...route })),
    }),
  );
const stateOf = async (proxy: { url: string }) =>
  JSON.parse((await ask(proxy, "/.tardi/status")).text).services[0];

describe("a failing path", () => {
  const report = () =>
    service(
      ({ url }, response) => void response.writeHead(url?.startsWith("/report") ? 503 : 200).end("own"),
    );

  test("counts once for each request, however often it is retried", async () => {
    const it = await report();
    const proxy = await proxyOf([it.url]);
    for (const path of ["/report", "/report"]) await ask(proxy, path);
    expect([it.seen.length, (await stateOf(proxy)).instances[0].breaker]).toEqual([6, "closed"]);
  });

  test.each([1, 2])("is paused alone, with %i instances", async (count) => {
    const all = await Promise.all(Array.from({ length: count }, report));
    const proxy = await proxyOf(
      all.map(({ url }) => url),
      { failures: 2, attempts: 1 },
    );
    for (let at = 0; at < 2 * count; at += 1) expect((await ask(proxy, `/report?${at}`)).text).toBe("own");
    expect((await ask(proxy, "/report")).text).toContain("BREAKER_OPEN");
    expect((await ask(proxy, "/report/other")).text).toBe("own");
    expect((await ask(proxy, "/sound")).status).toBe(200);
    expect(JSON.stringify(await stateOf(proxy))).toContain('"breaker":"closed"');
  });
});

describe("open streams", () => {
  const streamer = () =>
    service(({ url = "" }, response) => {
      if (url === "/page") response.end("page");
      else response.writeHead(200, { "content-type": url.slice(1) }).flushHeaders();
    });
  const open = async ({ url }: { url: string }, type: string): Promise<IncomingMessage> => {
    const sent = request(`${url}/${type}`, { agent: false })
      .on("error", () => undefined)
      .end();
    onTestFinished(() => void sent.destroy());
    return (await once(sent, "response"))[0].on("error", () => undefined);
  };

  test("leave room for other requests, also after a wait in the queue", async () => {
    const proxy = await proxyOf([(await streamer()).url]);
    const types = ["text/event-stream", "application/x-ndjson"];
    const streams = await Promise.all(
      Array.from({ length: 130 }, (_, at) => open(proxy, types[at % 2] ?? "")),
    );
    expect((await ask(proxy, "/page")).text).toBe("page");
    expect(await stateOf(proxy)).toMatchObject({ streams: 130, queued: 0 });
    for (const stream of streams) stream.destroy();
    await until("they are counted out", async () => (await stateOf(proxy)).streams === 0);
  });

  test("have a limit of their own", async () => {
    const it = await streamer();
    const proxy = await proxyOf([it.url], { concurrency: 1, streams: 1 });
    await open(proxy, "text/event-stream");
    expect((await ask(proxy, "/text/event-stream")).text).toContain("setting `streams`");
    expect([(await ask(proxy, "/page")).text, it.seen.length]).toEqual(["page", 3]);
  });
});

describe("connections", () => {
  test("are used again, and one that the service has closed fails no request", async () => {
    const used = new Set<unknown>();
    const it = await service(({ socket, url }, response) => {
      if (url === "/stale" && used.has(socket)) socket.destroy();
      else response.end("ok");
      used.add(socket);
    });
    const proxy = await proxyOf([it.url], { failures: 1 });
    for (const method of ["GET", "POST", "GET"]) await ask(proxy, "/", { method });
    expect(used.size).toBe(1);
    // More than the retry budget would allow.
    for (let count = 0; count < 150; count += 1) expect((await ask(proxy, "/stale")).text).toBe("ok");
  });

  test.each([
    "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nokHTTP/1.1 200 OK\r\n",
    "HTTP/1.1 200 OK\r\nContent-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
    "HTTP/1.1 304 Same\r\nContent-Length: 2\r\n\r\n",
    "HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok",
  ])("are closed after a response whose end is in doubt: %j", async (bytes) => {
    const it = await service(({ socket }) => void socket.write(bytes));
    const proxy = await proxyOf([it.url]);
    for (const path of ["/a", "/b"]) expect((await ask(proxy, path)).status).toBeLessThan(400);
    expect(new Set(it.seen.map(({ socket }) => socket)).size).toBe(2);
  });
});

test("a malformed response is explained, and no other instance or version is asked", async () => {
  const it = await service(({ socket }) => void socket.end("HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\n"));
  const services = ["old", "next"].map((name) => ({ name, urls: [it.url] }));
  const routes = [
    { service: "old" },
    { path: "/new", service: "old", canary: { service: "next", percent: 100 } },
  ];
  const proxy = await proxyAt(placeWith({ services, routes }));
  for (const path of ["/", "/new"])
    expect((await ask(proxy, path)).text).toContain("Content-Length is not one number");
  expect(it.seen.length).toBe(2);
});

test("a page's own WebSocket keeps its Host, and a stranger's does not", async () => {
  const it = await service("");
  it.server.on("upgrade", ({ headers }, socket) => socket.end(`HTTP/1.0 403 No\r\n\r\n${headers.host}`));
  const proxy = await proxyOf([it.url], {}, [{ role: "none" }]);
  const hostFor = async (origin: string) =>
    `http://${(await ask(proxy, "/", { headers: { connection: "upgrade", upgrade: "websocket", origin } })).text}`;
  expect([await hostFor(proxy.url), await hostFor("http://other.example")]).toEqual([proxy.url, it.url]);
});

test("an encoded slash cannot lead to another route, and a collected body has a limit", async () => {
  const it = await service(({ url }, response) => void response.end(url));
  const open = { path: "/git", stripPath: true, allowEncodedSlash: true, bufferKb: 1 };
  const proxy = await proxyOf([it.url], {}, [{}, open, { path: "/git/admin" }]);
  expect((await ask(proxy, "/git/a%2Fb/http:%2f%2fc")).text).toBe("/a%2Fb/http:%2f%2fc");
  for (const path of [
    "/git/admin%2Fx",
    "/git/admin%252Fx",
    "/git%2Fa",
    "/git/a%2F..%2Fadmin",
    "/git/a%5Cb",
    "/a%2Fb",
  ])
    expect((await ask(proxy, path)).status, path).toBe(400);
  const upload = { method: "POST", headers: { "transfer-encoding": "chunked" }, body: "x".repeat(1025) };
  expect([(await ask(proxy, "/git", upload)).status, it.seen.length]).toEqual([413, 1]);
});

test("redirects and cookies lead through the proxy", () => {
  const mapping = { origin: "http://10.0.0.9", prefix: "/app", path: "/x", keptHost: "site.example" };
  const urls = [
    "http://10.0.0.9:80",
    "//10.0.0.9?a",
    "https://site.example/in",
    "https://10.0.0.9/",
    "//other/a",
    "/APP?a",
  ];
  expect(urls.map((url) => rewriteUrl(url, mapping))).toEqual([
    "/app/",
    "/app/?a",
    "https://site.example/app/in",
    "https://10.0.0.9/",
    "//other/a",
    "/APP?a",
  ]);
  expect(rewriteUrl("/app/x/", { ...mapping, path: "/app/x" })).toBe("/app/app/x/");
  const cookies = ["a=path=/; Domain=10.0.0.9; Path=/", "__Host-a=1; Path=/", "a=1; Domain=site.example"];
  expect(cookies.map((cookie) => rewriteCookie(cookie, mapping))).toEqual([
    "a=path=/; Path=/app",
    ...cookies.slice(1),
  ]);
});
