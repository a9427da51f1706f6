/** A request's way through a route and the policies of a service, to instances that the test plays. */
import type { IncomingMessage } from "node:http";
import { PassThrough } from "node:stream";
import { expect, test, vi } from "vitest";
import { type Exchange, sendInterim } from "../../../../host/library/proxy/exchange.ts";
import { type ForwardOptions, forward, heldBody } from "../../../../host/library/proxy/forward.ts";
import { Route } from "../../../../host/library/proxy/route.ts";
import type { RouteSettings, ServiceSettings } from "../../../../host/library/proxy/settings.ts";
import { settle } from "../../../support/manual-clock.ts";
import { track } from "../../../support/outcome.ts";
import { playedExchange, playedProxy } from "../../../support/played-proxy.ts";
import { range } from "../../../support/small-fakes.ts";
import { standIn } from "../../../support/stand-in.ts";

function open(hosts: string, settings: Partial<ServiceSettings> = {}) {
  const rig = playedProxy();
  const service = rig.serviceAt(hosts, settings);
  const send = (request: Partial<Exchange> = {}, options: ForwardOptions = {}) => {
    const { caller, exchange } = playedExchange(request);
    const refusal = forward(rig.parts, service, exchange, options).then((one) => one?.code ?? "served");
    return { caller, outcome: track(refusal) };
  };
  return { ...rig, service, send, hosts: () => rig.calls.map(({ host }) => host).join("") };
}

test("each instance is tried at once, a repeat waits, and the last answer reaches the caller", async () => {
  const { clock, parts, send, last, hosts } = open("ab");
  const onResult = vi.fn();
  const { caller, outcome } = send({}, { onResult });
  await last().answer(503);
  await last().answer(502);
  await clock.pass(49);
  expect(hosts()).toBe("ba");
  await clock.pass(2);
  await last().answer(504);
  expect([hosts().length, caller.head?.[0], outcome()]).toEqual([3, 504, "served"]);
  expect(onResult.mock.calls.map(([isFailure]) => isFailure)).toEqual([true, true, true]);
  expect(Object.fromEntries(parts.meter.counts)).toEqual({
    "tardigrade_proxy_requests_total s failed": 3,
    "tardigrade_proxy_retries_total s": 2,
  });
});

test.each([
  ["a", "GET", 503, {}, 2],
  ["a", "GET", 500, {}, 1],
  ["ab", "GET", 500, {}, 2],
  ["ab", "GET", 501, {}, 1],
  ["ab", "POST", 500, {}, 1],
  ["a", "POST", 503, {}, 1],
  ["a", "GET", 503, { "retry-after": "1" }, 1],
  ["ab", "GET", 503, { "retry-after": "1" }, 2],
])("at %s, %s answered with %i and %j is sent %i times", async (at, method, status, headers, times) => {
  const { clock, send, last, calls } = open(at);
  send({ method });
  await last().answer(status, headers);
  await clock.pass(100);
  expect(calls.length).toBe(times);
});

test.each([
  ["ab", "POST", "silent", {}, "pending"],
  ["a", "GET", "silent", {}, "CONNECTION_FAILED"],
  ["a", "GET", "stale", {}, "pending"],
  ["a", "POST", "stale", {}, "CONNECTION_FAILED"],
  ["a", "GET", "stale", { attempts: 1 }, "CONNECTION_FAILED"],
  ["ab", "GET", "silent", { isOptional: true }, "CONNECTION_FAILED"],
  ["ab", "GET", "stale", { isOptional: true }, "CONNECTION_FAILED"],
  ["ab", "GET", "unreadable", {}, "CONNECTION_FAILED"],
] as const)(
  "without a budget at %s, %s on a %s connection with %j is %s",
  async (at, method, kind, own, end) => {
    const { service, send, last, calls } = open(at);
    service.budget.tryRetry = () => false;
    const { outcome } = send({ method }, own);
    await last().fail(kind);
    expect([outcome(), calls.length]).toEqual([end, end === "pending" ? 2 : 1]);
  },
);

