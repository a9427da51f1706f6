// @needs postgresql
/** A site keeps its history and its open alerts through a new name or a new password. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { judgeSites, noteListening } from "../../../host/fleet/background/site-watch.ts";
import { readTopic } from "../../../host/fleet/identity/names.ts";
import { addSite } from "../../../host/fleet/identity/sites.ts";
import { answer } from "../../../host/fleet/ingest/comparison.ts";
import { writeMessages } from "../../../host/fleet/ingest/write-messages.ts";
import { sortMessages } from "../../../host/fleet/storage/messages.ts";
import { systemClock } from "../../../host/io/clock.ts";
import type { Clock } from "../../../host/io/seams.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { fleetCommand } from "../../support/fleet/command.ts";
import { health, startFleet, status, telemetry } from "../../support/fleet/fleet.ts";
import { startHook } from "../../support/fleet/hook.ts";
import { startPostgres } from "../../support/fleet/postgres.ts";
import { startUplinkSite } from "../../support/uplink/site.ts";

type Fleet = Awaited<ReturnType<typeof startFleet>>;
const folder = scratchFolder();
const postgres = await startPostgres(["fsync=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());
const poll = <T>(read: () => T) => expect.poll(read, { timeout: 60_000 });
const real = systemClock();
/** The chores run ten times as often. */
const clock: Clock = {
  wallMs: () => real.wallMs(),
  monotonicMs: () => real.monotonicMs(),
  alarm: (ms, ...rest) => real.alarm(ms <= 1000 ? ms / 10 : ms, ...rest),
};
const alert = (code: string, more = {}) => ({
  type: "alert",
  alert: { id: code, code, severity: "critical", message: "Wet.", raisedMs: 1, ...more },
});
const startMs = Date.now();
const reading = (n: number) => telemetry(`pump/1/${n}/a`, n, startMs + n);
const event = (id: string) => ({ type: "log", id, device: "pump" });
const values = (fleet: Fleet) => fleet.column("select value from fleet.readings order by 1");
const rename = (fleet: Fleet, site: string, name: string, merge?: true) =>
  fleet.ask(`PATCH /api/fleet/sites/${site}`, { name, merge });

async function ownAlerts(fleet: Fleet) {
  await noteListening(fleet.database.query, true);
  await fleet.column("update fleet.chores set done = now() - interval '1 hour' where name = 'deaf'");
  await judgeSites(fleet.database);
  return fleet.column(
    "select site || ' ' || (alert->>'code') from fleet.alerts where cleared is null and id like 'fleet %'",
  );
}

test("a renamed site keeps its history, alerts, users and receivers, and nobody gets its old name", async () => {
  await using hook = await startHook();
  const names = ["north", "harbour"];
  const viewers = names.map((name) => ({
    name,
    role: "viewer" as const,
    sites: [name],
    token: name.repeat(8),
  }));
  await using fleet = await startFleet(
    {
      database: await postgres.create(),
      users: [{ name: "ada", role: "admin", token: "a".repeat(32) }, ...viewers],
      alerts: { receivers: names.map((name) => hook.receiver(name, { sites: [name] })) },
    },
    { clock },
  );
  await fleet.deliver("south", [health()]);
  await fleet.deliver("north", [health(), reading(1), alert("WATER_LEAK")]);
  await poll(() => hook.told("north")).toHaveLength(1);
  await addSite(fleet.database.query, "harbour");
  expect(await rename(fleet, "north", "harbour")).toMatchObject({ site: "north", sendsAs: "north" });
  await fleet.deliver("harbour", []);
  await fleet.deliver("north", [reading(2)]);
  await fleet.deliver("harbour", [health(), status("pump"), reading(2), reading(3), alert("WATER_LEAK")]);
  for (const { token } of viewers)
    await poll(() => fleet.ask("/sites/harbour/api/fleet/sites", undefined, token)).toMatchObject({
      sites: [{ site: "north", name: "harbour", sendsAs: "harbour", openAlerts: 1 }],
    });
  expect((await fleet.ask("/api/fleet/devices?text=harb")).devices).toHaveLength(1);
  await fleet.deliver("harbour", [alert("SMOKE")]);
  await poll(() => hook.told("harbour")).toContain("harbour SMOKE firing");
  await fleet.deliver("harbour", [alert("WATER_LEAK", { clearedMs: 2 })]);
  await poll(() => hook.told("north")).toEqual([
    "north WATER_LEAK firing",
    "harbour SMOKE firing",
    "north WATER_LEAK resolved",
  ]);

  const stranger = [sortMessages("north", [health(), reading(9)])];
  expect((await fleet.database.transaction((query) => writeMessages(query, stranger))).accepted.size).toBe(0);
  expect(await ownAlerts(fleet)).toEqual(["north SITE_NAME_REUSED"]);
  await expect(addSite(fleet.database.query, "north")).rejects.toThrow("belongs to the site harbour");
  for (const name of [...names, "No"])
    expect(await rename(fleet, "south", name, true)).toMatchObject({ status: 400 });
  await rename(fleet, "harbour", "north");
  await fleet.deliver("north", [health(), reading(4)]);
  expect(await values(fleet)).toEqual([1, 2, 3, 4]);
});

