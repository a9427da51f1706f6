/** One attempt at one instance: its time limits, its verdict, and what reaches the caller. */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { expect, test, vi } from "vitest";
import { timersOf } from "../../../../host/core/policy/timers.ts";
import { type AttemptOptions, attempt } from "../../../../host/library/proxy/attempt.ts";
import type { Exchange } from "../../../../host/library/proxy/exchange.ts";
import { keptHostOf, requestHead, spellingsOf } from "../../../../host/library/proxy/outgoing.ts";
import type { Turn } from "../../../../host/library/proxy/service.ts";
import { settle } from "../../../support/manual-clock.ts";
import { track } from "../../../support/outcome.ts";
import { playedExchange, playedProxy } from "../../../support/played-proxy.ts";
import { standIn } from "../../../support/stand-in.ts";

function begin(request: Partial<Exchange> = {}, options: Partial<AttemptOptions> = {}, isNode = false) {
  const { clock, parts, serviceAt, play, last } = playedProxy();
  const service = serviceAt("", { answerKbMax: 1 });
  service.found([{ url: "http://a", ...(isNode && { fingerprint: "f" }) }]);
  const turn = play(service).take({
    path: "GET /x",
    tried: [],
    isRepeatable: true,
    isOptional: false,
  }) as Turn;
  const report = vi.spyOn(turn.instance, "report");
  const { caller, exchange } = playedExchange(request);
  const onStream = vi.fn(() => true);
  const result = track(
    attempt({
      parts,
      turn,
      exchange,
      onStream,
      timers: timersOf(parts.core, clock),
      settings: service.settings,
      traceparent: undefined,
      isDropped: () => false,
      mayBeRetried: true,
      isRepeat: false,
      ...options,
    }),
  );
  const verdicts = () => report.mock.calls.map(([, , verdict]) => verdict);
  return { clock, caller, exchange, result, verdicts, onStream, call: last(), instance: turn.instance };
}

const refused = (code: string) => ({ outcome: "failed", refusal: { code } });

test.each([
  [200, "answered", "success"],
  [499, "answered", "success"],
  [500, "failed", "error"],
  [502, "failed", "path-failed"],
  [504, "failed", "path-failed"],
  [505, "failed", "error"],
])("the status %i counts as %s, and is reported as %s", async (status, outcome, verdict) => {
  const { clock, call, caller, exchange, result, verdicts, instance } = begin();
  await clock.pass(30);
  await call.head(status, { etag: "1", connection: "close" });
  await clock.pass(5000);
  expect([instance.inFlight, exchange.isSent]).toEqual([1, true]);
  call.listener.onBody(Buffer.from("hi"));
  call.listener.onEnd();
  await settle();
  expect(result()).toEqual({
    outcome,
    status,
    tookMs: 30,
    refusal: undefined,
    isStale: false,
    isRefused: false,
  });
  expect(caller).toMatchObject({ head: [status, { etag: "1" }], text: "hi", writableEnded: true });
  expect([verdicts(), instance.inFlight, exchange.onGone]).toEqual([[verdict], 0, undefined]);
});

test.each([
  ["refused", false, "refused"],
  ["silent", false, "unreachable"],
  ["silent", true, "path-failed"],
  ["stale", true, "ignored"],
  ["unreadable", true, "path-failed"],
] as const)("a %s connection (request sent: %s) is reported as %s", async (kind, isSent, verdict) => {
  const { clock, call, exchange, result, verdicts } = begin();
  await clock.pass(7);
  await call.fail(kind, isSent);
  expect(result()).toMatchObject({ ...refused("CONNECTION_FAILED"), status: 0, tookMs: 7 });
  expect(result()).toMatchObject({ isStale: kind === "stale" });
  expect(JSON.stringify(result())).toContain(kind === "unreadable" ? "cannot be read" : "gave no answer");
  expect([verdicts(), exchange.isFinal]).toEqual([[verdict], kind === "unreadable"]);
});

test.each([
  [200, "success"],
  [503, "ignored"],
])("in a repeat at the same instance, the status %i is reported as %s", async (status, verdict) => {
  const { call, verdicts } = begin({}, { isRepeat: true });
  await call.answer(status);
  expect(verdicts()).toEqual([verdict]);
});

