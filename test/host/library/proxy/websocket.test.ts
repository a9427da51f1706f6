/** WebSockets through the proxy, with Node's own client. */
import { hash } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { FrameGate } from "../../../../host/library/proxy/frame-gate.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { somePeople } from "../../../support/gateway/access.ts";
import { ask, placeWith, proxyAt, service } from "../../../support/proxy-rig.ts";
import { until } from "../../../support/until.ts";

const HANDSHAKE = { connection: "Upgrade", upgrade: "websocket" };
const frame = (text: string) => Buffer.concat([Buffer.of(0x81, text.length), Buffer.from(text)]);
const one = (url: string, more = {}) => ({
  services: [{ name: "it", urls: [url], ...more }],
  routes: [{ path: "/cam", stripPath: true, service: "it" }],
});

/** Greets with the path, in the handshake's own packet; then says each short text again, louder. */
async function shouter() {
  const it = await service((incoming, response) => void incoming.pipe(response));
  const sockets: Duplex[] = [];
  const closeCodes: number[] = [];
  it.server.on("upgrade", ({ headers, url = "" }, socket) => {
    if (url === "/shut") return void socket.end("HTTP/1.1 404 No\r\ncontent-length: 4\r\n\r\nshut");
    const accept = hash(
      "sha1",
      `${headers["sec-websocket-key"]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`,
      "base64",
    );
    const head = `HTTP/1.1 101 Go\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-accept: ${accept}\r\n\r\n`;
    sockets.push(socket.on("error", () => undefined));
    socket.write(Buffer.concat([Buffer.from(head), frame(url)]));
    socket.on("end", () => socket.end());
    socket.on("data", (got: Buffer) => {
      const text = Buffer.from(got.subarray(6).map((byte, at) => byte ^ (got[2 + (at % 4)] ?? 0)));
      if (got[0] === 0x88) {
        closeCodes.push(text.readUInt16BE());
        return void socket.end(Buffer.of(0x88, 2, ...text));
      }
      socket.write(frame(`${text}!`));
    });
  });
  return { ...it, sockets, closeCodes };
}

test("messages cross both ways and outlive a reload; the place is free when the service ends", async () => {
  const it = await shouter();
  const place = placeWith(one(it.url, { concurrency: 1, queue: 0 }));
  const proxy = await proxyAt(place);
  const open = async () => {
    const socket = new WebSocket(`${proxy.url.replace("http", "ws")}/cam/live`);
    expect((await once(socket, "message"))[0].data).toBe("/live");
    return socket;
  };
  const first = await open();
  expect((await ask(proxy, "/cam")).status).toBe(503);
  it.sockets[0]?.end();
  await once(first, "close");
  await until("the place is free", async () => (await ask(proxy, "/cam")).status === 200);
  const second = await open();
  place.write(one(it.url));
  proxy.reload();
  second.send("pan");
  expect((await once(second, "message"))[0].data).toBe("pan!");
  it.sockets[1]?.destroy();
  await once(second, "close");
});

test("a proxy that stops closes it with the status 1001 at both ends", async () => {
  const it = await shouter();
  // No alarm of this clock rings, so the proxy stops without waiting for any.
  const proxy = await proxyAt(placeWith(one(it.url)), new SimulatedClock());
  const socket = new WebSocket(`${proxy.url.replace("http", "ws")}/cam`);
  await once(socket, "message");
  const [[closed]] = await Promise.all([once(socket, "close"), proxy.close()]);
  expect([closed.code, closed.wasClean, it.closeCodes]).toEqual([1001, true, [1001]]);
});

