/** Who a request comes from, what it may do, and what the audit log gets of it. */

import type { FastifyInstance, FastifyRequest } from "fastify";
import { expect, test, vi } from "vitest";
import type { Principal } from "../../../host/access/principal.ts";
import { addAudit } from "../../../host/api/audit-hook.ts";
import { Identity } from "../../../host/api/identity.ts";
import { REDACTED } from "../../../host/observe/logger.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import type { TardigradeError } from "../../../protocols/error.ts";
import { standIn } from "../../support/stand-in.ts";

const VIEWER: Principal = { kind: "user", name: "vera", role: "viewer", credential: "c" };
const COOKIE = { cookie: `tardi_session=${"s".repeat(43)}` };
const FOREIGN = { origin: "https://other.example" };
const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
type Hook = (request: FastifyRequest, reply: object, error?: unknown) => Promise<void>;

/** Runs the hooks as the server does. The token "viewer" is that of VIEWER. */
function server(options: object = {}, hasUsers = true) {
  const hooks: [string, Hook][] = [];
  const app = standIn<FastifyInstance>({ addHook: (name: string, hook: Hook) => hooks.push([name, hook]) });
  const [clock, add, require] = [new SimulatedClock(), vi.fn(), vi.fn()];
  const state = { isInForce: true };
  const access = {
    asks: () => hasUsers,
    hasSomebody: () => hasUsers,
    require,
    isStill: () => state.isInForce,
    isName: (name: string) => name === "vera",
    byToken: (token: string) => (token === "viewer" ? VIEWER : undefined),
  };
  const secrets = { secret: () => "s".repeat(43), hash: (text: string) => text };
  const identity = new Identity(
    standIn({ access, clock, secrets, isBeyond: false, requests: { take: () => true }, ...options }),
  );
  identity.addTo(app);
  addAudit(app, standIn({ audit: { add }, access, identity, clock }));
  const ask = async (line: string, headers: object = {}, more: object = {}) => {
    const [method, url, role] = line.split(" ");
    const request = standIn<FastifyRequest>({
      method,
      headers,
      ip: "192.0.2.7",
      raw: { socket: {} },
      routeOptions: { url, config: { role } },
      ...more,
    });
    const run = async (wanted: string, reply: object = {}, error?: unknown) => {
      for (const [name, hook] of hooks) if (name === wanted) await hook(request, reply, error);
    };
    let verdict = "";
    try {
      for (const name of ["onRequest", "preValidation", "preHandler"]) await run(name);
    } catch (error) {
      verdict = `${(error as TardigradeError).code} ${(error as Error).message}`;
      await run("onError", {}, error);
    }
    await run("onResponse", { statusCode: verdict === "" ? 200 : 400 });
    return { request, verdict: verdict || identity.nameOf(request) };
  };
  return { identity, ask, add, require, state };
}

test.each([
  ["GET /api/x", {}, /^UNAUTHORIZED This route needs a token/],
  ["GET /api/x", bearer("wrong"), /^UNAUTHORIZED The token or log-in is not valid/],
  [
    "GET /api/x",
    { cookie: COOKIE.cookie.replace(/s$/, "t") },
    /^UNAUTHORIZED The token or log-in is not valid/,
  ],
  ["GET /api/x", bearer("viewer"), /^vera$/],
  ["GET /api/x", { ...COOKIE, authorization: "Basic eA==" }, /^vera$/],
  ["GET /api/x admin", bearer("viewer"), /^FORBIDDEN/],
  ["POST /api/x", bearer("viewer"), /^FORBIDDEN/],
  ["POST /api/x none", {}, /^anonymous$/],
  ["POST /api/x viewer", { ...bearer("viewer"), ...FOREIGN }, /^vera$/],
  ["POST /api/x viewer", { ...COOKIE, ...FOREIGN }, /^FORBIDDEN.*own dashboard/],
  ["POST /api/x admin", bearer("configured"), /^http.token$/],
])("%s with %j", async (line, headers, verdict) => {
  const { identity, ask } = server({ token: "configured", corsOrigins: [FOREIGN.origin] });
  await identity.sessions.begin(VIEWER);
  expect((await ask(line, headers)).verdict).toMatch(verdict);
});

