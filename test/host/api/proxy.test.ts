// @module-tag slow
/**
 * The API behind a reverse proxy, and pages of other origins: what the gateway believes of a request, and of
 * whom.
 */
import { describe, expect, test } from "vitest";
import { networkOf } from "../../../host/access/network-of.ts";
import { somePeople } from "../../support/gateway/access.ts";
import { apiRig } from "../../support/gateway/api-rig.ts";

const people = await somePeople();
const access = people.access;
const logIn = { method: "POST", body: { user: "ana", password: people.password } };
const wrong = { method: "POST", body: { user: "ana", password: "a wrong password" } };
const PUBLIC = "https://iot.example.com/tardi/";

describe("addresses", () => {
  test("a trusted proxy's caller is who is limited and written down", async () => {
    await using rig = await apiRig({ people: { access }, trustedProxies: ["127.0.0.1"] });
    const from = (address: string) => ({ headers: { "x-forwarded-for": address } });
    for (let at = 0; at < 6; at += 1) await rig.ask("/api/session", { ...wrong, ...from("203.0.113.7") });
    expect((await rig.ask("/api/session", { ...logIn, ...from("203.0.113.7") })).status).toBe(429);
    expect((await rig.ask("/api/session", { ...logIn, ...from("198.51.100.2") })).status).toBe(200);
    expect(rig.written[0]).toMatchObject({ from: "203.0.113.7", target: "ana", code: "UNAUTHORIZED" });
    expect(rig.written.at(-1)).toMatchObject({ who: "ana", from: "198.51.100.2", outcome: "ok" });
  });

  test("of anybody else the header says nothing", async () => {
    for (const trustedProxies of [undefined, ["10.0.0.0/8"]]) {
      await using rig = await apiRig({ people: { access }, ...(trustedProxies && { trustedProxies }) });
      await rig.ask("/api/session", { ...wrong, headers: { "x-forwarded-for": "203.0.113.7" } });
      expect(rig.written[0]).toMatchObject({ from: "127.0.0.1" });
    }
  });
});

test.each([
  ["203.0.113.7", "203.0.113.7"],
  ["::ffff:203.0.113.7", "203.0.113.7"],
  ["2001:db8:1:2:aaaa:bbbb:cccc:dddd", "2001:db8:1:2::/64"],
  ["2001:DB8:1:2::1", "2001:db8:1:2::/64"],
  ["2001:db8::1", "2001:db8:0:0::/64"],
  ["::1", "0:0:0:0::/64"],
  ["fe80::1%eth0", "fe80:0:0:0::/64"],
])("%s is limited as %s", (address, network) => expect(networkOf(address)).toBe(network));

describe("the page's log-in", () => {
  const command = { method: "POST", body: { name: "water" } };
  const COMMANDS = "/api/devices/gh-1/commands";

  test.each([
    ["the browser says so", { "sec-fetch-site": "same-origin", origin: "https://elsewhere.example" }, 200],
    [
      "a page of the same host's other port",
      { "sec-fetch-site": "same-site", origin: "http://127.0.0.1:9" },
      403,
    ],
    ["another site", { "sec-fetch-site": "cross-site", origin: "https://evil.example" }, 403],
    ["an old browser at the public URL", { origin: "https://iot.example.com" }, 200],
    ["an old browser elsewhere", { origin: "https://evil.example" }, 403],
    ["no browser", {}, 200],
  ])("serves its own page only: %s", async (_who, headers, status) => {
    await using rig = await apiRig({ people: { access }, publicUrl: PUBLIC });
    const answer = await rig.ask("/api/session", logIn);
    const cookie = String(answer.headers["set-cookie"]).split(";", 1)[0] as string;
    expect((await rig.ask(COMMANDS, { ...command, headers: { ...headers, cookie } })).status).toBe(status);
  });

  test.each([
    [{ origin: "https://iot.example.com" }, /; Path=\/tardi\/; .*; Secure$/],
    [{ origin: "https://other.example" }, /; Path=\/; .*; Secure$/],
    [{ "x-forwarded-proto": "https" }, /; Path=\/; .*; Secure$/],
    [{ origin: "http://127.0.0.1:8080" }, /; Path=\/; (?!.*Secure)/],
    [{}, /; Path=\/; (?!.*Secure)/],
  ])("its cookie is as the user's connection is: %j", async (headers, cookie) => {
    await using rig = await apiRig({ people: { access }, publicUrl: PUBLIC, trustedProxies: ["127.0.0.1"] });
    const answer = await rig.ask("/api/session", { ...logIn, headers });
    expect(String(answer.headers["set-cookie"])).toMatch(cookie);
  });
});

