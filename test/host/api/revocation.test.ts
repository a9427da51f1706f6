/**
 * Whatever a credential opened ends with it: each credential, each way to end it, for requests and for what
 * outlives them.
 */
import { describe, expect, test } from "vitest";
import {
  type AccessFile,
  EMPTY_ACCESS,
  without,
  withPassword,
  withToken,
  withUser,
} from "../../../host/access/access-file.ts";
import { brokerLogin, isStillConnected } from "../../../host/access/broker-login.ts";
import type { Principal } from "../../../host/access/principal.ts";
import { LOOK_MS } from "../../../host/api/event-stream.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { systemSecrets } from "../../../host/io/secrets.ts";
import { somePeople, type TestPeople, testAccess } from "../../support/gateway/access.ts";
import { type ApiRig, apiRig } from "../../support/gateway/api-rig.ts";
import { sseClient } from "../../support/gateway/sse-client.ts";

const people = await somePeople();
const other = { password: await systemSecrets().hashPassword("another password") };
const row = <T extends { readonly name?: string }>(rows: readonly T[], at = 0) => rows[at] as T;
const ana = row(people.access.users);
const viewer = row(people.access.tokens);

/** As `tardi user add ana` again after a revocation: the name is the same, the person need not be. */
const again = (access: AccessFile) =>
  withUser(without(access, "user", "ana"), { ...ana, ...other, createdMs: 5 });
const sameNamed = (access: AccessFile) =>
  withToken(without(access, "token", viewer.id), { ...viewer, id: "eeeeeeee" });

const cookieOf = async (rig: ApiRig, body: object): Promise<Record<string, string>> => {
  const { headers } = await rig.ask("/api/session", { method: "POST", body });
  return { cookie: String(headers["set-cookie"]).split(";", 1)[0] as string };
};
const byPassword = (rig: ApiRig) => cookieOf(rig, { user: "ana", password: people.password });
const byTokenOnPage = (rig: ApiRig) => cookieOf(rig, { token: people.tokens.viewer });
const byBearer = async () => ({ authorization: `Bearer ${people.tokens.viewer}` });

describe("HTTP", () => {
  test.each([
    ["a log-in by password, the user revoked", byPassword, (it) => without(it, "user", "ana")],
    ["a log-in by password, a new password", byPassword, (it) => withPassword(it, "ana", other)],
    ["a log-in by password, the user made anew", byPassword, again],
    ["a log-in by token, the token revoked", byTokenOnPage, (it) => without(it, "token", viewer.id)],
    ["a log-in by token, another of its name", byTokenOnPage, sameNamed],
    ["a bearer, the token revoked", byBearer, (it) => without(it, "token", viewer.id)],
    ["a bearer, another of its name", byBearer, sameNamed],
    ["a bearer, everybody gone", byBearer, () => EMPTY_ACCESS],
  ] as [string, (rig: ApiRig) => Promise<Record<string, string>>, (it: AccessFile) => AccessFile][])(
    "%s",
    async (_what, logIn, end) => {
      const file: TestPeople = { access: people.access };
      await using rig = await apiRig({ people: file });
      const headers = await logIn(rig);
      const stream = sseClient(rig.api.port, "/api/events", headers);
      await stream.until(() => stream.head !== "");
      expect((await rig.ask("/api/info", { headers })).status).toBe(200);
      file.access = end(file.access);
      expect((await rig.ask("/api/info", { headers })).status).toBe(401);
      await rig.clock.advance(LOOK_MS);
      await stream.until(() => stream.events.some(({ event }) => event === "closed"));
      stream.close();
    },
  );

  test("a log-out ends the streams of that log-in, and of no other", async () => {
    await using rig = await apiRig({ people: { access: people.access } });
    const [mine, others] = [await byPassword(rig), await byPassword(rig)];
    const streams = [mine, others].map((headers) => sseClient(rig.api.port, "/api/events", headers));
    for (const stream of streams) await stream.until(() => stream.head !== "");
    await rig.ask("/api/session", { method: "DELETE", headers: mine });
    await rig.clock.advance(LOOK_MS);
    await streams[0]?.until(() => streams[0]?.events.length === 1);
    expect(streams[1]?.events).toEqual([]);
    for (const stream of streams) stream.close();
  });
});