test.each(["view", "table"] as const)(
  "a merge stores nothing twice and resolves nothing, with hourly as a %s",
  async (hourly) => {
    await using hook = await startHook();
    const alerts = { receivers: [hook.receiver("all")] };
    await using fleet = await startFleet({ database: await postgres.create(), hourly, alerts }, { clock });
    const both = [health(), status("pump"), alert("WATER_LEAK"), reading(2), event("a")];
    const later = [reading(3), { ...reading(3), id: "equal" }, event("b")];
    await fleet.deliver("north", [reading(1), ...both]);
    await fleet.deliver("harbour", [...both, ...later, telemetry("expired", 100, startMs - 86_400_000)]);
    await fleet.column("delete from fleet.readings where value = 100");
    await poll(() => hook.told("all")).toHaveLength(2);
    expect((await rename(fleet, "north", "harbour")).error.message).toContain("--merge");
    expect(await rename(fleet, "north", "harbour", true)).toMatchObject({ sendsAs: "harbour" });
    for (const again of [[], later]) {
      await fleet.deliver("harbour", again);
      expect(await values(fleet)).toEqual([1, 2, 3, 3]);
      expect(await fleet.column("select sum(sum) from fleet.hourly")).toEqual([109]);
      expect(await fleet.column("select site from fleet.events")).toEqual(["north", "north"]);
    }
    expect((await fleet.ask("/api/fleet/sites")).sites).toMatchObject([{ name: "harbour", openAlerts: 1 }]);
    await fleet.deliver("harbour", [alert("SMOKE")]);
    await poll(() => hook.told("all")).toContain("harbour SMOKE firing");
    expect(
      await fleet.column(
        "select key from fleet.records where kind = 'alerts' and value->>'state' = 'resolved'",
      ),
    ).toEqual([]);
    expect(hook.told("all").join()).not.toContain("resolved");
  },
);

test("after a merge, a job that waited for the old name does not undo a later one", async () => {
  await using fleet = await startFleet({ database: await postgres.create() });
  for (const site of ["north", "harbour"]) await fleet.deliver(site, [health()]);
  await fleet.column(
    `insert into fleet.jobs (request, waves, created_by, is_stopped) select '{}', '{1}', 'ada', true from generate_series(1, 3)`,
  );
  await fleet.column(`insert into fleet.job_sites values (1, 'north', 'waiting'), (2, 'north', 'waiting'),
    (2, 'harbour', 'done'), (3, 'harbour', 'waiting')`);
  await fleet.column(
    `insert into fleet.records values ('generation', 'harbour', '[{"epoch":"e","number":7}]')`,
  );
  await rename(fleet, "north", "harbour", true);
  expect(await fleet.column("select state from fleet.job_sites where site = 'north' order by job")).toEqual([
    "done",
    "done",
    "waiting",
  ]);
  expect(
    await fleet.column("select value from fleet.records where kind = 'generation' and key = 'north'"),
  ).toEqual([[{ epoch: "e", number: 7 }]]);
});

test("a site that reports another's log gets nothing of it, and is a copy once the other reports", async () => {
  await using fleet = await startFleet({ database: await postgres.create() });
  const heartbeat = health({ compares: true, log: "k3x", position: "k3x:10" });
  const begin = () =>
    answer(
      { type: "compare", number: 1, step: "begin" },
      { ...fleet.database, site: "copy", sink: undefined, keptMs: 0 },
    );
  await fleet.deliver("north", [heartbeat, reading(1)]);
  await fleet.deliver("copy", [heartbeat, reading(2)]);
  await fleet.column("update fleet.sites set last_seen = now() - interval '1 hour' where site = 'north'");
  expect(await begin()).toMatchObject({ resendFrom: null });
  expect(await ownAlerts(fleet)).toContain("copy SITE_DUPLICATE");
  expect(await fleet.column("select site || value from fleet.latest order by 1")).toEqual([
    "copy2",
    "north1",
  ]);
  await fleet.column("update fleet.sites set last_seen = now() + interval '1 minute'");
  expect(await begin()).toMatchObject({ resendFrom: "" });
  expect(await ownAlerts(fleet)).toEqual([]);
});