test("a POST that a stale connection never carried is sent anew, also with one attempt", async () => {
  const { send, last, calls } = open("a", { attempts: 1 });
  send({ method: "POST" });
  await last().fail("stale", false);
  expect(calls.length).toBe(2);
});

test("an instance whose answer is overdue is avoided, although it is the least busy", async () => {
  const { clock, service, send, last, hosts } = open("ab");
  for (const _ of range(2)) {
    send();
    await last().answer(200);
  }
  send();
  for (const _ of range(5)) service.instances[0]?.enter();
  await clock.pass(51);
  send();
  // Now both are overdue, but one has been so for longer.
  await clock.pass(51);
  send();
  expect(hosts()).toBe("babaa");
});

test("stale connections use up the attempts too", async () => {
  const { send, last, calls } = open("a", { attempts: 2 });
  const { outcome } = send();
  await last().fail("stale");
  await last().fail("stale");
  expect([outcome(), calls.length]).toEqual(["CONNECTION_FAILED", 2]);
});

test("a busy service queues as many as it may, and the wait counts as the request's time", async () => {
  const { clock, send, last, calls } = open("a", { concurrency: 1, queue: 1 });
  const onResult = vi.fn();
  const sent = [send(), send({}, { isOptional: true }), send({}, { onResult }), send()];
  await clock.pass(20);
  expect(sent.map(({ outcome }) => outcome())).toEqual([
    "pending",
    "BULKHEAD_FULL",
    "pending",
    "BULKHEAD_FULL",
  ]);
  await last().answer(200);
  await clock.pass(5);
  await last().answer(200);
  expect([calls.length, onResult.mock.calls]).toEqual([2, [[false, 25]]]);
});

test("a queued request ends when its caller leaves or its time is over", async () => {
  const { clock, send } = open("a", { concurrency: 1, queue: 2 });
  const [, leaving, waiting] = [send(), send(), send()];
  leaving.caller.destroy();
  await settle();
  expect([leaving.outcome(), waiting.outcome()]).toEqual(["served", "pending"]);
  await clock.pass(501);
  expect(waiting.outcome()).toBe("BULKHEAD_FULL");
});

test("a stream gives its place in the bulkhead back, and counts against the limit of streams", async () => {
  const { service, send, last } = open("a", { concurrency: 1, streams: 1 });
  const events = { "content-type": "text/event-stream" };
  send();
  const stream = last();
  await stream.head(200, events);
  stream.listener.onIncomplete();
  const second = send();
  await last().head(200, events);
  expect([service.streams, second.outcome()]).toEqual([1, "BULKHEAD_FULL"]);
  stream.listener.onEnd();
  await settle();
  const after = [send(), send()];
  await settle();
  expect([service.streams, ...after.map(({ outcome }) => outcome())]).toEqual([
    0,
    "pending",
    "BULKHEAD_FULL",
  ]);
});

test("a service takes 64 requests and 1,024 streams, but no extra stream once concurrency is set", async () => {
  const { service, send, calls } = open("a");
  for (const _ of range(65)) send();
  expect([calls.length, service.streamsMax]).toEqual([64, 1024]);
  const small = open("a", { concurrency: 1 });
  small.send();
  await small.last().head(200, { "content-type": "text/event-stream" });
  small.send();
  expect([small.calls.length, small.service.streams]).toEqual([1, 0]);
});

test("a service refuses beyond its rate, and when it has no instance", async () => {
  const { send } = open("", { perSecond: 1 });
  const onLeftAlone = vi.fn();
  const sent = [send({}, { onLeftAlone }), send({}, { onLeftAlone })];
  await settle();
  expect(sent.map(({ outcome }) => outcome())).toEqual(["BREAKER_OPEN", "RATE_LIMITED"]);
  expect(onLeftAlone).toHaveBeenCalledOnce();
});

