// @needs openssl
/** Callers that speak HTTP/2, in front of services that speak HTTP/1.1. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { RequestListener, ServerResponse } from "node:http";
import { type ClientHttp2Stream, connect, type OutgoingHttpHeaders } from "node:http2";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../host/io/clock.ts";
import { heldBody } from "../../host/library/proxy/forward.ts";
import { ALPN, acceptHttp2 } from "../../host/library/proxy/http2.ts";
import { certificateAuthority } from "../support/certificates.ts";
import { somePeople } from "../support/gateway/access.ts";
import { ask, placeWith, proxyAt, service } from "../support/proxy-rig.ts";
import { until } from "../support/until.ts";

const authority = certificateAuthority("Site");
const pems = Object.entries({ ...authority.issue("proxy"), ca: authority.cert });
const ana = { ca: authority.cert, ...authority.issue("ana") };
const { access } = await somePeople();
const echo: RequestListener = (request, response) => void request.pipe(response);

async function opened(listener: RequestListener | string, route: object = {}) {
  const it = await service(listener);
  const place = placeWith("");
  for (const [name, pem] of pems) writeFileSync(join(place.data, name), pem);
  writeFileSync(join(place.data, "access.json"), JSON.stringify(access));
  const tls = Object.fromEntries(pems.map(([name]) => [name, join(place.data, name)]));
  place.write({
    tls,
    http2: true,
    services: [{ name: "it", urls: [it.url] }],
    routes: [{ service: "it", role: "viewer", ...route }],
  });
  const proxy = await proxyAt(place);
  const session = connect(proxy.url, ana);
  onTestFinished(() => session.destroy());
  const send = (headers: OutgoingHttpHeaders = {}, body?: string) => {
    const stream = session.request(headers, { endStream: body === undefined });
    return answerOf(body === undefined ? stream : stream.end(body));
  };
  return { it, proxy, session, send };
}

async function answerOf(stream: ClientHttp2Stream) {
  const [headers] = await once(stream, "response");
  return { status: headers[":status"], headers, text: (await stream.toArray()).join("") };
}

test("routes, roles and forwarded headers are those of HTTP/1.1, which the same port still serves", async () => {
  const { it, proxy, send } = await opened("ok", { host: "cam.example" });
  const given = {
    ":authority": "cam.example",
    ":path": "/a?b",
    cookie: ["a=1", "tardi_session=x", "b=2"],
    "x-forwarded-user": "root",
  };
  expect(await send(given)).toMatchObject({ status: 200, text: "ok" });
  expect([it.seen[0]?.url, { ...it.seen[0]?.headers }]).toEqual([
    "/a?b",
    {
      host: new URL(it.url).host,
      connection: "keep-alive",
      cookie: "a=1; b=2",
      "x-forwarded-for": "127.0.0.1",
      "x-forwarded-host": "cam.example",
      "x-forwarded-proto": "https",
      "x-forwarded-user": "ana",
    },
  ]);
  expect((await send({ ":authority": "other.example", host: "cam.example" })).status).toBe(404);
  for (const wrong of [{ ":path": "/a/../b" }, { ":method": "FROB" }])
    expect((await send({ ...given, ...wrong })).status).toBe(400);
  const stranger = connect(proxy.url, { ca: authority.cert });
  expect((await answerOf(stranger.request(given))).status).toBe(401);
  stranger.destroy();
  expect((await ask(proxy, "/.tardi/healthz", ana)).text).toBe("ok\n");
  expect((await send({ ":path": "/.tardi/healthz" })).text).toBe("ok\n");
});

test("bodies arrive whole, with or without a stated length", async () => {
  const { send } = await opened(echo);
  for (const body of ["", "short", "long".repeat(12_000), "longer".repeat(100_000)])
    for (const length of [{}, { "content-length": body.length }])
      expect((await send({ ":method": "POST", ...length }, body)).text === body).toBe(true);
});

test.each(
  ["CANCEL", "NO_ERROR"].flatMap((code) => [{}, { bufferKb: 64 }].map((route) => [code, route] as const)),
)("an upload that is reset with %s never looks complete, on a route with %j", async (code, route) => {
  const { it, session, send } = await opened(
    (request, response) => void request.resume().once("end", () => response.end()),
    route,
  );
  const abort = new AbortController();
  const stream = session
    .request({ ":method": "POST" }, { signal: abort.signal })
    .on("error", () => undefined);
  stream.write("half");
  await send();
  if (code === "CANCEL") abort.abort();
  else stream.destroy();
  await send();
  await send();
  const uploads = it.seen.filter(({ method }) => method === "POST");
  await until("the upload's end", () => uploads.every(({ destroyed }) => destroyed));
  expect(uploads.map(({ complete }) => complete)).toEqual("bufferKb" in route ? [] : [false]);
});

test("half a body is not taken for a whole one, although Node ends a stream that is reset with NO_ERROR", async () => {
  const server = createServer({ ...Object.fromEntries(pems), ...ALPN }).listen(0, "127.0.0.1");
  const held = Promise.withResolvers();
  acceptHttp2(server, systemClock(), (request) => {
    held.resolve(heldBody(request, 1024));
    request.once("data", () => stream.destroy());
  });
  await once(server, "listening");
  const session = connect(`https://127.0.0.1:${(server.address() as AddressInfo).port}`, ana);
  onTestFinished(() => {
    session.destroy();
    server.close();
  });
  const stream = session.request({ ":method": "POST" });
  stream.write("half");
  expect(await held.promise).toBeUndefined();
});

test("responses that HTTP/2 cannot carry as they are still arrive, and a cut one fails", async () => {
  const RAW: Record<string, string> = {
    "/twice":
      "200 Fine\r\nETag: a\r\nETag: a\r\nSet-Cookie: a=1\r\nSet-Cookie: b=2\r\nHTTP2-Settings: x\r\nKeep-Alive: 5\r\n\r\nok",
    "/hints": "103 Early\r\nLink: </a.css>\r\n\r\nHTTP/1.1 304 Same\r\nConnection: close\r\n\r\n",
    "/reset": "205 Reset\r\n\r\nbody",
    "/high": "799 Odd\r\n\r\n",
    "/cut": "200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n",
  };
  const { session, send } = await opened(({ socket, url = "" }) => void socket.end(`HTTP/1.1 ${RAW[url]}`));
  expect(await send({ ":path": "/twice" })).toMatchObject({
    text: "ok",
    headers: { etag: "a", "set-cookie": ["a=1", "b=2"] },
  });
  const hinted = session.request({ ":path": "/hints" });
  expect(await Promise.all([once(hinted, "headers"), answerOf(hinted)])).toMatchObject([
    { 0: { link: "</a.css>" } },
    { status: 304 },
  ]);
  expect((await send({ ":path": "/reset" })).status).toBe(205);
  expect((await send({ ":path": "/high" })).status).toBe(502);
  await expect(send({ ":path": "/cut" })).rejects.toThrow("NGHTTP2_INTERNAL_ERROR");
  expect(await send({ ":path": "/twice", ":method": "HEAD" })).toMatchObject({ status: 200, text: "" });
});

test("streams share a connection, a cancelled one ends at the service, and a shutdown lets the others finish", async () => {
  const open: ServerResponse[] = [];
  const { proxy, session } = await opened((_, response) => {
    open.push(response.writeHead(200, { "content-type": "text/event-stream" }));
    response.flushHeaders();
  });
  const streams = Array.from({ length: 20 }, () => session.request());
  await Promise.all(streams.map((stream) => once(stream, "response")));
  streams.pop()?.destroy();
  await until("the cancellation", () => open.some(({ destroyed }) => destroyed));
  const closed = proxy.close();
  await once(session, "goaway");
  for (const response of open) response.end("last");
  expect(await Promise.all(streams.map(async (stream) => (await stream.toArray()).join("")))).toEqual(
    streams.map(() => "last"),
  );
  await closed;
});

test("HTTP/2 without TLS is refused", async () => {
  await expect(proxyAt(placeWith({ http2: true }))).rejects.toThrow("proxy.http2 needs proxy.tls");
});
