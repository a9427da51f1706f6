// @needs postgresql
/** The fleet's users and tokens, in the database and in fleet.yaml. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { judgeSites } from "../../../host/fleet/background/site-watch.ts";
import type { FleetUser } from "../../../host/fleet/settings/config.ts";
import { openPostgres } from "../../../host/fleet/storage/database.ts";
import { migrate } from "../../../host/fleet/storage/migrations.ts";
import { watchFileUsers } from "../../../host/fleet/users/file-users.ts";
import { openStoredAccounts } from "../../../host/fleet/users/stored-accounts.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { silentLogger } from "../../../host/observe/logger.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { fleetCommand } from "../../support/fleet/command.ts";
import { health, startFleet } from "../../support/fleet/fleet.ts";
import { startPostgres } from "../../support/fleet/postgres.ts";

const ADA = { name: "ada", role: "admin", token: "a".repeat(32) } satisfies FleetUser;
const password = "correct horse battery";
const config = join(scratchFolder(), "fleet.yaml");
const postgres = await startPostgres(["fsync=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());
const poll = <T>(read: () => T) => expect.poll(read, { timeout: 30_000 });

test("all instances share the users, their sites and their revocation", async () => {
  const settings = { database: await postgres.create(), users: [ADA] };
  await using one = await startFleet(settings);
  await using other = await startFleet(settings);
  for (const site of ["north", "south"]) await one.deliver(site, [health()]);
  const nora = { name: "nora", role: "viewer", password, sites: ["north"] };
  for (const [wrong, status] of [
    [{ sites: ["nroth"] }, 404],
    [{ sites: [] }, 400],
    [{ role: "admin" }, 400],
  ] as const)
    expect(await one.ask("POST /api/users", { ...nora, ...wrong })).toMatchObject({ status });
  const [, { secret }] = await Promise.all([
    one.ask("POST /api/users", nora),
    other.ask("POST /api/tokens", { name: "nora-laptop", role: "operator", sites: ["south"] }),
  ]);
  expect((await one.ask("/api/fleet/sites", undefined, secret)).sites).toMatchObject([{ site: "south" }]);
  expect(await one.ask("POST /api/users", nora, secret)).toMatchObject({ status: 403 });
  expect(await one.ask("PATCH /api/fleet/sites/south", { name: "x" }, secret)).toMatchObject({ status: 403 });
  const login = await fetch(`${other.httpUrl}/api/session`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ user: "nora", password }),
  });
  const headers = { cookie: login.headers.get("set-cookie")?.split(";")[0] ?? "" };
  const seen = async () => (await fetch(`${other.httpUrl}/api/fleet/sites`, { headers })).json();
  expect(await seen()).toMatchObject({ sites: [{ site: "north" }] });
  await one.ask("PATCH /api/users/nora", { sites: ["*"] });
  expect(await seen()).toMatchObject({ sites: [{}, {}] });
  expect((await one.ask("DELETE /api/users/nora")).warnings[0]).toContain("nora-laptop");
  expect(await seen()).toMatchObject({ error: { code: "UNAUTHORIZED" } });
  expect(`${await one.column("select line from fleet.audit")}`).not.toContain(password);
});

test("a restored dump lets no leaver in, and the commands work despite a mistake in the file", async () => {
  const database = await postgres.create();
  writeFileSync(config, `database: ${database}`);
  const leaver = await fleetCommand("token add leaver --role admin", config);
  const stayer = await fleetCommand("token add stayer --role viewer", config);
  const restored = await postgres.copy(database);
  writeFileSync(config, `http: "\ndatabase: ${restored}`);
  await using fleet = await startFleet({ database: restored });
  const statuses = () =>
    Promise.all(
      [leaver, stayer, {}].map(
        async ({ token }) => (await fleet.ask("/api/session", undefined, token)).status,
      ),
    );
  expect(await statuses()).toEqual([401, 401, 401]);
  await fleetCommand(`token revoke ${leaver.id}`, config);
  await judgeSites(fleet.database);
  expect(await fleet.column("select id from fleet.alerts where cleared is null")).toEqual([
    "fleet LOGINS_SUSPENDED",
  ]);
  await fleetCommand("user resume", config);
  await poll(async () => (await fleet.ask("/api/session")).error.message).toContain("needs a token");
  expect(await statuses()).toEqual([401, 200, 401]);
  expect(await fleetCommand("token list", config)).toMatchObject([{ name: "stayer", sites: "*" }]);
});

test("a running instance suspends log-ins that go back in place, but maintenance suspends none", async () => {
  await using fleet = await startFleet({ database: await postgres.create(), users: [ADA] });
  const isSuspended = async () => (await openStoredAccounts(fleet.database)).state().isSuspended;
  const { secret } = await fleet.ask("POST /api/tokens", { name: "leaver", role: "admin" });
  const before = await fleet.column("select value::text from fleet.records where kind = 'accounts'");
  await fleet.ask(`DELETE /api/tokens/${secret.split("_")[1]}`);
  for (const sql of [
    "vacuum (full, freeze) fleet.records, pg_constraint, pg_type",
    "reindex table concurrently fleet.records",
    "grant select on fleet.records to public",
  ])
    await fleet.column(sql);
  expect(await isSuspended()).toBe(false);
  await fleet.database.query(
    "update fleet.records set value = $1::text::json where kind = 'accounts'",
    before,
  );
  await poll(isSuspended).toBe(true);
  expect(await fleet.ask("/api/session", undefined, secret)).toMatchObject({ status: 401 });
});

test("a recovery suspends the log-ins, unless a running instance has seen that none has gone back", async () => {
  const database = await openPostgres(await postgres.create());
  try {
    await migrate(database);
    const running = await openStoredAccounts(database);
    const isSuspended = async () => (await openStoredAccounts(database)).state().isSuspended;
    await running.change("token add", "", (access) => ({ ...access }));
    await postgres.recover();
    await poll(() => running.refresh().then(() => running.state().isSuspended)).toBe(false);
    expect(await isSuspended()).toBe(false);

    await postgres.recover();
    await poll(isSuspended).toBe(true);
    const started = await openStoredAccounts(database);
    await started.refresh();
    expect(started.state().isSuspended).toBe(true);
    await started.resume();
    expect(await isSuspended()).toBe(false);
  } finally {
    await database.close();
  }
});

const BO = {
  name: "bo",
  role: "operator",
  sites: ["north", "south"],
  token: "b".repeat(16),
} satisfies FleetUser;
test.each([
  ["a missing variable", "", { name: "cy", role: "admin", tokenEnv: "NO_SUCH_TOKEN" }, []],
  [
    "an open quote",
    'data: "x',
    { ...BO, role: "viewer", sites: ["north", "west"] },
    [{ ...BO, role: "viewer", sites: ["north"] }],
  ],
  ["an unknown key", "wrong: 1", { ...BO, role: "admin", sites: undefined }, [BO]],
  ["a short new token", "", { ...BO, token: "short" }, []],
  ["a misspelt limit", "", { ...BO, sites: undefined, site: "north" }, []],
])("a file with %s takes rights away, and grants none", (_what, line, entry, remaining) => {
  let nowMs = 0;
  const clock = { ...systemClock(), monotonicMs: () => nowMs };
  const users = watchFileUsers(config, [ADA, BO], { clock, logger: silentLogger });
  writeFileSync(config, `${line}\nusers:\n- ${JSON.stringify(ADA)}\n- ${JSON.stringify(entry)}`);
  nowMs += 1000;
  expect(users()).toEqual([ADA, ...remaining]);
});

test("behind a proxy that the file does not mention, a guesser locks nobody else out", async () => {
  const real = systemClock();
  const clock = { wallMs: () => real.wallMs(), monotonicMs: () => 0, alarm: real.alarm.bind(real) };
  await using fleet = await startFleet({ database: await postgres.create(), users: [ADA, BO] }, { clock });
  const ask = async (token: string, address: string) => {
    const headers = { authorization: `Bearer ${token}`, "x-forwarded-for": address };
    return (await fetch(`${fleet.httpUrl}/api/session`, { headers })).status;
  };
  for (let guess = 0; guess < 40; guess += 1) await ask(`wrong-${guess}`, "192.0.2.9");
  expect(await ask(BO.token, "192.0.2.1")).toBe(200);
  expect(await ask(ADA.token, "192.0.2.9")).toBe(200);
  expect(await ask(BO.token, "192.0.2.9")).toBe(429);
});
