/** The proxy's small decisions: headers, paths, callers, refusals, samples and spans. */
import { expect, test, vi } from "vitest";
import { admit, type Callers, hostOf } from "../../../../host/library/proxy/callers.ts";
import { type Forwarded, requestHeaders } from "../../../../host/library/proxy/headers.ts";
import { readingsOf, segmentsOf, withoutSegments } from "../../../../host/library/proxy/paths.ts";
import { type Refusal, refuse } from "../../../../host/library/proxy/refusal.ts";
import { Samples } from "../../../../host/library/proxy/samples.ts";
import { type HttpSpan, RequestTrace } from "../../../../host/library/proxy/tracing.ts";
import { codeOf, countingRandom, FakeClock, fake } from "../../../support/small-fakes.ts";

const FROM: Forwarded = {
  address: "10.0.0.1",
  host: "h",
  protocol: "https",
  prefix: "",
  user: undefined,
  hasSiteToken: false,
};
const ADDED = { "x-forwarded-for": "10.0.0.1", "x-forwarded-host": "h", "x-forwarded-proto": "https" };

test("a request loses its hop's headers, a caller's claims and the site's secrets", () => {
  const given = {
    connection: "close, X-Own",
    "x-own": "1",
    te: "x",
    accept: "a",
    x_real_ip: "1",
    authorization: "secret",
    cookie: "a=1; tardi_session=2; b=3",
  };
  expect(requestHeaders(given)).toEqual({
    accept: "a",
    x_real_ip: "1",
    authorization: "secret",
    cookie: given.cookie,
  });
  expect(requestHeaders(given, FROM)).toEqual({
    accept: "a",
    authorization: "secret",
    cookie: "a=1; b=3",
    ...ADDED,
  });
  expect(
    requestHeaders(
      { authorization: "secret", cookie: "tardi_session=2" },
      { ...FROM, hasSiteToken: true, prefix: "/p", user: "ä" },
    ),
  ).toEqual({ ...ADDED, "x-forwarded-prefix": "/p", "x-forwarded-user": "%C3%A4" });
});

test.each<[string, string[]?]>([
  ["/", []],
  ["/A//b/?x=/..", ["a", "b"]],
  ["/%41 ;v=1/b.c", ["a", "b.c"]],
  ["a"],
  ["?/"],
  ["/a#b"],
  ["/a/.."],
  ["/a/%2e"],
  ["/a/;x"],
  ["/a%2fb"],
  ["/a%255c"],
])("the path %s has the segments %j", (...[url, segments]) => {
  expect(segmentsOf(url)).toEqual(segments);
});

test("an encoded slash has two readings, and a prefix leaves one slash behind", () => {
  expect([readingsOf("/a%2Fb"), readingsOf("/a%2f..")]).toEqual([[["a", "b"], ["a!b"]], undefined]);
  expect([
    withoutSegments("//a//b//c?x", 2),
    withoutSegments("/a?x=/y", 1),
    withoutSegments("/a", 2),
    withoutSegments("//a", 0),
  ]).toEqual(["/c?x", "/?x=/y", "/", "/a"]);
});

test.each<[object, object, boolean, unknown]>([
  [{ authorization: "Bearer viewer" }, {}, true, { user: "ann", hasSiteToken: true }],
  [{ authorization: "Bearer viewer" }, { method: "POST" }, true, "FORBIDDEN"],
  [
    { authorization: "Bearer operator", origin: "http://other" },
    { method: "POST" },
    true,
    { user: "ann", hasSiteToken: true },
  ],
  [{ authorization: "Bearer wrong" }, {}, true, "UNAUTHORIZED"],
  [{ authorization: "Basic tardi_0123abcd_x" }, { role: "none" }, true, { hasSiteToken: true }],
  [{ origin: "http://other" }, {}, false, { hasSiteToken: false }],
  [{ origin: "http://other" }, { method: "POST" }, false, "FORBIDDEN"],
  [{ origin: "null" }, { method: "POST" }, false, "FORBIDDEN"],
  [{ origin: "http://localhost" }, { method: "POST" }, false, { hasSiteToken: false }],
  [{ host: "other" }, {}, false, "REQUEST_INVALID"],
  [{ host: "other" }, { host: "other" }, false, { hasSiteToken: false }],
])("a caller with %j, for %j, where log-ins are required: %s", (given, more, isRequired, wanted) => {
  const [{ method = "GET", ...route }, headers] = [Object(more), { host: "localhost", ...given }];
  const callers = fake<Callers>({
    identity: {
      isRequired,
      byToken: (role) =>
        role === "viewer" || role === "operator" ? { kind: "user", name: "ann", role } : undefined,
    },
  });
  const call = () =>
    admit(
      callers,
      fake({ method, headers, host: "localhost", raw: { headers, socket: {} } } as never),
      { path: "/", ...route },
      undefined,
    );
  expect(codeOf(call) ?? call()).toEqual(wanted);
  expect(hostOf({ headers: { host: "A.b.:80" } } as never)).toBe("a.b");
});