test.each([
  [{}, {}, /^anonymous$/],
  [{}, { ...FOREIGN, ...bearer("any") }, /^FORBIDDEN/],
  [{ corsOrigins: [FOREIGN.origin] }, FOREIGN, /^anonymous$/],
  [{ requests: { take: () => false } }, {}, /^RATE_LIMITED/],
  [{ isBeyond: true }, {}, /Nobody can log in here.*`tardi user add`.$/],
  [{ isBeyond: true, isFleet: true }, {}, /`tardi fleet user add`/],
  [{ token: "configured" }, {}, /needs a token/],
])("a server without users, with %j, answers a change with %j", async (options, headers, verdict) => {
  const { ask, require } = server(options, false);
  expect([(await ask("POST /api/x", headers)).verdict, require.mock.calls.length]).toEqual([
    expect.stringMatching(verdict),
    Number("token" in options),
  ]);
});

test("what a request began ends with its log-in, its credential or a renewed token", async () => {
  const onTokenRenewed = vi.fn();
  const { identity, ask, state } = server({ token: "old", onTokenRenewed });
  const secret = await identity.sessions.begin(VIEWER);
  const asked = await Promise.all(
    [{}, COOKIE, bearer("viewer"), bearer("old")].map((headers) => ask("GET /api/x", headers)),
  );
  const still = () => asked.map(({ request }) => Number(identity.isStill(request))).join("");
  expect(still()).toBe("0111");
  await identity.sessions.end(secret);
  expect(still()).toBe("0011");
  state.isInForce = false;
  expect(still()).toBe("0001");
  onTokenRenewed.mock.calls[0]?.[0]("new");
  expect([still(), identity.byToken("new", "a")?.kind]).toEqual(["0000", "user"]);
});

test.each([
  ["GET /api/x", bearer("viewer"), {}, undefined],
  ["GET /api/x", {}, {}, undefined],
  ["GET /api/x", bearer("wrong"), {}, { who: "somebody at 192.0.2.7", outcome: "400", code: "UNAUTHORIZED" }],
  [
    "GET /api/x admin",
    bearer("viewer"),
    { params: { id: "d1" } },
    { who: "vera", target: "d1", outcome: "400", code: "FORBIDDEN" },
  ],
  [
    "POST /api/x viewer",
    bearer("viewer"),
    { params: { tag: "t" }, body: { a: 1 } },
    { who: "vera", target: "tag:t", args: { a: 1 } },
  ],
  ["POST /api/x viewer", bearer("viewer"), { body: new Uint8Array(3) }, { who: "vera", args: { bytes: 3 } }],
  [
    "POST /api/config viewer",
    bearer("viewer"),
    { body: { set: { "mqtt.password": "p" }, entry: { token: "t" } } },
    { who: "vera", args: { set: { "mqtt.password": REDACTED }, entry: { token: REDACTED } } },
  ],
  [
    "POST /api/session none",
    {},
    { body: { user: " Vera", password: "p" } },
    { who: "somebody at 192.0.2.7", target: "vera" },
  ],
  ["POST /api/session none", {}, { body: { user: "a password" } }, { who: "somebody at 192.0.2.7" }],
])("the audit log's entry for %s with %j and %j", async (line, headers, more, entry) => {
  const { ask, add } = server();
  await ask(line, headers, more);
  const usual = {
    from: "192.0.2.7",
    via: "http",
    action: line.split(" ", 2).join(" "),
    target: "",
    outcome: "ok",
  };
  expect(add.mock.calls).toEqual(entry === undefined ? [] : [[{ ...usual, ...entry }]]);
});
