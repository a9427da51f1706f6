// @needs pgbouncer postgresql
/** The fleet server with PostgreSQL as companies run it. */
import { spawn } from "node:child_process";
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { deleteExpired } from "../../../host/fleet/background/retention.ts";
import { openPostgres, POOLS } from "../../../host/fleet/storage/database.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { silentLogger } from "../../../host/observe/logger.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { health, startFleet, telemetry } from "../../support/fleet/fleet.ts";
import { startPostgres, USER } from "../../support/fleet/postgres.ts";
import { until } from "../../support/until.ts";

const VALUES = "select value from fleet.readings order by 1";
const folder = scratchFolder();
const postgres = await startPostgres(["fsync=off", "wal_level=logical"]);
afterAll(() => postgres[Symbol.asyncDispose]());

async function connect(url: string) {
  const database = await openPostgres(url);
  onTestFinished(() => database.close());
  await until("it answers", () => database.query("select").then(Boolean, () => false));
  return database;
}

test("a user who owns only the schema works through PgBouncer, with all tables published", async () => {
  const [url, port] = [await postgres.create(), await freePort()];
  const { query } = await connect(url);
  await query("create publication everything for all tables; create role limited login");
  chmodSync(folder, 0o755);
  const lines = [
    "[databases]",
    `* = host=127.0.0.1 port=${postgres.port} user=limited`,
    "[pgbouncer]",
    "listen_addr = 127.0.0.1",
    `listen_port = ${port}`,
    "unix_socket_dir =",
    "auth_type = any",
    "pool_mode = transaction",
  ];
  writeFileSync(join(folder, "pool.ini"), lines.join("\n"));
  // A gateway of an earlier test may have tightened this process's umask.
  chmodSync(join(folder, "pool.ini"), 0o644);
  using _pooler = spawn("/usr/sbin/pgbouncer", ["pool.ini"], { ...USER, cwd: folder, stdio: "ignore" });
  const database = url.replace(`:${postgres.port}`, `:${port}`);
  await connect(database);
  const refusal = await startFleet({ database }).then(() => "", String);
  await query(/run: (.*)/.exec(refusal)?.[1] ?? refusal);
  await using fleet = await startFleet({ database });
  await fleet.deliver("north", [telemetry("a", 1), telemetry("b", 2, 1e12)]);
  await deleteExpired(fleet.database, { rawDays: 1, hourDays: 1 }, Date.now());
  expect(await fleet.column(VALUES)).toEqual([1]);
  expect(await fleet.column("table fleet.readings_other")).toEqual([]);
  for (const table of await fleet.column("select tablename from pg_tables where schemaname = 'fleet'"))
    await query(`delete from fleet.${table} where random() > 1`);
});

test("the start names everything that the database lacks", async () => {
  await postgres.query("create database latin encoding 'LATIN1' template template0");
  await postgres.query("alter database latin set default_transaction_read_only = on");
  await expect(startFleet({ database: `postgres://test@127.0.0.1:${postgres.port}/latin` })).rejects.toThrow(
    /read-only.*\n.*not UTF8/,
  );
});

test("of several hosts, the server uses the one that takes writes, and is not ready without one", async () => {
  await using second = await startPostgres(["fsync=off"]);
  const urlOf = (...ports: number[]) =>
    `postgres://test@${ports.map((port) => `127.0.0.1:${port}`)}/postgres`;
  const setReadOnly = async ({ query }: typeof second, value: string) => {
    await query(`alter system set default_transaction_read_only = ${value}`);
    await query("select pg_reload_conf()");
    await until(
      "it applies",
      async () => (await query("show transaction_read_only"))[0]?.transaction_read_only === value,
    );
  };
  onTestFinished(() => setReadOnly(postgres, "off"));
  await (await startFleet({ database: urlOf(second.port) }))[Symbol.asyncDispose]();
  await setReadOnly(second, "on");
  await using fleet = await startFleet(
    { database: urlOf(await freePort(), second.port, postgres.port) },
    { logger: silentLogger },
  );
  await fleet.deliver("north", [telemetry("a", 1)]);
  await setReadOnly(postgres, "on");
  await until("it is not ready", async () => (await fleet.ask("/readyz")).database === false);
  await setReadOnly(second, "off");
  using _repeating = setInterval(() => fleet.send("north", [telemetry("b", 2)]), 200);
  await until("the new primary has it", async () => (await second.query(VALUES)).length > 0);
  expect([await postgres.query(VALUES), await second.query(VALUES)]).toEqual([
    [{ value: 1 }],
    [{ value: 2 }],
  ]);
});

test("slow queries hold up neither the ingest nor the first page, and have a time limit", async () => {
  const database = await postgres.create();
  await using fleet = await startFleet({ database });
  const path = "/sites/north/api/devices/pump/telemetry?metric=flow&from=0000-01-01T00:00:00Z";
  const waiting = async () => (await postgres.query("select from pg_locks where not granted")).length;
  const slow = await (await connect(database)).transaction(async (query) => {
    await query("lock table fleet.readings");
    const asked = Array.from({ length: 25 }, () => fleet.ask(path));
    await until("the queries wait", async () => (await waiting()) >= POOLS.history.size);
    await fleet.deliver("south", [health()]);
    expect((await fleet.ask("/api/fleet/sites")).sites).toHaveLength(1);
    return asked;
  });
  for (const { status } of await Promise.all(slow)) expect(status).toBe(200);
  expect(await fleet.database.pool("history").query("show statement_timeout")).toEqual([
    { statement_timeout: "15s" },
  ]);
});
