/** The dashboard's log-ins: how long they last, and from which pages they count. */

import type { FastifyRequest } from "fastify";
import { expect, test } from "vitest";
import { ANONYMOUS } from "../../../host/access/principal.ts";
import { cookieScope, pathWithin, requireSameOrigin } from "../../../host/api/origin.ts";
import { cookiesOf, Sessions, setCookie } from "../../../host/api/sessions.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { apiRig } from "../../support/gateway/api-rig.ts";
import { standIn } from "../../support/stand-in.ts";

const PUBLIC = "https://iot.example/tardi/";
const request = (headers: object, more: object = {}) =>
  standIn<FastifyRequest>({
    method: "POST",
    host: "outer",
    protocol: "http",
    headers: { host: "inner", ...headers },
    ...more,
  });

function server(sessionStore?: object) {
  const clock = new SimulatedClock({ startMs: 5 });
  let count = 0;
  const state = { isInForce: true };
  const secrets = { secret: () => `${count++}`, hash: (secret: string) => `#${secret}` };
  return {
    clock,
    state,
    sessions: new Sessions(standIn({ clock, secrets, sessionStore, isInForce: () => state.isInForce })),
  };
}

test("a log-in ends after twelve hours, with its credential, or as the oldest of more than 1024", async () => {
  const { clock, state, sessions } = server();
  for (let count = 0; count < 1025; count += 1) await sessions.begin(ANONYMOUS);
  clock.advanceSync(12 * 3_600_000 - 1);
  expect(["0", "1"].map((secret) => sessions.of(secret))).toEqual([undefined, ANONYMOUS]);
  expect([false, true].map((isInForce) => Object.assign(state, { isInForce }) && sessions.of("2"))).toEqual([
    undefined,
    undefined,
  ]);
  clock.advanceSync(1);
  expect(sessions.of("1")).toBeUndefined();
});

test("servers that share a store know each other's log-ins and their ends", async () => {
  const kept = new Map<string, unknown>();
  const store = { add: kept.set.bind(kept), find: kept.get.bind(kept), remove: kept.delete.bind(kept) };
  const [one, other] = [server(store).sessions, server(store).sessions];
  const secret = await one.begin(ANONYMOUS);
  await other.refresh(secret);
  expect([[...kept.keys()], other.of(secret)]).toEqual([["#0"], ANONYMOUS]);
  await other.end(secret);
  expect(other.of(secret)).toBeUndefined();
  await one.refresh(secret);
  expect(one.of(secret)).toBeUndefined();
});

test("a cookie is secure over HTTPS, and has the public path only for the public page", () => {
  const scopes = [
    request({}),
    request({}, { protocol: "https" }),
    request({ origin: "https://iot.example" }),
  ].map((one) => cookieScope(one, PUBLIC));
  expect(
    scopes.map((scope) =>
      setCookie("v", { ...scope, maxAgeS: 1 }).replace("HttpOnly; SameSite=Strict; Max-Age=1", "…"),
    ),
  ).toEqual([
    "tardi_session=v; Path=/; …",
    "tardi_session=v; Path=/; …; Secure",
    "tardi_session=v; Path=/tardi/; …; Secure",
  ]);
  expect(cookiesOf(`a=b; tardi_session=short; ${`tardi_session=${"x".repeat(43)}; `.repeat(9)}`)).toEqual(
    Array(8).fill("x".repeat(43)),
  );
  expect(["/tardi/api", "/tardis", "//api"].map((path) => pathWithin(PUBLIC, path))).toEqual([
    "/api",
    "/tardis",
    "/api",
  ]);
});

test.each([
  [{}, true],
  [{ "sec-fetch-site": "same-origin", origin: "http://x" }, true],
  [{ "sec-fetch-site": "none" }, true],
  [{ "sec-fetch-site": "same-site" }, false],
  [{ origin: "https://iot.example" }, true],
  [{ origin: "http://inner" }, true],
  [{ origin: "http://outer" }, true],
  [{ origin: "http://inner:81" }, false],
  [{ origin: "null" }, false],
])("a change with %j comes from the gateway's own page: %s", (headers, isOwn) => {
  const check = expect(() => requireSameOrigin(request(headers), PUBLIC));
  (isOwn ? check.not : check).toThrow("origin" in headers && !isOwn ? "set http.publicUrl" : "own dashboard");
  requireSameOrigin(request(headers, { method: "GET" }), PUBLIC);
});

test("the page loads while the sessions cannot be read, and the API says why it does not answer", async () => {
  const find = () => Promise.reject(new TardigradeError("LINK_DOWN", "The database does not answer."));
  await using rig = await apiRig(standIn({ sessionStore: { find } }));
  const headers = { cookie: setCookie("s".repeat(43), { secure: false, path: "/", maxAgeS: 1 }) };
  const answers = await Promise.all(["/", "/api/session"].map((path) => rig.ask(path, { headers })));
  expect(answers.map(({ json }) => json?.error?.code === "LINK_DOWN")).toEqual([false, true]);
});