describe("once it has asked", () => {
  test("it asks although nobody is left, until somebody on the machine turns that off", async () => {
    const file: TestPeople = { access: people.access };
    await using rig = await apiRig({ people: file });
    expect((await rig.ask("/api/info")).status).toBe(401);
    file.access = EMPTY_ACCESS;
    const refused = await rig.ask("/api/info");
    expect(refused.status).toBe(401);
    expect(refused.json.error.message).toContain("tardi user add");
    // The note got lost as well.
    file.authentication = {};
    expect((await rig.ask("/api/info")).status).toBe(401);
    file.authentication = { http: "off" };
    expect((await rig.ask("/api/info")).status).toBe(200);
    file.access = people.access;
    expect((await rig.ask("/api/info")).status).toBe(401);
  });

  test("beyond this machine it asks whatever is noted", async () => {
    const file: TestPeople = { access: people.access, authentication: { http: "off" } };
    await using rig = await apiRig({ people: file, host: "::ffff:127.0.0.1" });
    file.access = EMPTY_ACCESS;
    file.authentication = { http: "off" };
    expect((await rig.ask("/api/info")).status).toBe(401);
  });
});

describe("MQTT", () => {
  const from = { address: "127.0.0.1", commonName: undefined };
  const asAna = { ...from, clientId: "laptop", username: "Ana ", password: people.password };
  const asToken = { ...from, clientId: "script", username: "script", password: people.tokens.viewer };
  const asPot = { ...from, clientId: "pot", username: "pot", password: people.devices.pot };
  const byCertificate = {
    ...from,
    clientId: "pot",
    username: undefined,
    password: undefined,
    commonName: "pot",
  };
  const rekeyed = (it: AccessFile): AccessFile => ({
    ...it,
    devices: it.devices.map((device) => ({ ...device, hash: "00".repeat(32) })),
  });

  test.each([
    ["a user revoked", asAna, (it) => without(it, "user", "ana")],
    ["a new password", asAna, (it) => withPassword(it, "ana", other)],
    ["a token revoked, another of its name there", asToken, sameNamed],
    ["a device revoked", asPot, (it) => without(it, "device", "pot")],
    ["a device with a new key", asPot, rekeyed],
    ["a certificate's device with a new key", byCertificate, rekeyed],
  ] as [string, typeof asAna, (it: AccessFile) => AccessFile][])("%s", async (_what, login, end) => {
    const file: TestPeople = { access: people.access };
    const options = { access: testAccess(systemClock(), file).access, required: false };
    const who = (await brokerLogin(options)(login)) as Principal;
    expect(isStillConnected(who, options)).toBe(true);
    file.access = end(file.access);
    expect(isStillConnected(who, options)).toBe(false);
  });

  test("nobody's connection ends when the first device gets a key, and an emptied list lets nobody in", async () => {
    const file: TestPeople = { access: EMPTY_ACCESS };
    const options = { access: testAccess(systemClock(), file).access, required: false };
    const nobody = { ...from, clientId: "cup", username: undefined, password: undefined };
    const who = (await brokerLogin(options)(nobody)) as Principal;
    expect(isStillConnected(who, options)).toBe(true);
    file.access = people.access;
    expect(isStillConnected(who, options)).toBe(false);
    file.access = EMPTY_ACCESS;
    expect(await brokerLogin(options)(nobody)).toBe("UNAUTHORIZED");
  });
});

test("a token that ends opens nothing while the clock says that it was not made yet", async () => {
  const clock = { ...systemClock(), wallMs: () => 0 };
  const { id } = viewer;
  const made = { ...viewer, createdMs: Date.UTC(2026, 0, 1), expiresMs: Date.UTC(2026, 1, 1) };
  const rows = people.access.tokens.map((token) => (token.id === id ? made : token));
  const { access } = testAccess(clock, { access: { ...people.access, tokens: rows } });
  expect(access.byToken(people.tokens.viewer, { address: "127.0.0.1" })).toBeUndefined();
  expect(access.byToken(people.tokens.operator, { address: "127.0.0.1" })).toMatchObject({
    role: "operator",
  });
});