test.each([
  ["GET", 499, {}, true],
  ["GET", 500, {}, false],
  ["GET", 101, {}, false],
  ["GET", 200, { "content-length": "1024" }, true],
  ["GET", 200, { "content-length": "1025" }, false],
  ["GET", 304, { "content-length": "1025" }, true],
  ["HEAD", 200, { "content-length": "1025" }, true],
])("%s answered with %i and %j reaches the caller: %s", async (method, status, headers, isPassed) => {
  const { call, caller, result } = begin({ method }, { isDropped: () => true });
  await call.answer(status, headers);
  expect(caller.headersSent).toBe(isPassed);
  expect(result()).toMatchObject(isPassed ? { outcome: "answered" } : refused("CONNECTION_FAILED"));
});

test("a body is cut at the first byte beyond answerKbMax", async () => {
  const { call, caller, result } = begin();
  await call.head(200);
  for (const bytes of [1000, 24, 1]) call.listener.onBody(Buffer.alloc(bytes, "x"));
  await settle();
  expect([caller.text.length, result()]).toMatchObject([1024, refused("CONNECTION_FAILED")]);
});

test("a service has timeoutMs for its head, and then idleMs for each part of the body", async () => {
  const silent = begin();
  silent.call.listener.onIncomplete();
  await silent.clock.pass(999);
  expect(silent.result()).toBe("pending");
  await silent.clock.pass(2);
  expect([silent.result(), silent.caller.flushes]).toMatchObject([refused("TIMED_OUT"), 0]);
  expect(silent.call.abort).toHaveBeenCalledOnce();

  const { clock, call, caller, result, onStream } = begin();
  await call.head(200);
  for (const ms of [2999, 2999]) {
    call.listener.onIncomplete();
    await clock.pass(ms);
  }
  expect([result(), caller.flushes, onStream.mock.calls.length]).toEqual(["pending", 1, 1]);
  await clock.pass(2);
  expect(result()).toMatchObject(refused("TIMED_OUT"));
});

test.each([true, false])("a slow caller pauses the service, and drains in time: %s", async (drains) => {
  const { clock, call, caller, result } = begin();
  await call.head(200);
  caller.isFull = true;
  for (const part of "ab") call.listener.onBody(Buffer.from(part));
  call.listener.onIncomplete();
  await clock.pass(2999);
  expect(call.pause).toHaveBeenCalledOnce();
  if (drains) caller.emit("drain");
  await clock.pass(drains ? 3001 : 2);
  caller.emit("drain");
  expect(result()).toMatchObject(drains ? refused("TIMED_OUT") : { outcome: "cancelled" });
  expect([call.resume.mock.calls.length, caller.destroyed]).toEqual(drains ? [1, false] : [0, true]);
});

test("a caller that leaves cancels the attempt, which says nothing about the instance", async () => {
  const { call, caller, exchange, result, verdicts, instance } = begin();
  caller.destroy();
  await settle();
  await call.fail("silent");
  expect([result(), verdicts()]).toMatchObject([{ outcome: "cancelled", refusal: undefined }, ["ignored"]]);
  expect([exchange.isGone, instance.inFlight]).toEqual([true, 0]);
});

test.each([
  ["GET", "text/event-stream", false],
  ["HEAD", "text/event-stream", true],
  ["GET", "text/html", true],
])("with no room for a stream, %s of %s is answered: %s", async (method, type, isAnswered) => {
  const { call, caller, exchange, result } = begin({ method }, { onStream: () => false });
  await call.answer(200, { "content-type": type });
  expect(result()).toMatchObject(isAnswered ? { outcome: "answered" } : refused("BULKHEAD_FULL"));
  expect([caller.headersSent, exchange.isFinal]).toEqual([isAnswered, !isAnswered]);
});

test.each([true, false])("the claims 'unsent' and 'final' count only from a node: %s", async (isNode) => {
  const { call, exchange } = begin({}, {}, isNode);
  await call.answer(503, { "x-tardi-unsent": "1", "x-tardi-final": "1" });
  expect([exchange.isSent, exchange.isFinal]).toEqual([!isNode, isNode]);
  const plain = begin({}, {}, isNode);
  await plain.call.answer(503);
  expect([plain.exchange.isSent, plain.exchange.isFinal]).toEqual([true, false]);
});

test.each([
  ["GET", true, true],
  ["GET", false, false],
  ["POST", true, false],
])("%s that may be retried (%s) may risk a kept connection: %s", (method, mayBeRetried, isRepeatable) => {
  expect(begin({ method }, { mayBeRetried }).call.outgoing.isRepeatable).toBe(isRepeatable);
});