test("a proxy may cut the path of the public URL or leave it", async () => {
  await using rig = await apiRig({ people: { access }, publicUrl: PUBLIC });
  const headers = { authorization: `Bearer ${people.tokens.viewer}`, host: "iot.example.com" };
  // The last two are what nginx makes of `location /tardi` without the slash.
  for (const path of ["/api/info", "/tardi/api/info", "//api/info", "/tardi//api/info"])
    expect((await rig.ask(path, { headers })).status).toBe(200);
  expect((await rig.ask("/tardiapi/info", { headers })).status).toBe(404);
});

test("a cookie left from another path of the page does not hide the new one", async () => {
  await using rig = await apiRig({ people: { access } });
  const answer = await rig.ask("/api/session", logIn);
  const cookie = String(answer.headers["set-cookie"]).split(";", 1)[0] as string;
  const headers = { cookie: `tardi_session=${"x".repeat(43)}; theme=dark; ${cookie}` };
  expect((await rig.ask("/api/info", { headers })).status).toBe(200);
});

test("the page's address without its last slash leads to it", async () => {
  await using rig = await apiRig({ people: { access }, publicUrl: PUBLIC });
  const answer = await rig.ask("/tardi");
  expect([answer.status, answer.headers.location]).toEqual([302, "/tardi/"]);
});

test("a proxy's own password is not taken for a token", async () => {
  await using rig = await apiRig({ people: { access } });
  const answer = await rig.ask("/api/session", logIn);
  const cookie = String(answer.headers["set-cookie"]).split(";", 1)[0] as string;
  const headers = { cookie, authorization: "Basic YW5hOnNlY3JldA==" };
  expect((await rig.ask("/api/info", { headers })).status).toBe(200);
});

describe("pages of other origins", () => {
  const dash = { origin: "https://dash.example.com" };
  const preflight = {
    method: "OPTIONS",
    headers: {
      ...dash,
      "access-control-request-method": "POST",
      "access-control-request-headers": "authorization",
    },
  };
  const allowed = "access-control-allow-origin";

  test("are allowed by name, with a token, and see answers and refusals", async () => {
    await using rig = await apiRig({ people: { access }, corsOrigins: [dash.origin] });
    expect((await rig.ask("/api/devices/gh-1/commands", preflight)).headers).toMatchObject({
      [allowed]: dash.origin,
      "access-control-allow-headers": expect.stringContaining("idempotency-key"),
    });
    const token = { authorization: `Bearer ${people.tokens.viewer}` };
    expect((await rig.ask("/api/info", { headers: { ...dash, ...token } })).headers[allowed]).toBe(
      dash.origin,
    );
    const refused = await rig.ask("/api/info", { headers: dash });
    expect([refused.status, refused.headers[allowed]]).toEqual([401, dash.origin]);
    expect(refused.headers["access-control-allow-credentials"]).toBeUndefined();
    const evil = await rig.ask("/api/info", { headers: { origin: "https://evil.example", ...token } });
    expect(evil.headers[allowed]).not.toBe("https://evil.example");
  });

  test("are refused by default", async () => {
    await using rig = await apiRig({ people: { access } });
    expect((await rig.ask("/api/info", preflight)).headers[allowed]).toBeUndefined();
    expect((await rig.ask("/api/info", { headers: dash })).headers[allowed]).toBeUndefined();
  });
});
