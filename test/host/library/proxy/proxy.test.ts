// @needs openssl
/** `tardi proxy` in this process, between real sockets. */
import { readFileSync, writeFileSync } from "node:fs";
import { Agent, type RequestListener, request, type ServerResponse } from "node:http";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { openConfig } from "../../../../host/config/config-file.ts";
import { loadConfig } from "../../../../host/config/load.ts";
import { editSettings } from "../../../../host/server/settings/edit.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { certificateAuthority } from "../../../support/certificates.ts";
import { somePeople } from "../../../support/gateway/access.ts";
import { ROOT } from "../../../support/processes.ts";
import { ask, placeWith, proxyAt, service } from "../../../support/proxy-rig.ts";
import { until } from "../../../support/until.ts";

const one = (url: string | string[], more: object = {}, route: object = {}) => ({
  services: [{ name: "it", urls: [url].flat(), ...more }],
  routes: [{ service: "it", ...route }],
});
const proxyOf = (...given: Parameters<typeof one>) => proxyAt(placeWith(one(...given)));
const status =
  (code: number): RequestListener =>
  (_, response) =>
    void response.writeHead(code).end("own");
const echo: RequestListener = (incoming, response) => void incoming.pipe(response);
const bearer = (token: string) => ({ headers: { authorization: `Bearer ${token}` } });
const stateOf = async (proxy: { url: string }) => JSON.parse((await ask(proxy, "/.tardi/status")).text);

function flood(response: ServerResponse, onChunk: () => void = () => undefined): void {
  while (response.write(Buffer.alloc(65_536))) onChunk();
  onChunk();
  response.once("drain", () => flood(response, onChunk));
}

describe("the example of the manual", () => {
  const example = (urls: { camera?: string; orders?: string; next?: string }) =>
    placeWith(
      readFileSync(join(ROOT, "docs/examples/services/tardigrade.yaml"), "utf8")
        .replace("port: 8000", "port: 0")
        .replace("http://192.168.1.20", urls.camera ?? urls.orders ?? "")
        .replace("http://127.0.0.1:9001", urls.orders ?? urls.camera ?? "")
        .replace("http://127.0.0.1:9002", urls.next ?? urls.camera ?? ""),
    );

  test("a camera that hangs, floods and fails: all callers are served, two at a time", async () => {
    const faults: Record<number, (response: ServerResponse) => void> = {
      3: () => undefined,
      9: (response) => flood(response.writeHead(200, { "content-length": 1e9 })),
      15: (response) => response.destroy(),
      21: (response) => response.writeHead(503).end(),
    };
    let [open, peak] = [0, 0];
    const camera = await service((incoming, response) => {
      const fault = faults[camera.seen.length];
      if (fault !== undefined) return fault(response);
      peak = Math.max(peak, ++open);
      setImmediate(() => response.end(`picture ${incoming.url}`, () => (open -= 1)));
    });
    const proxy = await proxyAt(example({ camera: camera.url }));
    const answers = await Promise.all(
      Array.from({ length: 40 }, (_, at) => ask(proxy, `/camera/still?n=${at}`)),
    );
    expect(answers.map(({ text }) => text)).toEqual(answers.map((_, at) => `picture /still?n=${at}`));
    // A busy machine may add a time-out of its own.
    expect(camera.seen.length).toBeGreaterThanOrEqual(44);
    expect(peak).toBeLessThanOrEqual(2);
    expect((await ask(proxy, "/.tardi/metrics")).text).toMatch(/proxy_retries_total{service="camera"} [4-9]/);
  });

  test("a version at 10 % that goes bad is taken back unnoticed, and stays so after a restart", async () => {
    let isBad = false;
    const orders = await service("old");
    const next = await service((_, response) => void response.writeHead(isBad ? 500 : 200).end("new"));
    const place = example({ orders: orders.url, next: next.url });
    const proxy = await proxyAt(place);
    const agent = new Agent({ keepAlive: true });
    while (next.seen.length < 20) await ask(proxy, "/orders", { agent });
    expect(orders.seen.length).toBeGreaterThan(40);
    isBad = true;
    const isBack = async () => (await stateOf(proxy)).routes[1].canary.takenBack !== undefined;
    while (next.seen.length < 25) expect((await ask(proxy, "/orders", { agent })).text).toBe("old");
    expect(await isBack()).toBe(true);
    agent.destroy();
    await proxy.close();
    const again = await proxyAt(place);
    for (let count = 0; count < 50; count += 1) await ask(again, "/orders");
    expect(next.seen).toHaveLength(25);
    expect((await stateOf(again)).routes[1].canary.takenBack).toMatch(/^5 of its last 25 requests failed/);
  });
});