test("the close frame follows the frame that is under way, unless the service has sent its own", async () => {
  const frames = [
    Buffer.of(0x01, 0),
    Buffer.concat([Buffer.of(0x00, 126, 1, 2), Buffer.alloc(258, 0x88)]),
    Buffer.of(0x80, 127, 0, 0, 0, 0, 0, 0, 0, 1, 0x88),
    Buffer.of(0x88, 0),
  ];
  const all = Buffer.concat(frames);
  const ends = [0, 2, 264, 275, 277];
  for (let at = 0; at <= all.length; at += 1) {
    const gate = new FrameGate();
    gate.write(all.subarray(0, at));
    gate.goAway();
    gate.end(all.subarray(at));
    const end = ends.find((one) => one >= at);
    const expected = all.toString("hex", 0, end) + (end === all.length ? "" : "880203e9");
    expect(Buffer.concat(await gate.toArray()).toString("hex")).toBe(expected);
  }
});

test("a silent one is ended, at the service too", async () => {
  const it = await shouter();
  const proxy = await proxyAt(placeWith(one(it.url, { idleMs: 100 })));
  await once(new WebSocket(`${proxy.url.replace("http", "ws")}/cam`), "close");
  await until("the service knows", () => it.sockets[0]?.destroyed === true);
});

/** A caller that has sent its handshake, and goes on when the other side ends. */
function caller({ url }: { readonly url: string }) {
  const socket = connect({ port: Number(new URL(url).port), host: "127.0.0.1", allowHalfOpen: true });
  onTestFinished(() => void socket.destroy());
  socket.write("GET /cam HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n");
  return socket;
}

test("a caller that leaves during the handshake ends it at the service", async () => {
  const it = await service("");
  const proxy = await proxyAt(placeWith(one(it.url, { timeoutMs: 3_600_000 })));
  const leaving = caller(proxy);
  const [, socket] = await once(it.server, "upgrade");
  onTestFinished(() => void socket.destroy());
  leaving.destroy();
  await until("the service knows", () => socket.resume().readableEnded);
});

test("the service's last bytes reach a caller that still talks, which keeps no place", async () => {
  const it = await service("");
  const proxy = await proxyAt(placeWith(one(it.url, { concurrency: 1, queue: 0 })));
  const talker = caller(proxy);
  const [, socket] = await once(it.server, "upgrade");
  const last = "x".repeat(50_000);
  socket.end(`HTTP/1.1 101 Go\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n${last}`);
  await once(socket.resume(), "close");
  await until("the place is free", async () => (await ask(proxy, "/cam")).status === 200);
  for (const word of ["one", "more"]) await new Promise((resolve) => talker.write(word, resolve));
  expect((await talker.toArray()).join("").split("\r\n\r\n")[1]?.length).toBe(last.length);
});

test("it needs an operator, and the service's refusal arrives", async () => {
  const place = placeWith(one((await shouter()).url));
  const { access, tokens } = await somePeople();
  writeFileSync(join(place.data, "access.json"), JSON.stringify(access));
  const proxy = await proxyAt(place);
  const as = (token: string) =>
    ask(proxy, "/cam/shut", { headers: { ...HANDSHAKE, authorization: `Bearer ${token}` } });
  expect((await as(tokens.viewer)).status).toBe(403);
  expect(await as(tokens.operator)).toMatchObject({ status: 404, text: "shut" });
});

test("another protocol's offer is passed over; odd handshakes harm nobody else", async () => {
  const proxy = await proxyAt(placeWith(one((await shouter()).url)));
  const h2c = { method: "POST", body: "whole", headers: { connection: "Upgrade", upgrade: "h2c" } };
  expect((await ask(proxy, "/cam", h2c)).text).toBe("whole");
  expect(
    (await ask(proxy, "/cam", { headers: { ...HANDSHAKE, origin: "http://other.example" } })).status,
  ).toBe(403);
  expect(
    (await ask(proxy, "/cam", { headers: { ...HANDSHAKE, "content-length": 1 }, body: "x" })).status,
  ).toBe(400);
  const get = "GET /cam HTTP/1.1\r\nhost: localhost\r\n";
  const pipelining = connect(Number(new URL(proxy.url).port), "127.0.0.1").on("error", () => undefined);
  pipelining.resume().write(`${get}\r\n${get}connection: upgrade\r\nupgrade: websocket\r\n\r\n`);
  await new Promise((resolve) => pipelining.once("close", resolve));
  expect((await ask(proxy, "/cam")).status).toBe(200);
});