test("a pause stops the path that failed, and a success on another path ends it", async () => {
  const { parts, service, send, last } = open("a", { failures: 1, attempts: 1 });
  send({ path: "/bad?1" });
  await last().answer(503);
  const sent = [send({ path: "/bad?2" }), send({}, { isOptional: true }), send()];
  await last().answer(200);
  expect(sent.map(({ outcome }) => outcome())).toEqual(["BREAKER_OPEN", "BREAKER_OPEN", "served"]);
  expect(service.instances[0]?.health.pause).toBeUndefined();
  expect([parts.logger.warn.mock.calls.length, parts.logger.info.mock.calls.length]).toEqual([1, 1]);
});

test("instances take turns, and the least busy goes first", async () => {
  const { send, last, calls, hosts } = open("abc");
  for (const _ of range(3)) send();
  await calls[1]?.answer(200);
  send();
  await last().answer(200);
  expect(hosts()).toBe("bcac");
});

test("announced instances stay while their address and key do, and the last holder retires them", () => {
  const { service } = open("");
  const announce = (fingerprint: string) =>
    service.found([{ url: "http://a" }, { url: "http://b", fingerprint }]);
  announce("old");
  const retires = service.instances.map((instance) => vi.spyOn(instance, "retire"));
  const counts = () => retires.map(({ mock }) => mock.calls.length);
  announce("new");
  service.hold();
  service.release();
  expect(counts()).toEqual([0, 1]);
  service.release();
  expect(counts()).toEqual([1, 1]);
});

test.each([
  [["ab", "cd"], "end", "abcd"],
  [["ab", "cde"], "end", "PAYLOAD_OVERSIZE"],
  [["ab"], "destroy", undefined],
] as const)("a held body of at most four bytes: %j and %s give %s", async (chunks, end, expected) => {
  const request = new PassThrough();
  const held = heldBody(standIn<IncomingMessage>(request), 4);
  for (const chunk of chunks) request.write(chunk);
  request[end]();
  const body = await held;
  expect(Buffer.isBuffer(body) ? String(body) : body?.code).toBe(expected);
});

test.each([
  [103, "1.1", {}, true],
  [100, "1.1", {}, false],
  [103, "1.0", {}, false],
  [103, "1.1", { writable: false }, false],
  [103, "1.1", { writableNeedDrain: true }, false],
])("the status %i goes to an HTTP/%s caller with the socket %j: %s", (status, httpVersion, state, isSent) => {
  const write = vi.fn();
  const response = { req: { httpVersion }, socket: { write, writable: true, ...state } };
  sendInterim(standIn({ response }), { status, reason: "Early", headers: { link: ["a", "b"] } });
  expect(write.mock.calls).toEqual(
    isSent ? [["HTTP/1.1 103 Early\r\nlink: a\r\nlink: b\r\n\r\n", "latin1"]] : [],
  );
});

const CANARY = { service: "c", percent: 0, users: ["ann"], errorPercent: 5, slowerTimes: 2 };

function routed(settings: Partial<RouteSettings>) {
  const rig = playedProxy();
  const services = new Map([..."abc"].map((name) => [name, rig.serviceAt(name, { name, failures: 99 })]));
  const verdicts = Object.assign(new Map<string, string>(), { keep: () => undefined });
  const all = { service: "a", path: "/", stripPath: false, split: [], ...settings };
  const route = new Route(rig.parts, all, { services, verdicts });
  const serve = (user?: string, request: Partial<Exchange> = {}) => {
    const { caller, exchange } = playedExchange(request);
    return { caller, outcome: track(route.serve(exchange, user)) };
  };
  return {
    ...rig,
    route,
    services,
    verdicts,
    serve,
    hosts: () => rig.calls.map(({ host }) => host).join(""),
  };
}