test.each<[Refusal["code"], number, object]>([
  ["REQUEST_INVALID", 400, {}],
  ["UNAUTHORIZED", 401, { "www-authenticate": "Bearer" }],
  ["FORBIDDEN", 403, {}],
  ["NOT_FOUND", 404, {}],
  ["PAYLOAD_OVERSIZE", 413, {}],
  ["RATE_LIMITED", 429, { "retry-after": "1" }],
  ["INTERNAL", 500, {}],
  ["CONNECTION_FAILED", 502, {}],
  ["BREAKER_OPEN", 503, { "retry-after": "1" }],
  ["BULKHEAD_FULL", 503, { "retry-after": "1" }],
  ["TIMED_OUT", 504, {}],
])("%s is answered with %i, unless an answer has begun", (code, status, headers) => {
  const [writeHead, end, destroy] = [vi.fn(), vi.fn(), vi.fn()];
  for (const headersSent of [false, true])
    refuse({ headersSent, writeHead, end, destroy } as never, { code, message: "ä" });
  const body = `{"error":{"code":"${code}","message":"ä"}}`;
  const usual = {
    "content-type": "application/json; charset=utf-8",
    "content-length": body.length + 1,
    "x-content-type-options": "nosniff",
  };
  expect([writeHead.mock.calls, end.mock.calls, destroy.mock.calls.length]).toEqual([
    [[status, { ...usual, ...headers }]],
    [[body]],
    1,
  ]);
});

test("samples are the last few, and a failure's time does not count", () => {
  const samples = new Samples(4);
  for (const [atMs, tookMs] of [1, 30, 10, 20, 99].entries())
    samples.add({ atMs, tookMs, isFailure: tookMs === 99 });
  expect([samples.medianMs(), samples.forgottenMs, samples.tally(2, 10)]).toEqual([
    20,
    0,
    { count: 3, failed: 1, slow: 1 },
  ]);
});

test.each([
  [399, "No.", "No."],
  [400, "No.", undefined],
  [499, undefined, undefined],
  [500, undefined, "answered 500"],
  [500, "No.", "No."],
  [0, undefined, undefined],
])("a request that ends with %i and the refusal %s has the error %s", (status, message, error) => {
  const [clock, spans] = [new FakeClock(100), [] as HttpSpan[]];
  const request = { method: "GET", url: `/${"a".repeat(300)}?secret` } as never;
  const trace = new RequestTrace(
    fake({ clock, random: countingRandom() }),
    { request, traceId: "t", parentId: "p", isSampled: status === 0 },
    (all) => spans.push(...all),
  );
  trace.route = "/a";
  clock.nowMs = 3;
  const attempt = trace.attempt("svc", "u");
  clock.nowMs = 5;
  attempt.end({ status: 200, refusal: undefined });
  trace.end(
    { headersSent: status > 0, statusCode: status || 200 } as never,
    message ? { code: "INTERNAL", message } : undefined,
  );
  expect(attempt.traceparent).toBe(`00-t-0300000004000000-0${Number(status === 0)}`);
  expect(spans).toMatchObject([
    {
      kind: "client",
      name: "GET svc",
      parentId: "0100000002000000",
      startMs: 103,
      durationMs: 2,
      error: undefined,
    },
    {
      kind: "server",
      name: "GET /a",
      parentId: "p",
      durationMs: 5,
      error,
      attributes: { "url.path": `/${"a".repeat(255)}`, "http.response.status_code": status || undefined },
    },
  ]);
});