test("a gateway delivers its open batches under the new name, and survives a restore from before", {
  timeout: 180_000,
}, async () => {
  const database = await postgres.create();
  await using first = await startFleet({ database });
  const start = (site: string, { brokerUrl: url }: Fleet) =>
    startUplinkSite(
      { preset: "fleet", url, requests: "operator", batch: { waitMs: 10 } },
      { site, data: join(folder, "site") },
    );
  let backup: string;
  {
    await using site = await start("north", first);
    await site.publish("s/d0", { n: 1 });
    await poll(() => values(first)).toEqual([1]);
    backup = await postgres.copy(database);
    await first.column("update fleet.sites set retired = now()");
    await site.publish("s/d0", { n: 2 });
    await poll(() => site.gateway.info().forwarder?.backlogBytes).toBe(0);
  }
  await first.column("update fleet.sites set retired = null");
  await rename(first, "north", "harbour");
  {
    await using site = await start("harbour", first);
    await poll(() => site.gateway.info().forwarder?.forwarded).toBeGreaterThan(0);
    await poll(() => values(first)).toEqual([1, 2]);
    await poll(() => first.ask("/sites/north/api/silences")).toMatchObject({ status: 200 });
  }
  await using restored = await startFleet({ database: backup });
  await using site = await start("harbour", restored);
  await site.publish("s/d0", { n: 3 });
  await poll(() =>
    restored.column("select site from fleet.sites where compared_until is not null"),
  ).toContain("harbour");
  await poll(() => values(restored)).toEqual([1, 3]);
  await rename(restored, "north", "harbour", true);
  await site.publish("s/d0", { n: 4 });
  await poll(() => values(restored)).toEqual([1, 2, 3, 4]);
});

test("the commands change the broker's log-ins, and leave the alerts open", async () => {
  const database = await postgres.create();
  const config = join(folder, "fleet.yaml");
  const passwords = join(folder, "passwords");
  await using fleet = await startFleet({ database });
  writeFileSync(config, JSON.stringify({ database, mqtt: { url: fleet.brokerUrl, username: "fleet" } }));
  writeFileSync(passwords, "fleet:x\n");
  const run = async (line: string) => {
    await fleetCommand(`${line} --passwords ${passwords}`, config);
    return Object.fromEntries(
      readFileSync(passwords, "utf8")
        .trim()
        .split("\n")
        .map((one) => one.split(":")),
    );
  };
  const { north } = await run("add north");
  await fleet.deliver("north", [health(), alert("WATER_LEAK")]);
  await expect(run("rename north fleet")).rejects.toThrow("own user");
  expect(await run("rename north harbour")).toEqual({ fleet: "x", north, harbour: north });
  expect(await run("password harbour")).toEqual({ fleet: "x", harbour: expect.not.stringContaining(north) });
  expect((await fleetCommand("sites", config)).sites).toMatchObject([{ state: "ok", openAlerts: 1 }]);
  expect(await run("retire north")).toEqual({ fleet: "x" });
  await expect(run("password harbour")).rejects.toThrow("is retired");
});

test("a site before 0.7.0 gets no confirmation and no request, and its data counts once it is upgraded", async () => {
  await using fleet = await startFleet({ database: await postgres.create() });
  const { query, transaction } = fleet.database;
  const isConfirmed = async (...messages: object[]) =>
    (await transaction((own) => writeMessages(own, [sortMessages("north", messages)]))).accepted.has("north");
  const stored = () => query("select value from fleet.readings");
  const reading = telemetry("a", 1);
  expect([await isConfirmed(health({ version: "0.6.0" }), reading), await isConfirmed(reading)]).toEqual([
    false,
    false,
  ]);
  await expect(readTopic(query, "north")).rejects.toThrow("Upgrade the site to 0.7.0 or later.");
  expect([await stored(), await ownAlerts(fleet)]).toEqual([[], ["north SITE_OUTDATED"]]);
  expect([await isConfirmed(health({ version: "0.7.0" })), await isConfirmed(reading)]).toEqual([true, true]);
  expect([await stored(), await ownAlerts(fleet), await readTopic(query, "north")]).toEqual([
    [{ value: 1 }],
    [],
    "north",
  ]);
});