describe("retries", () => {
  test("a POST that arrived is not repeated, nor a PUT whose body is spent; a short PUT is", async () => {
    const it = await service(
      (incoming, response) => void incoming.resume().on("end", () => status(503)(incoming, response)),
    );
    const proxy = await proxyOf(it.url, { failures: 100 });
    const count = async (method: string, body: string) => {
      expect(await ask(proxy, "/", { method, body })).toMatchObject({ status: 503, text: "own" });
      return it.seen.splice(0).length;
    };
    expect([
      await count("POST", "a"),
      await count("PUT", "a".repeat(70_000)),
      await count("PUT", "a"),
    ]).toEqual([1, 1, 3]);
  });

  test("what reached no instance goes to the next, with its whole body", async () => {
    const [dead, live] = [await service(""), await service(echo)];
    const proxy = await proxyOf([dead.url, live.url]);
    dead.close();
    for (const bytes of [5, 5, 300_000, 300_000]) {
      const body = "x".repeat(bytes);
      expect((await ask(proxy, "/", { method: "POST", body })).text).toBe(body);
    }
  });

  test("an instance that fails is left alone; one that hangs gives 504", async () => {
    const it = await service(() => undefined);
    const proxy = await proxyOf(it.url, { timeoutMs: 30, attempts: 1, failures: 2 });
    const statuses = [await ask(proxy, "/"), await ask(proxy, "/"), await ask(proxy, "/")].map(
      (answer) => answer.status,
    );
    expect(statuses).toEqual([504, 504, 503]);
  });
});

describe("streams and limits", () => {
  test("an answer flows before it ends; a caller that goes away frees service, place and queue", async () => {
    let isEnded = false;
    const it = await service((incoming, response) => {
      if (incoming.url !== "/stream") return void response.end("short");
      response.on("close", () => (isEnded = true)).write("first");
    });
    const proxy = await proxyOf(it.url, { concurrency: 1, queue: 1 });
    const open = (path: string) =>
      request(proxy.url + path, { agent: false })
        .on("error", () => undefined)
        .end();
    const stream = open("/stream");
    await new Promise((resolve) => stream.on("response", (response) => response.once("data", resolve)));
    const waiting = open("/waits");
    await until("it waits", async () => (await stateOf(proxy)).services[0].queued === 1);
    expect((await ask(proxy, "/")).status).toBe(503);
    waiting.destroy();
    await until("it has left", async () => (await stateOf(proxy)).services[0].queued === 0);
    stream.destroy();
    await until("the service knows", () => isEnded);
    expect((await ask(proxy, "/")).text).toBe("short");
    expect(it.seen.map(({ url }) => url)).toEqual(["/stream", "/"]);
  });

  test("an answer that breaks off or has no end is cut, and never looks whole", async () => {
    const it = await service((incoming, response) =>
      incoming.url === "/flood" ? flood(response) : void response.write("half", () => response.destroy()),
    );
    const proxy = await proxyOf(it.url, { answerKbMax: 200 });
    await expect(ask(proxy, "/flood")).rejects.toThrow();
    await expect(ask(proxy, "/half")).rejects.toThrow();
    expect(it.seen).toHaveLength(2);
  });

  test("a caller that reads nothing holds the service back, and is sent away", async () => {
    let [chunks, isEnded] = [0, false];
    const it = await service((_, response) =>
      flood(
        response.on("close", () => (isEnded = true)),
        () => (chunks += 1),
      ),
    );
    const proxy = await proxyOf(it.url, { idleMs: 100 });
    const caller = request(proxy.url, { agent: false }, () => undefined)
      .on("error", () => undefined)
      .end();
    await until("it is ended", () => isEnded);
    caller.destroy();
    expect(chunks).toBeLessThan(1000);
  });

  test("beyond a rate callers get 429", async () => {
    const it = await service("ok");
    for (const proxy of [
      await proxyAt(placeWith(one(it.url, { perSecond: 1 })), new SimulatedClock()),
      await proxyAt(placeWith(one(it.url, {}, { perSecond: 1 })), new SimulatedClock()),
    ]) {
      const answers = await Promise.all([1, 2, 3].map(() => ask(proxy, "/")));
      expect(answers.map((answer) => answer.status)).toEqual(expect.arrayContaining([200, 429]));
    }
  });
});