test("a route matches its host, its header and the beginning of the path", () => {
  const { route } = routed({
    path: "/x/y/",
    host: "Home",
    header: { name: "V", value: "2" },
    stripPath: true,
  });
  expect([route.prefix, routed({ path: "/x" }).route.prefix]).toEqual(["/x/y", ""]);
  expect([
    route.matches("home", ["x", "y", "z"], { v: "2" }),
    route.matches("away", ["x", "y"], { v: "2" }),
    route.matches("home", ["x", "y"], { v: "3" }),
    route.matches("home", ["x", "z"], { v: "2" }),
  ]).toEqual([true, false, false, false]);
});

test("a split gives each service its share, and the rest to the route's own", () => {
  const split = [..."bc"].map((service) => ({ service, percent: 25 }));
  const { parts, serve, hosts } = routed({ split });
  for (const draw of [0, 2 ** 30 - 1, 2 ** 30, 2 ** 31 - 1, 2 ** 31]) {
    parts.random.u32 = () => draw;
    serve();
  }
  expect(hosts()).toBe("bbcca");
});

test("a mirror gets a copy of each held request, and is given up after its timeout", async () => {
  const { clock, calls, serve, hosts } = routed({ mirror: "b" });
  const { caller } = serve();
  serve(undefined, { body: standIn({}) });
  serve(undefined, { socket: standIn({}) });
  await calls[0]?.head(200);
  await clock.pass(999);
  expect([hosts(), caller.headersSent, calls[0]?.abort.mock.calls.length]).toEqual(["baaa", false, 0]);
  await clock.pass(2);
  expect(calls[0]?.abort).toHaveBeenCalledOnce();
});

test("a canary gets its users and its header, and the stable version repeats what it may", async () => {
  const { serve, last, hosts } = routed({ canary: { ...CANARY, header: { name: "Try", value: "1" } } });
  serve("bob");
  serve(undefined, { headers: { try: "1" } });
  await last().answer(200);
  serve("ann");
  await last().answer(500);
  const { caller } = serve("ann", { method: "POST" });
  await last().answer(500);
  expect([hosts(), caller.head?.[0]]).toEqual(["accac", 500]);
});

test("a canary that fails five times beside a sound stable version is rolled back once", async () => {
  const { parts, route, serve, last, verdicts } = routed({ canary: CANARY });
  for (const _ of range(5)) {
    expect(route.takenBack).toBeUndefined();
    serve("ann");
    await last().answer(500);
    await last().answer(200);
  }
  serve("ann");
  expect(route.takenBack).toBe("5 of its last 5 requests failed, and 0 of 4 of the stable version");
  expect([last().host, parts.meter.counts.get("tardigrade_proxy_canaries_taken_back_total c")]).toEqual([
    "a",
    1,
  ]);
  verdicts.set(route.verdictKeys[1] ?? "", "Another node has promoted it.");
  expect(route.isPromoted).toBe(false);
});

test("a canary that did well for its time takes all requests", async () => {
  const { clock, route, serve, last } = routed({ canary: { ...CANARY, promoteAfterMinutes: 1 } });
  for (const _ of range(100)) {
    expect(route.isPromoted).toBe(false);
    serve("ann");
    await last().answer(200);
    await clock.pass(1000);
  }
  serve("bob");
  expect([route.isPromoted, last().host]).toEqual([true, "c"]);
});

test("a request keeps its services open across a reload, and no longer", async () => {
  const { services, serve, calls } = routed({ canary: CANARY, mirror: "b" });
  const closes = [...services.values()].map(({ bulkhead }) => vi.spyOn(bulkhead, "close"));
  serve("ann");
  for (const service of services.values()) service.release();
  expect(closes.map(({ mock }) => mock.calls.length)).toEqual([0, 0, 0]);
  for (const call of calls) await call.answer(200);
  expect(closes.map(({ mock }) => mock.calls.length)).toEqual([1, 1, 1]);
});

test.each([
  ["", "has no urls"],
  ["a", "keeps failing"],
])("a service at %j without an instance to ask says that it %s", async (hosts, words) => {
  const { parts, service } = open(hosts);
  service.take = () => undefined;
  expect((await forward(parts, service, playedExchange().exchange))?.message).toContain(words);
});
