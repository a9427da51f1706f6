// @needs postgresql
/** The fleet server on a real PostgreSQL. */

import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { deleteExpired, keepPartitions } from "../../host/fleet/background/retention.ts";
import { judgeSites, probeSites } from "../../host/fleet/background/site-watch.ts";
import { loadFleetConfig } from "../../host/fleet/settings/config.ts";
import { openPostgres } from "../../host/fleet/storage/database.ts";
import { PAYLOAD_BYTES_MAX, readPublish } from "../../host/fleet/storage/messages.ts";
import { MIGRATIONS, migrate } from "../../host/fleet/storage/migrations.ts";
import { freePort } from "../../host/io/free-ports.ts";
import { TardigradeError } from "../../protocols/error.ts";
import { scratchFolder } from "../support/command-line.ts";
import { blocks } from "../support/documents.ts";
import { health, startFleet, status, telemetry } from "../support/fleet/fleet.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { connectDevice } from "../support/mqtt/mqtt-device.ts";
import { ROOT, running } from "../support/processes.ts";
import { until } from "../support/until.ts";
import { doctor, startUplinkSite } from "../support/uplink/site.ts";

const DAY_MS = 86_400_000;
const VALUES = "select value from fleet.readings order by 1";
const folder = scratchFolder();
const postgres = await startPostgres(["fsync=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());
const open = async (config = {}) => startFleet({ database: await postgres.create(), ...config });

test("a message counts once by its site and id, whatever its time", async () => {
  await using fleet = await open();
  const now = Date.now();
  const [a, b] = [telemetry("a", 1, now), telemetry("b", 2, now)];
  await Promise.all([fleet.deliver("north", [a, a, b]), fleet.deliver("north", [b, a])]);
  await fleet.deliver("north", [telemetry("a", 1, now + 5), telemetry("old", 3, now - 5 * DAY_MS)]);
  await fleet.deliver("south", [{ ...telemetry("a", 4, now), site: "north" }]);
  expect(await fleet.column(VALUES)).toEqual([1, 2, 3, 4]);
  expect(await fleet.column("select value from fleet.latest order by site")).toEqual([
    expect.toBeOneOf([1, 2]),
    4,
  ]);
  const history = async (resolution: string) =>
    (await fleet.ask(`/sites/north/api/devices/pump/telemetry?metric=flow&from=0&resolution=${resolution}`))
      .points;
  expect(await history("raw")).toHaveLength(3);
  for (const resolution of ["minute", "hour"])
    expect(await history(resolution)).toMatchObject([{ value: 3 }, { value: 1.5, count: 2, min: 1, max: 2 }]);
});

test("a change of a state from an outage is an event of its own time", async () => {
  await using fleet = await open();
  const change = { state: "door", value: true, timeMs: Date.now() - 3_600_000 };
  const empty = { ...telemetry("a", 0), readings: [] };
  await fleet.deliver("north", [empty, { ...empty, id: "b", change }]);
  expect(await fleet.column("select time from fleet.events")).toEqual([new Date(change.timeMs)]);
});

test("bad input is counted and set aside, and its neighbours are stored", async () => {
  await using fleet = await open();
  const deep = `{"messages":[{"type":"log","id":"d","device":"pump","x":${"[".repeat(30_000)}${"]".repeat(30_000)}}]}`;
  const odd = { type: "log", id: "l", device: "pump", text: "\0\ud800\\u0000" };
  await Promise.all(
    [
      "\0{",
      "null",
      deep,
      // Only the database refuses the second message.
      [telemetry("c", 5), { ...telemetry("h", 6), histogram: {}, timeMs: "never" }],
      [null, telemetry("x", "1"), telemetry("y", 1, 1e300), odd, telemetry("a", 1e308), telemetry("b", null)],
    ].map((one) => fleet.deliver("north", one)),
  );
  expect(await fleet.column(VALUES)).toEqual([5, 1e308, null]);
  expect(await fleet.column("select message->>'text' from fleet.events")).toEqual(["\ufffd\ufffd\\u0000"]);
  expect((await fleet.ask("/api/fleet/sites")).sites).toMatchObject([{ site: "north", rejected: 7 }]);
  await fleet.deliver("north", Array(500).fill(1));
  expect(await fleet.column("select reason from fleet.rejected")).toHaveLength(100);
  expect(readPublish("north", Buffer.alloc(PAYLOAD_BYTES_MAX + 1)).rejected[0]?.reason).toMatch(/more than/);
});

test("a bad question of a comparison is set aside", async () => {
  await using fleet = await open();
  const add = { step: "add", device: "pump", metric: "flow", unit: "", isTimeEstimated: false };
  const questions = [
    { step: "what" },
    add,
    { ...add, points: [[Date.now(), 1, 1e9]] },
    { step: "devices", after: "\0", limit: 1 },
  ];
  for (const question of questions)
    await fleet.deliver("north", [{ type: "compare", number: 1, ...question }]);
  expect(await fleet.column("select rejected::int from fleet.sites")).toEqual([questions.length]);
});

test("a user sees and changes only what the role and the sites allow", async () => {
  const [ana, nora, vera] = ["a", "n", "v"].map((letter) => letter.repeat(32));
  await using fleet = await open({
    users: [
      { name: "ana", role: "operator", token: ana },
      { name: "nora", role: "operator", token: nora, sites: ["north"] },
      { name: "vera", role: "viewer", token: vera },
    ],
  });
  const alert = { type: "alert", alert: { id: "a", severity: "error", message: "Hot", raisedMs: 1 } };
  for (const site of ["north", "south"])
    await fleet.deliver(site, [
      health(),
      alert,
      status("pump-7", { label: "Kühler Keller", tags: ["pumps"] }),
    ]);
  const job = { settings: { tag: "pumps", desired: { on: true } } };
  await fleet.ask("POST /api/fleet/jobs", job);
  for (const path of ["sites", "alerts", "jobs", "devices", "devices?text=KÜH+7", "devices?id=pump-7"]) {
    const seen = async (token?: string) =>
      JSON.stringify(await fleet.ask(`/api/fleet/${path}`, undefined, token))
        .match(/north|south/g)
        ?.sort();
    // The list of sites has each one's key, its name, and the name that it sends under.
    const once = (site: string) => Array(path === "sites" ? 3 : 1).fill(site);
    expect([path, await seen(vera), await seen(nora), await seen("wrong")]).toEqual([
      path,
      [...once("north"), ...once("south")],
      once("north"),
      undefined,
    ]);
  }
  const refused = await Promise.all([
    fleet.ask("/api/fleet/sites", undefined, ""),
    fleet.ask("/sites/south/api/alerts", undefined, nora),
    fleet.ask("/sites/south/api/fleet/devices", undefined, nora),
    fleet.ask("POST /api/fleet/jobs", job, vera),
    fleet.ask("POST /api/fleet/jobs", { ...job, sites: ["south"] }, nora),
    fleet.ask("DELETE /api/fleet/jobs/1", undefined, nora),
    fleet.ask("DELETE /api/fleet/jobs/1"),
  ]);
  expect(refused.map((one) => one.status)).toEqual([401, 403, 403, 403, 400, 404, 200]);
  expect(
    JSON.stringify(await fleet.ask("POST /sites/north/api/devices/pump-7/commands", { name: "go" }, vera)),
  ).toMatch(/vera is viewer/);
  await fleet.deliver("north", [status("pump-7", { presence: "removed" })]);
  expect((await fleet.ask("/api/fleet/devices?text=pump")).devices).toMatchObject([{ site: "south" }]);
});

test("a silent site, a dead downlink and a growing backlog raise alerts, which end", async () => {
  await using fleet = await open();
  const { database, column, deliver } = fleet;
  const alerts = () =>
    judgeSites(database).then(() =>
      column("select site || ' ' || id from fleet.alerts where cleared is null order by 1"),
    );
  await Promise.all([deliver("a", [health()]), deliver("b", [health({ requests: "viewer" })])]);
  for (const backlogBytes of [2e6, 3e6]) await deliver("c", [health({ backlogBytes })]);
  expect(await alerts()).toEqual([]);
  await column("update fleet.chores set done = 'epoch' where name = 'deaf'");
  await column("update fleet.sites set last_seen = now() - interval '4 minutes' where site = 'a'");
  await column(
    "update fleet.sites set backlog_growing_since = backlog_growing_since - interval '11 minutes'",
  );
  for (let probe = 0; probe < 5; probe += 1) {
    await column("update fleet.sites set probed = 'epoch'");
    await probeSites(database, { ask: () => Promise.reject(new TardigradeError("GATEWAY_UNREACHABLE", "")) });
  }
  expect(await alerts()).toEqual(["a fleet SITE_SILENT", "b fleet DOWNLINK_DEAD", "c fleet BACKLOG_GROWING"]);
  for (const site of "abc") await deliver(site, [health()]);
  expect(await alerts()).toEqual([]);
});

test("migrations keep the data, and the retention ends it", async () => {
  const database = await openPostgres(await postgres.create());
  const [now, retention] = [Date.now(), { rawDays: 2, hourDays: 20 }];
  const left = async (days: number) => {
    await keepPartitions(database, retention, now + days * DAY_MS);
    await deleteExpired(database, retention, now + days * DAY_MS);
    return Promise.all(
      ["readings", "readings_other", "message_ids", "hourly"].map(
        async (table) => (await database.query(`select 1 from fleet.${table}`)).length,
      ),
    );
  };
  await migrate(database, { migrations: MIGRATIONS.slice(0, 1) });
  // The database's own time could already be on the next day.
  const time = `'${new Date(now).toISOString()}'::timestamptz`;
  await database.query(`insert into fleet.readings values (1, ${time}, 1)`);
  await database.query(`insert into fleet.hourly values (1, date_trunc('hour', ${time}), 1, 1, 1, 1)`);
  await database.query("insert into fleet.message_ids values (gen_random_uuid())");
  await database.query(
    "create role grafana; grant select on fleet.hourly to grafana; create view own as table fleet.hourly",
  );
  await Promise.all([migrate(database), migrate(database)]);
  expect(
    await database.query(
      "select has_table_privilege('grafana', 'fleet.hourly', 'select') as may, pg_get_viewdef('own') as own",
    ),
  ).toEqual([{ may: true, own: expect.stringContaining("fleet.hourly") }]);
  await expect(migrate(database, { migrations: MIGRATIONS.slice(0, 1) })).rejects.toThrow(/Upgrade it/);
  expect([await left(0), await left(3), await left(21)]).toEqual([
    [1, 0, 1, 1],
    [0, 0, 1, 1],
    [0, 0, 0, 0],
  ]);
  await database.close();
});

test("raw readings can go to another store, and are confirmed only when it has them", async () => {
  const bodies: string[] = [];
  await using store = createServer(async (request, response) => {
    response.writeHead(bodies.push(await text(request)) === 1 ? 503 : 204, { connection: "close" }).end();
  }).listen(0, "127.0.0.1");
  await once(store, "listening");
  await using fleet = await open({
    readings: { url: `http://127.0.0.1:${(store.address() as AddressInfo).port}/write` },
  });
  const message = telemetry("a", 7, 1000);
  const isConfirmed = fleet.send("north", [message]);
  await until("the store is asked", () => bodies.length === 1);
  await fleet.deliver("north", [message, health()]);
  expect(isConfirmed()).toBe(false);
  expect(bodies).toEqual([
    expect.stringMatching(/^reading,device=pump,metric=flow,site=north value=7 1000\d{6}\n$/),
    bodies[0],
  ]);
  expect([await fleet.column(VALUES), await fleet.column("select count from fleet.hourly")]).toEqual([
    [],
    [1],
  ]);
});

test("a real site reports, takes a command and settings, and sends again what a restored database lacks", {
  timeout: 120_000,
}, async () => {
  await using fleet = await open();
  const forward = { preset: "fleet", url: fleet.brokerUrl, requests: "operator" };
  expect(await doctor(forward)).toMatch(/ok: it has confirmed/);
  await using site = await startUplinkSite(forward);
  const has = (count: number) =>
    until(`${count} readings`, async () => (await fleet.column(VALUES)).length === count);
  await site.feed(20);
  await has(20);
  for (const table of ["readings", "message_ids", "message_ranges"])
    await fleet.column(`create table saved_${table} as table fleet.${table}`);
  await site.feed(30);
  await has(50);
  for (const table of ["readings", "message_ids", "message_ranges", "devices"])
    await fleet.column(`delete from fleet.${table}`);
  for (const table of ["readings", "message_ids", "message_ranges"])
    await fleet.column(`insert into fleet.${table} table saved_${table}`);
  await fleet.ask("POST /api/fleet/jobs", { resend: { fromMs: Date.now() - DAY_MS } });
  await until("the job is done", async () => (await fleet.ask("/api/fleet/jobs")).jobs[0].state === "done");
  await has(50);
  await until(
    "the devices are back",
    async () => (await fleet.ask("/api/fleet/devices")).devices.length === 5,
  );
  for (const path of ["devices?limit=2", "logs", "info", "firmware", "silences"])
    expect(await fleet.ask(`/sites/north/api/${path}`), path).toMatchObject({ status: 200 });
  const device = await connectDevice({
    port: site.port,
    site: "north",
    id: "gate",
    commands: { open: () => ({ code: 0, result: 7 }) },
  });
  await until(
    "the command works",
    async () =>
      (await fleet.ask("POST /sites/north/api/devices/gate/commands", { name: "open" })).result === 7,
  );
  await using _device = { [Symbol.asyncDispose]: device.close };
  using _reporting = setInterval(() => device.model.report(), 200);
  const shadow = "/sites/north/api/devices/gate/shadow";
  await fleet.ask(`PATCH ${shadow}`, { desired: { speed: 1 } });
  const reports = (speed: number) =>
    until("it is set", async () => (await fleet.ask(shadow)).reported?.speed === speed);
  await reports(1);
  await fleet.ask("PATCH /sites/north/api/devices/gate", { tags: ["gates"] });
  const settings = { tag: "gates", desired: { speed: 3 } };
  await until(
    "the tag is known",
    async () => (await fleet.ask("POST /api/fleet/jobs", { settings })).id === 2,
  );
  await expect
    .poll(async () => (await fleet.ask("/api/fleet/jobs")).jobs[0].sites, { timeout: 40_000 })
    .toEqual([{ site: "north", state: "done", detail: "" }]);
  await reports(3);
});

test("`tardi fleet run` serves until it gets a signal", async () => {
  const [file, port] = [join(folder, "fleet.yaml"), await freePort()];
  writeFileSync(file, `database: ${await postgres.create()}\nmqtt: { port: 0 }\nhttp: { port: ${port} }\n`);
  const server = await running(["fleet", "run"], /Give each site: forward: \{ preset: fleet/, folder);
  onTestFinished(() => void server.kill("SIGKILL"));
  expect(await (await fetch(`http://127.0.0.1:${port}/api/fleet/sites`)).json()).toEqual({ sites: [] });
  server.kill("SIGTERM");
  expect(await once(server, "exit")).toEqual([0, null]);
});

test("a wrong configuration is refused with its cause", async () => {
  const load = (yaml: string) => () => loadFleetConfig(yaml, "fleet.yaml", { DB: "postgres://db" });
  expect(load("databaseEnv: DB")().database).toBe("postgres://db");
  const example = /```yml(.*?)```/s.exec(readFileSync(join(ROOT, "docs/guides/fleet.md"), "utf8"))?.[1] ?? "";
  expect(
    loadFleetConfig(example, "guide", new Proxy({}, { get: (_all, name) => String(name).repeat(4) })).users,
  ).toHaveLength(2);
  const others = blocks("docs/guides/fleet.md", "yml");
  expect(others).toHaveLength(2);
  const urls = new Proxy({}, { get: (_all, name) => `https://example.com/${String(name)}` });
  for (const yaml of others) loadFleetConfig(yaml, "guide", urls);
  expect(load("alerts: { receivers: [{ name: a, type: email }] }")).toThrow(/smtp/);
  expect(load("heartbeat: {}")).toThrow(/needs a url/);
  expect(load("databaseEnv: OTHER")).toThrow(/not set/);
  expect(load("databse: x")).toThrow(/databse/);
  expect(load("mqtt: { username: a }")).toThrow(/either url/);
  expect(load("users: [{ name: a, role: viewer }]")).toThrow(/token of its own/);
  await expect(
    startFleet({ database: await postgres.create(), http: { host: "0.0.0.0", tls: false } }),
  ).rejects.toThrow(/needs users/);
  await expect(startFleet({ database: `${await postgres.create()}x` })).rejects.toThrow(/does not exist/);
});
