/** Services and callers that keep to HTTP in old or awkward ways. */
import { once } from "node:events";
import { Agent, type IncomingMessage, request, type ServerResponse } from "node:http";
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { ask, placeWith, proxyAt, service } from "../../../support/proxy-rig.ts";
import { until } from "../../../support/until.ts";

const proxyOf = (url: string, more: object = {}, clock?: SimulatedClock) =>
  proxyAt(
    placeWith({ services: [{ name: "it", urls: [url], ...more }], routes: [{ service: "it" }] }),
    clock,
  );

test("HTTP/1.0: an answer that ends with its connection comes whole, with its headers byte for byte", async () => {
  const name = Buffer.from('attachment; filename="Küche €.jpg"').toString("latin1");
  const it = await service(({ socket, url = "" }) => {
    const bytes = Number(url.slice(1));
    const length = bytes % 2 === 1 ? `Content-Length: ${bytes}\r\n` : "";
    socket.end(
      `HTTP/1.0 200 OK\r\n${length}Content-Disposition: ${name}\r\n\r\n${"x".repeat(bytes)}`,
      "latin1",
    );
  });
  const proxy = await proxyOf(it.url);
  for (const bytes of [10, 11, 65_536, 70_001, 200_000, 1_000_000, 1_000_001]) {
    const { text, headers } = await ask(proxy, `/${bytes}`);
    expect([text.length, headers["content-disposition"]]).toEqual([bytes, name]);
  }
});

test.each(["Content-Length: 1\r\n", ""])(
  "headers that come before their body stay byte for byte: %j",
  async (length) => {
    const name = Buffer.from('attachment; filename="Küche €.jpg"').toString("latin1");
    const it = await service(({ socket }) => {
      socket.write(`HTTP/1.0 200 OK\r\n${length}Content-Disposition: ${name}\r\n\r\n`, "latin1");
    });
    const asked = request((await proxyOf(it.url)).url, { agent: false }).end();
    const [response]: IncomingMessage[] = await once(asked, "response");
    it.seen[0]?.socket.end("x");
    expect(response?.headers["content-disposition"]).toBe(name);
    expect((await response?.toArray())?.join("")).toBe("x");
  },
);

test("an upload that the service refuses early gets its answer; one that stalls is not the service's fault", async () => {
  const it = await service(
    ({ url }, response) => void (url === "/early" && response.writeHead(413).end("no")),
  );
  const clock = new SimulatedClock();
  const proxy = await proxyOf(it.url, { idleMs: 150, failures: 1 }, clock);
  const upload = (path: string) => {
    const sent = request(proxy.url + path, { method: "POST", agent: false }).on("error", () => undefined);
    sent.write("begun");
    return sent;
  };
  await Promise.all([
    expect(once(upload("/stalls"), "response")).rejects.toThrow("socket hang up"),
    until("the service has the first chunk", () => Boolean(it.seen[0]?.readableLength)).then(() =>
      clock.advance(200),
    ),
  ]);
  const early = upload("/early");
  const [response] = (await once(early, "response")) as [IncomingMessage];
  expect(response.statusCode).toBe(413);
  early.destroy();
});

test("a canary that hangs is taken back though its callers give up first; a mirror's stream is ended", async () => {
  const [old, next] = [await service("old"), await service(() => undefined)];
  let ended = 0;
  const copy = await service((_, response) => void response.on("close", () => (ended += 1)).write("."));
  const services = [old, next, copy].map(({ url }, at) => ({
    name: `s${at}`,
    urls: [url],
    timeoutMs: at === 2 ? 200 : 60_000,
  }));
  const header = { name: "beta", value: "1" };
  const routes = [
    { service: "s0", canary: { service: "s1", percent: 0, header } },
    { path: "/copied", service: "s0", mirror: "s2" },
  ];
  const proxy = await proxyAt(placeWith({ services, routes }));
  for (const path of ["/copied", "/", "/", "/", "/", "/"]) await ask(proxy, path);
  await until("it is taken back", async () => {
    const impatient = () => ask(proxy, "/", { headers: { beta: "1" }, signal: AbortSignal.timeout(300) });
    await Promise.allSettled(Array.from({ length: 5 }, impatient));
    return (await ask(proxy, "/.tardi/status")).text.includes("requests took over");
  });
  await until("the copy has ended", () => ended === copy.seen.length);
});

test("a canary's breaker that outlasts an outage of both versions takes nothing back", async () => {
  let status = 503;
  const it = await service((_, response) => void response.writeHead(status).end());
  const services = ["old", "next"].map((name) => ({ name, urls: [it.url], openMs: 3_600_000 }));
  Object.assign(services[0] ?? {}, { failures: 1000, attempts: 1 });
  const routes = [{ service: "old", canary: { service: "next", percent: 100 } }];
  const proxy = await proxyAt(placeWith({ services, routes }));
  for (let count = 0; count < 5; count += 1) await ask(proxy, "/");
  status = 200;
  for (let count = 0; count < 30; count += 1) await ask(proxy, "/");
  const state = JSON.parse((await ask(proxy, "/.tardi/status")).text);
  expect(state.services[1].instances[0].breaker).toBe("open");
  expect(state.routes[0].canary.takenBack).toBeUndefined();
});

test("at the end, a request under way is told that its connection closes", async () => {
  const held = Promise.withResolvers<ServerResponse>();
  const proxy = await proxyOf((await service((_, response) => held.resolve(response))).url);
  const underWay = ask(proxy, "/", { agent: new Agent({ keepAlive: true }) });
  const response = await held.promise;
  const closed = proxy.close();
  await until("it listens no more", () =>
    ask(proxy, "/.tardi/healthz").then(
      () => false,
      () => true,
    ),
  );
  response.end("late");
  expect(await underWay).toMatchObject({ text: "late", headers: { connection: "close" } });
  await closed;
});