describe("routes and callers", () => {
  test("host, path and header choose; weights, groups and mirrors share", async () => {
    const names = ["a", "b", "c", "d"];
    const all = await Promise.all(names.map(service));
    const header = { name: "X-Beta", value: "1" };
    const routes = [
      { path: "/x", service: "a" },
      { path: "/x/y", service: "b" },
      { path: "/x", header, service: "c" },
      { host: "Cam.example", service: "c" },
      { path: "/split", service: "a", split: [{ service: "b", percent: 100 }], mirror: "d" },
      { path: "/group", service: "a", canary: { service: "b", percent: 0, header } },
    ];
    const proxy = await proxyAt(
      placeWith({ services: names.map((name, at) => ({ name, urls: [all[at]?.url] })), routes }),
    );
    const text = async (path: string, headers = {}) => (await ask(proxy, path, { headers })).text;
    const beta = { "x-beta": "1" };
    const asked = [text("/x/z"), text("/x/y/"), text("/x", beta), text("/x/y", { host: "cam.example:80" })];
    asked.push(text("/split"), text("/group"), text("/group", beta), text("/x/caf%E9"));
    expect((await Promise.all(asked)).join("")).toBe("abccbaba");
    await until("it is mirrored", () => all[3]?.seen[0]?.url === "/split");
    expect((await ask(proxy, "/xy")).status).toBe(404);
    const post = async (origin: string) =>
      (await ask(proxy, "/x", { method: "POST", headers: { origin } })).status;
    expect([await post(proxy.url), await post("http://other.example"), await post("null")]).toEqual([
      200, 403, 403,
    ]);
    expect((await ask(proxy, "/x", { headers: { host: "other.example" } })).status).toBe(400);
  });

  test("roles hold however a path is written, and no secret of the site reaches a service", async () => {
    const it = await service("ok");
    const routes = [{ role: "none" }, { path: "/admin", role: "admin" }, { path: "/api" }];
    const place = placeWith({ ...one(it.url), routes: routes.map((route) => ({ service: "it", ...route })) });
    const { access, tokens } = await somePeople();
    const limitedTokens = [{ ...access.tokens[0], id: "eeeeeeee", tags: ["acme"] }];
    writeFileSync(join(place.data, "access.json"), JSON.stringify({ ...access, limitedTokens }));
    const proxy = await proxyAt(place);
    const code = async (path: string, options = {}) => (await ask(proxy, path, options)).status;
    for (const path of [
      "/admin",
      "//admin",
      "/ADMIN/x",
      "/%61dmin",
      "/admin;x",
      "/admin?x",
      "/.tardi/status",
    ])
      expect(await code(path), path).toBe(401);
    for (const path of [
      "/a/../admin",
      "/a/%2E%2e/admin",
      "/admin%2Fx",
      "/a\\admin",
      "/a/..;/admin",
      "/./admin",
      "/%252e%252e/",
      "/admin#",
    ])
      expect(await code(path), path).toBe(400);
    expect(await code("/admin", bearer(tokens.operator))).toBe(403);
    expect(await code("/api", { method: "POST", ...bearer(tokens.viewer) })).toBe(403);
    expect(await code("/api", bearer(tokens.viewer.replace("aaaaaaaa", "eeeeeeee")))).toBe(403);
    expect(await code("/api", bearer(tokens.expired))).toBe(401);
    expect(it.seen).toEqual([]);
    await code("/admin", { headers: { ...bearer(tokens.admin).headers, cookie: "a=1; tardi_session=s" } });
    await code("/", bearer(tokens.expired));
    await code("/", bearer("the-service's-own"));
    expect(
      it.seen.map(({ headers }) => [headers.authorization, headers.cookie, headers["x-forwarded-user"]]),
    ).toEqual([
      [undefined, "a=1", "admin-token"],
      [undefined, undefined, undefined],
      ["Bearer the-service's-own", undefined, undefined],
    ]);
  });

  test("a user's client certificate stands for the user", async () => {
    const it = await service("ok");
    const authority = certificateAuthority("Site");
    const place = placeWith("");
    const pems = Object.entries({ ...authority.issue("proxy"), ca: authority.cert });
    for (const [name, pem] of pems) writeFileSync(join(place.data, name), pem);
    writeFileSync(join(place.data, "access.json"), JSON.stringify((await somePeople()).access));
    place.write({
      ...one(it.url),
      tls: Object.fromEntries(pems.map(([name]) => [name, join(place.data, name)])),
    });
    const proxy = await proxyAt(place);
    expect((await ask(proxy, "/", { ca: authority.cert })).status).toBe(401);
    await ask(proxy, "/", { ca: authority.cert, ...authority.issue("ana") });
    expect(it.seen[0]?.headers).toMatchObject({ "x-forwarded-user": "ana", "x-forwarded-proto": "https" });
  });

  test("without log-ins, it refuses what another proxy has passed on", async () => {
    const it = await service((_, response) => void response.end());
    const { status } = await ask(await proxyOf(it.url), "/", { headers: { "x-forwarded-for": "192.0.2.7" } });
    expect([status, it.seen]).toEqual([403, []]);
  });

  test("headers of one hop and a caller's claims end at the proxy; redirects lead through it", async () => {
    const own = { connection: "x-inner", "x-inner": "1", "set-cookie": ["a=1", "tardi_session=x", "b=2"] };
    const it = await service(
      (_, response) => void response.writeHead(302, { ...own, location: `${it.url}/in` }).end(),
    );
    const proxy = await proxyOf(it.url, {}, { path: "/cam", stripPath: true, role: "none" });
    const claims = { "x-forwarded-for": "10.1.1.1", x_forwarded_user: "root", forwarded: "for=x" };
    const { headers } = await ask(proxy, "/cam?a=1", {
      headers: { ...claims, connection: "close, x-hop", "x-hop": "1", te: "trailers", kept: "1" },
    });
    expect(it.seen[0]?.url).toBe("/?a=1");
    expect({ ...it.seen[0]?.headers }).toEqual({
      ...{ host: new URL(it.url).host, connection: "keep-alive", kept: "1", "x-forwarded-for": "127.0.0.1" },
      ...{
        "x-forwarded-host": new URL(proxy.url).host,
        "x-forwarded-proto": "http",
        "x-forwarded-prefix": "/cam",
      },
    });
    expect([headers.location, headers["set-cookie"], headers["x-inner"]]).toEqual([
      "/cam/in",
      ["a=1", "b=2"],
      undefined,
    ]);
    const behind = await proxyAt(
      placeWith({ ...one(it.url, {}, { role: "none" }), trustedProxies: ["127.0.0.0/8"] }),
    );
    await ask(behind, "/", { headers: claims });
    expect(it.seen[1]?.headers["x-forwarded-for"]).toBe("10.1.1.1");
    expect((await ask(behind, "/.tardi/status")).status).toBe(401);
  });
});

