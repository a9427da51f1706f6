// @needs mosquitto openssl postgresql
/** The fleet server's log-ins, limits, audit log, TLS and secrets. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { get } from "node:https";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { overridden } from "../../../host/config/overrides.ts";
import { FleetFile, type FleetUser, loadFleetConfig } from "../../../host/fleet/settings/config.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { createLogger } from "../../../host/observe/logger.ts";
import { certificateAuthority } from "../../support/certificates.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { health, startFleet, telemetry } from "../../support/fleet/fleet.ts";
import { startPostgres } from "../../support/fleet/postgres.ts";
import { startMosquitto } from "../../support/mqtt/brokers.ts";
import { running } from "../../support/processes.ts";
import { leavesOf, type Schema } from "../../support/schema-leaves.ts";
import { until } from "../../support/until.ts";

const MARK = "Zq7hidden";
const VALUE = `${MARK}-k3JdP0aXw9LmQe5RtYb2NcV8uHs`;
const ADA = { name: "ada", role: "admin", token: VALUE } satisfies FleetUser;
const NORA = { name: "nora", role: "viewer", sites: ["north"], token: "n".repeat(200) } satisfies FleetUser;
const folder = scratchFolder();
const postgres = await startPostgres(["fsync=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());
const open = async () => startFleet({ database: await postgres.create(), users: [ADA, NORA] });

test("a log-in works at every instance, until its log-out, its expiry or a new token", async () => {
  let users = [ADA];
  const config = { database: await postgres.create(), users };
  await using one = await startFleet(config);
  await using other = await startFleet(config, { users: () => users });
  const session = `${one.httpUrl}/api/session`;
  const endings = [
    (cookie: string) => fetch(session, { method: "DELETE", headers: { cookie } }),
    () => one.column("update fleet.sessions set ends = now()"),
    () => {
      users = [{ ...ADA, token: NORA.token }];
    },
  ];
  for (const end of endings) {
    const body = JSON.stringify({ user: "anybody", password: VALUE });
    const { headers } = await fetch(session, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body,
    });
    const cookie = headers.get("set-cookie")?.split(";")[0] ?? "";
    const status = async () =>
      (await fetch(`${other.httpUrl}/api/fleet/sites`, { headers: { cookie } })).status;
    expect(await status()).toBe(200);
    await end(cookie);
    expect(await status()).toBe(401);
  }
});

test("guessing is limited, but one outdated token locks nobody out", async () => {
  await using fleet = await open();
  const statuses = async (tokenAt: (at: number) => string) => {
    const asked = Array.from({ length: 60 }, (_, at) => fleet.ask("/api/session", undefined, tokenAt(at)));
    return [...new Set((await Promise.all(asked)).map(({ status }) => status))].sort();
  };
  expect(await statuses(() => "outdated")).toEqual([401, 429]);
  expect(await statuses(() => VALUE)).toEqual([200]);
  expect(await statuses((at) => `guess-${at}`)).toEqual([401, 429]);
});

test("the audit log has changes and refused reads, and shows an altered entry", async () => {
  await using fleet = await open();
  await fleet.deliver("north", [health()]);
  await fleet.ask("POST /api/fleet/jobs", { resend: { fromMs: Date.now() } });
  for (const path of ["/sites/south/api/devices/pump", "/metrics", "/api/audit"])
    expect(await fleet.ask(path, undefined, NORA.token)).toMatchObject({ status: 403 });
  await fleet.ask("POST /api/fleet/jobs", { rollout: { release: "abcdefabcdef", target: "a\0" } });
  const { entries } = await fleet.ask("/api/audit");
  expect(entries.filter(({ outcome }: { outcome: string }) => outcome !== "asked")).toMatchObject([
    { who: "ada", outcome: "400" },
    { action: "GET /api/audit" },
    { action: "GET /metrics" },
    { who: "nora", target: "south/pump", code: "FORBIDDEN", from: "127.0.0.1" },
    { who: "ada", action: "POST /api/fleet/jobs", outcome: "ok", args: { resend: {} } },
  ]);
  expect(await fleet.ask("/api/audit/check")).toMatchObject({ entries: entries.length, brokenBefore: [] });
  await fleet.column("update fleet.audit set line = replace(line, 'ada', 'eve') where number = 1");
  expect((await fleet.ask("/api/audit/check")).brokenBefore).toEqual([2]);
});

test("each database has its own name for the shared subscription, so no site can take a share", async () => {
  await using fleet = await open();
  await using other = await open();
  const site = await connectAsync(fleet.brokerUrl, { protocolVersion: 5 });
  onTestFinished(() => site.endAsync(true));
  for (const group of ["tardigrade-fleet", ...(await other.column("table fleet.share_group"))])
    await site.subscribeAsync(`$share/${group}/tardi/+/bridge/batch`);
  for (let n = 0; n < 8; n += 1) await fleet.deliver("north", [telemetry(`${n}`, n)]);
  expect(await fleet.column("select value from fleet.readings")).toHaveLength(8);
});

test("`tardi fleet run` serves HTTPS, and revokes a user without a restart", async () => {
  const [authority, port, database] = [
    certificateAuthority("office"),
    await freePort(),
    await postgres.create(),
  ];
  for (const [name, pem] of Object.entries(authority.issue("localhost")))
    writeFileSync(join(folder, name), pem);
  const config = { database, mqtt: { port: 0 }, http: { port, tls: { cert: "cert", key: "key" } } };
  writeFileSync(join(folder, "fleet.yaml"), JSON.stringify({ ...config, users: [ADA] }));
  const server = await running(["fleet", "run"], /is at https:/, folder);
  onTestFinished(() => void server.kill("SIGKILL"));
  const status = async () => {
    const options = { ca: authority.cert, agent: false, headers: { authorization: `Bearer ${VALUE}` } };
    return (await once(get(`https://127.0.0.1:${port}/api/fleet/sites`, options), "response"))[0].resume()
      .statusCode;
  };
  expect(await status()).toBe(200);
  writeFileSync(join(folder, "fleet.yaml"), JSON.stringify(config));
  await until("the last user is refused", async () => (await status()) === 401);
});

test("every secret is marked, and no message about the file shows it", () => {
  const leaves = leavesOf(FleetFile as Schema);
  const suspect = leaves.filter(([key]) => /(pass(word|phrase)|token|database|(?<!mqtt)\.url)$/.test(key));
  expect(suspect.filter(([, { secret }]) => !secret)).toEqual([]);
  for (const [key] of leaves.filter(([, { secret }]) => secret))
    for (const value of [VALUE, `x ${VALUE}`, VALUE.repeat(99), [VALUE]]) {
      const load = () =>
        loadFleetConfig(JSON.stringify(overridden({ wrong: 1 }, { [key]: value })), "file", {});
      expect(load, key).toThrow(/wrong/);
      expect(load, key).not.toThrow(MARK);
    }
});

test("no secret appears in a response, a topic, the log or a table", async () => {
  const seen: Record<string, string> = { log: "", topics: "" };
  const [port, broker] = [await freePort(), await startMosquitto()];
  onTestFinished(() => broker.close());
  // It refuses, and repeats the request as many servers do.
  await using echo = createServer(({ url, headers: { authorization, "x-key": key } }, response) =>
    response.writeHead(400, { connection: "close" }).end(`${authorization} ${key} ${url}`),
  ).listen(port, "127.0.0.1");
  await once(echo, "listening");
  const url = `http://127.0.0.1:${port}/${VALUE}/write?p=${VALUE}`;
  const config = {
    database: (await postgres.create()).replace("@", `:${VALUE}@`),
    mqtt: { url: `mqtt://127.0.0.1:${broker.port}`, token: VALUE, password: VALUE },
    users: [ADA],
    readings: { url, token: `${MARK}.of-the-store` },
    heartbeat: { url },
    alerts: {
      receivers: [
        { token: VALUE, headers: { "x-key": VALUE } },
        { username: "u", password: VALUE },
      ].map(
        (login, at) =>
          ({ name: `r${at}`, type: "webhook", url, severity: "info", afterMinutes: 0, ...login }) as const,
      ),
    },
  };
  const note =
    (where: string) =>
    (...texts: unknown[]) => {
      seen[where] += texts.join(" ");
    };
  const logger = createLogger({ clock: systemClock(), level: "debug", sink: { write: note("log") } });
  const listener = await connectAsync(config.mqtt.url);
  onTestFinished(() => listener.endAsync(true));
  await listener.on("message", note("topics")).subscribeAsync("#");
  await using fleet = await startFleet(
    loadFleetConfig(JSON.stringify({ ...config, http: { port: 0 } }), "file", {}),
    { logger },
  );
  await fleet.deliver("north", [health()]);
  fleet.send("north", [telemetry("a", 1)]);
  await until("the store's refusal is logged", () => /takes nothing/.test(seen.log ?? ""));
  for (const body of [{ token: VALUE }, { user: VALUE, password: `${VALUE}x` }])
    note("log-in")(JSON.stringify(await fleet.ask("POST /api/session", body)));
  await until("the heartbeat's refusal is logged", () => /heartbeat/.test(seen.log ?? ""));
  await fleet.deliver("north", [
    { type: "alert", alert: { id: "a", severity: "critical", message: "Wet.", raisedMs: 1 } },
  ]);
  await until("a receiver's refusal is logged", () => /notification failed/.test(seen.log ?? ""));
  seen.test = JSON.stringify(await fleet.ask("POST /api/receivers/test", {}));
  expect(seen.test).toContain("answered 400");
  const { paths } = await fleet.ask("/openapi.json");
  for (const path of Object.keys(paths).filter((one) => paths[one].get))
    seen[path] = await (
      await fetch(fleet.httpUrl + path, { headers: { authorization: `Bearer ${VALUE}` } })
    ).text();
  expect(seen["/api/audit.csv"]).toContain("log in");
  for (const table of await fleet.column("select tablename from pg_tables where schemaname = 'fleet'"))
    seen[`${table}`] = `${await fleet.column(`select t::text from fleet.${table} t`)}`;
  const tls = {
    cert: join(folder, "none"),
    key: join(folder, "none"),
    passphrase: VALUE,
    clientCertificates: "optional",
  } as const;
  const failing = [
    { database: `${config.database}x` },
    { http: { port: 0, tls } },
    { mqtt: { url: `mqtts://127.0.0.1:${port}`, tls }, http: { port } },
  ];
  for (const wrong of failing)
    await startFleet({ ...config, ...wrong }, { logger }).then(() => expect.unreachable(), note("start"));
  expect(Object.entries(seen).filter(([, text]) => text.includes(MARK))).toEqual([]);
});