function upload(headers = {}) {
  const body = new PassThrough();
  const rig = begin({ method: "POST", headers, body: standIn<IncomingMessage>(body) });
  const parts = (rig.call.outgoing.body as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
  return { ...rig, body, next: () => parts.next().then(({ value }) => value?.toString()) };
}

test.each([
  [{}, ["10\r\n0123456789abcdef\r\n", "0\r\n\r\n"]],
  [{ "content-length": "16" }, ["0123456789abcdef", undefined]],
])(
  "an upload with the headers %j goes out as %j, and then the service's time runs",
  async (headers, wire) => {
    const { clock, body, next, result } = upload(headers);
    const first = next();
    await clock.pass(2999);
    body.write("0123456789abcdef");
    await first;
    const second = next();
    await clock.pass(2999);
    body.end();
    expect([await first, await second, result()]).toEqual([...wire, "pending"]);
    await clock.pass(1001);
    expect(result()).toMatchObject(refused("TIMED_OUT"));
  },
);

test("an upload ends when the service does not take it, when the caller stalls, or when it breaks", async () => {
  const [untaken, stalled, broken] = [upload(), upload(), upload()];
  untaken.body.write("a");
  await untaken.next();
  await untaken.clock.pass(1001);
  track(stalled.next());
  await stalled.clock.pass(3001);
  const part = track(broken.next());
  broken.body.destroy(new Error("reset"));
  await settle();
  expect([untaken, stalled, broken].map(({ result }) => result())).toMatchObject([
    refused("TIMED_OUT"),
    { outcome: "cancelled" },
    { outcome: "cancelled" },
  ]);
  expect(part()).toBe("the proxy cancelled the request");
});

test.each([
  [{}, false, "GET /x HTTP/1.1|Host: a|Connection: keep-alive"],
  [{ method: "PUT" }, false, "PUT /x HTTP/1.1|Host: a|Connection: keep-alive|Content-Length: 0"],
  [
    { body: Buffer.from("abc"), headers: { "content-length": "9", via: ["1", "2"], etag: "e" } },
    false,
    "GET /x HTTP/1.1|Host: a|Connection: keep-alive|Content-Length: 3|via: 1|via: 2|ETag: e",
  ],
  [
    { body: standIn<IncomingMessage>({}) },
    false,
    "GET /x HTTP/1.1|Host: a|Connection: keep-alive|Transfer-Encoding: chunked",
  ],
  [{ socket: standIn<Socket>({}) }, false, "GET /x HTTP/1.1|Host: a|Connection: Upgrade|Upgrade: websocket"],
  [{}, true, "GET /x HTTP/1.1|Host: a|Connection: keep-alive|x-tardi-service: s"],
  [
    { keepsHost: true, headers: { "x-forwarded-host": "h" } },
    true,
    "GET /x HTTP/1.1|Host: a|Connection: keep-alive|x-forwarded-host: h|x-tardi-service: s|x-forwarded-keep-host: 1",
  ],
])("the head of request %# is written as HTTP/1.1", (request, isNode, lines) => {
  const { exchange } = playedExchange({ ...request, spellings: spellingsOf(["A", "VIA", "ETag", "e"]) });
  const instance = standIn<Turn["instance"]>({ host: "a", fingerprint: isNode ? "f" : undefined });
  const head = requestHead(exchange, instance, { service: "s", traceparent: undefined });
  expect(head).toBe(`${lines.replaceAll("|", "\r\n")}\r\n\r\n`);
});

test.each([
  ["http://localhost", "http://h", true, "h"],
  ["http://127.0.0.1", "http://h", true, "h"],
  ["http://[::1]", "http://h", true, "h"],
  ["http://named", "http://h", true, undefined],
  ["http://localhost", "http://other", true, undefined],
  ["http://localhost", "http://h", false, undefined],
])("at %s, a request from %s (WebSocket: %s) keeps the Host %s", (url, origin, isSocket, kept) => {
  const socket = isSocket ? standIn<Socket>({}) : undefined;
  const { exchange } = playedExchange({ socket, headers: { origin, "x-forwarded-host": "h" } });
  expect(keptHostOf(exchange, standIn({ url }))).toBe(kept);
});