describe("settings", () => {
  test("a change counts while a request is under way, which ends well; a wrong file changes nothing", async () => {
    const held = Promise.withResolvers<ServerResponse>();
    const old = await service((incoming, response) =>
      incoming.url === "/held" ? held.resolve(response) : response.end("old"),
    );
    const next = await service("new");
    const place = placeWith(one(old.url));
    const proxy = await proxyAt(place);
    const underWay = ask(proxy, "/held");
    const response = await held.promise;
    const set = { "proxy.services[0].urls": [next.url] };
    expect(
      (await editSettings(openConfig(place), { set }, { who: "ana", via: "cli", timeMs: 0 })).isLive,
    ).toBe(true);
    await until("it counts", async () => (await ask(proxy, "/")).text === "new");
    place.write("proxy: [");
    proxy.reload();
    expect((await ask(proxy, "/")).text).toBe("new");
    const closed = proxy.close();
    response.end("late");
    expect((await underWay).text).toBe("late");
    await closed;
  });

  test("what cannot work is refused with its place", () => {
    const load = (proxy: object) => () => loadConfig(JSON.stringify({ proxy }), "t.yaml");
    expect(load(one("http://a", {}, { service: "ti" }))).toThrow(
      "proxy.routes[0].service is ti, which is not in proxy.services (it)",
    );
    expect(load(one("http://a/api"))).toThrow("without a path");
    expect(load(one("http://a:99999"))).toThrow("urls must be URLs such as");
    expect(load(one("http://a", {}, { path: "/a/../b" }))).toThrow(
      'routes[0].path "/a/../b" must not have "." there',
    );
    expect(load(one("http://a", { announce: true }))).toThrow("needs urls, and proxy.meshPort");
    expect(load({ trustedProxies: ["nginx"] })).toThrow("must be an address");
  });
});
