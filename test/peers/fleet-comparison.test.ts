// @needs postgresql
/** A simulated site and the fleet server's PostgreSQL compare their data, and repair it by themselves. */
import { afterAll, expect, test } from "vitest";
import { openPostgres } from "../../host/fleet/storage/database.ts";
import { migrate } from "../../host/fleet/storage/migrations.ts";
import type { Reading } from "../../host/fleet/storage/write-readings.ts";
import type { GatewayHost } from "../../host/gateway/feature-api/feature.ts";
import { readAgain } from "../../host/gateway/services/forwarding/resend.ts";
import type { SimulatedNode } from "../../host/simulation/tools/site/node.ts";
import { BOARD } from "../support/boards/flash-world.ts";
import { status } from "../support/fleet/fleet.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { DISASTERS, outliveLogs } from "../support/lives/disasters.ts";
import { happen } from "../support/lives/events.ts";
import { Installation, METER } from "../support/lives/installation.ts";

const HOUR_MS = 3_600_000;
const postgres = await startPostgres(["fsync=off"]);
const database = await openPostgres(await postgres.create());
await migrate(database);
afterAll(() => database.close().then(() => postgres[Symbol.asyncDispose]()));

async function open(nodes: number, options: Installation["options"] = {}) {
  const site = await Object.assign(new Installation(1, nodes), { options }).openWith(database);
  await site.compared();
  return site;
}

async function problemsOf(site: Installation): Promise<string[]> {
  await site.finish();
  return site.ledger.problemsOf((await site.fleet?.readings()) ?? []);
}

async function wholeLog(node: SimulatedNode): Promise<object[]> {
  const host = node.host as GatewayHost;
  const all: object[] = [];
  for (let offset = 0, last = host.projection.applied; offset <= last;) {
    const { messages, next } = await readAgain(host, { offset, last, fromMs: 0 });
    all.push(...messages.map(({ json }) => JSON.parse(json)));
    offset = next;
  }
  return all;
}

function deliver({ fleet }: Installation, messages: readonly object[]): void {
  fleet?.receive(Buffer.from(JSON.stringify({ messages })));
}

/** The logger publishes readings with their own times. */
async function publishAt(site: Installation, timesMs: readonly number[], n = 0.5): Promise<void> {
  const logger = site.broker.connect({ clientId: "logger" });
  for (const at of timesMs) logger.publish("meter/a", Buffer.from(JSON.stringify({ n, at })), { qos: 1 });
  await site.pass(3000);
}

test.each(Object.entries(DISASTERS))("nothing is lost or stored twice when %s", async (_name, disaster) => {
  const site = await open(1);
  await disaster(site);
  expect(await problemsOf(site)).toEqual([]);
});

test("readings that the forwarder has only from another node's history arrive too", async () => {
  const site = await open(2);
  const other = site.nodes.find((node) => node !== site.forwarder) as SimulatedNode;
  await site.serveAt(other);
  site.cutOff(other);
  await site.pass(20_000);
  await outliveLogs(site, [other]);
  site.kill(other);
  await site.start(other);
  site.heal();
  await site.serveAt(other);
  expect(await problemsOf(site)).toEqual([]);
  expect(await site.fleet.query("select from fleet.readings where is_repaired")).not.toEqual([]);
});

test("a message that arrives after its readings were repaired adds nothing, and nor does a repeated repair", async () => {
  const site = await open(1);
  site.uplink.setUp(false);
  await site.pass(10_000);
  const late = await wholeLog(site.node(0));
  await outliveLogs(site);
  await site.finish();
  deliver(
    site,
    site.messages.filter((message) => Object(message).step === "add"),
  );
  deliver(
    site,
    late.map((message) => ({ ...message, otherId: undefined })),
  );
  expect(await problemsOf(site)).toEqual([]);
});

test("equal readings are repaired as often as they are missing, also across pages and hours", async () => {
  const site = await open(1);
  const nowMs = site.world.nowMs;
  const timesMs = Array.from({ length: 600 }, (_, at) => nowMs - 200_000 - Math.floor(at / 3) * 20_000);
  await publishAt(
    site,
    timesMs.filter((_, at) => at % 3 === 0),
  );
  site.uplink.setUp(false);
  await publishAt(
    site,
    timesMs.filter((_, at) => at % 3 !== 0),
  );
  await outliveLogs(site);
  await site.finish();
  const stored = (await site.fleet.readings()).filter(({ device }) => device === METER);
  expect(stored.map(({ timeMs }) => timeMs).sort()).toEqual(timesMs.sort());
});

test.each(["before", "after"])("a clock is put right %s the repair", async (when) => {
  const site = await open(1);
  site.kill(site.node(0));
  await site.start(site.node(0), 5 * HOUR_MS);
  await site.pass(15_000);
  site.uplink.setUp(false);
  if (when === "before") site.stepClocks(-5 * HOUR_MS);
  await DISASTERS["an outage outlasts the log"](site);
  await site.finish();
  if (when === "after") site.stepClocks(-5 * HOUR_MS);
  expect(await problemsOf(site)).toEqual([]);
});

test("readings that the server has at other times are reported, and not added", async () => {
  const site = await open(1);
  await site.finish();
  await site.fleet.query("update fleet.readings set time = time + interval '5 hours'");
  await site.fleet.query("update fleet.closed_hours set hour = hour + interval '5 hours'");
  await site.fleet.query("update fleet.latest set open_hour = open_hour + interval '5 hours'");
  await happen(site, "the power fails");
  const problems = await problemsOf(site);
  expect(problems.filter((problem) => !/late/.test(problem))).toEqual([]);
  expect(site.alerts()).toContain(`lacks ${problems.length} readings of ${BOARD} in 1 hour`);
});

test("what the history no longer has is reported once, in readings and hours", async () => {
  const site = await open(1);
  await site.finish();
  site.uplink.setUp(false);
  // Fewer readings would be kept in the place of their roll-ups, and so would not expire.
  await publishAt(
    site,
    Array.from({ length: 150 }, (_, at) => Date.UTC(2025, 11, 26, at < 80 ? 0 : 1) + at),
  );
  await outliveLogs(site);
  const node = site.node(0);
  // A shutdown merges the recent readings, and the next run deletes those that have expired.
  await site.world.clock.finish(node.stop());
  await site.start(node);
  await site.pass(700_000);
  await site.finish();
  expect(site.alerts()).toContain(
    `lacks 150 readings of ${METER} in 2 hours (2025-12-26 00:00 to 2025-12-26 02:00 UTC)`,
  );
  expect(await site.fleet.query("select readings from fleet.gaps order by hour")).toEqual([
    { readings: 80 },
    { readings: 70 },
  ]);
  // The counter begins again at each start.
  const unrepaired = async () =>
    Number(
      /^tardigrade_forward_unrepaired_total (\d+)/m.exec(
        (await node.running?.metrics.metricsText()) ?? "",
      )?.[1] ?? 0,
    );
  expect(await unrepaired()).toBe(150);
  await happen(site, "the power fails");
  await DISASTERS["an outage outlasts the log"](site);
  await site.finish();
  expect(await unrepaired()).toBe(0);
});

test("with another store for raw readings, a missing hour is repaired, and a partial one is reported", async () => {
  const stored: Reading[] = [];
  const site = await new Installation(1, 1).openWith(database, async (readings) => {
    stored.push(...readings.filter(({ of }) => of.device === METER));
    return new Map();
  });
  const timesMs = [0, 60_000, HOUR_MS, HOUR_MS + 60_000].map((ms) => Date.UTC(2025, 11, 31) + ms);
  await publishAt(site, timesMs.slice(0, 1));
  await site.finish();
  site.uplink.setUp(false);
  await publishAt(site, timesMs.slice(1));
  await outliveLogs(site);
  await site.finish();
  expect(stored.map(({ timeMs }) => timeMs)).toEqual(timesMs.toSpliced(1, 1));
  expect(site.alerts()).toContain(`lacks 1 readings of ${METER} in 1 hour`);
});

test("a difference that nobody has noticed is found by the next regular round", async () => {
  const site = await open(1, { retentionMs: { raw: HOUR_MS } });
  await site.finish();
  for (const table of ["readings", "closed_hours", "latest"])
    await site.fleet.query(`delete from fleet.${table}`);
  await site.pass(HOUR_MS / 4);
  expect(await problemsOf(site)).toEqual([]);
});

test("after a restore, another node continues from the position of the former forwarder", async () => {
  const site = await open(2);
  await site.pass(70_000);
  const backup = await site.fleet.backUp();
  await site.pass(5000);
  const former = site.forwarder as SimulatedNode;
  site.kill(former);
  await site.start(former);
  await site.serveAt(former);
  await site.finish();
  await site.fleet.restore(backup);
  site.messages.length = 0;
  expect(await problemsOf(site)).toEqual([]);
  expect(site.forwarder).not.toBe(former);
  expect(await site.fleet.query("select from fleet.readings where is_repaired")).toEqual([]);
  expect(site.forwardedReadings.length).toBeLessThan(site.ledger.entries.length - 50);
});

test("devices and alerts that the site does not know are removed", async () => {
  const site = await open(1);
  const alertOf = (id: string) => ({
    type: "alert",
    alert: { id, severity: "error", message: "", raisedMs: 1.5 },
  });
  const ghosts = Array.from({ length: 200 }, (_, at) => status(`ghost-${at}`, { timeMs: 1 }));
  deliver(site, [
    ...ghosts,
    ...ghosts.slice(0, 15).map(({ device }) => alertOf(device)),
    alertOf("fleet SITE_SILENT"),
  ]);
  await happen(site, "the power fails");
  await site.finish();
  expect(await site.fleet.query("select from fleet.devices where presence <> 'removed'")).toHaveLength(2);
  expect(
    await site.fleet.query("select id from fleet.alerts where cleared is null and raised < '2000-01-01'"),
  ).toEqual([{ id: "fleet SITE_SILENT" }]);
});

test("a status that a comparison repairs has the details that reports need", async () => {
  const site = await open(1);
  await publishAt(site, [site.world.nowMs]);
  await site.finish();
  await site.fleet.query("update fleet.devices set presence = 'offline'");
  // A step of the clock begins a comparison.
  site.stepClocks(HOUR_MS);
  await site.pass(5000);
  await site.compared();
  expect(
    await site.fleet.query(
      "select status ? 'meanings' as has from fleet.devices where presence <> 'offline'",
    ),
  ).toEqual([{ has: true }, { has: true }]);
});

test("a message that a site has stored in both formats of its log counts once", async () => {
  const site = await open(2);
  // Without a context, a record has the format of 0.3.0.
  const appender = site.node(0).host?.appender ?? expect.unreachable();
  const append = appender.append.bind(appender);
  appender.append = (body, options) => append(body, { ...options, context: undefined });
  site.cutOff(site.node(0));
  site.isBoardDeaf = true;
  await site.pass(4000);
  await site.serveAt(site.node(1));
  site.isBoardDeaf = false;
  await site.drain();
  site.heal();
  await site.finish();
  for (const node of site.nodes) {
    const messages = await wholeLog(node);
    const ids = new Set(messages.flatMap((one) => ("readings" in one ? Object(one).id : [])));
    expect(ids.size).toBeGreaterThan(site.ledger.entries.length);
    deliver(site, messages);
    expect(await problemsOf(site)).toEqual([]);
    await site.fleet.restore();
  }
});

test.each(["forwarded", "lost", "in another store"])(
  "edits of the history reach the server when they are %s",
  async (way) => {
    const sink = way === "in another store" ? async () => new Map() : undefined;
    const site = await new Installation(1, 1).openWith(database, sink);
    const series = { device: METER, metric: "n" };
    const hourMs = Date.UTC(2025, 11, 31);
    await publishAt(
      site,
      [1, 2, 3, HOUR_MS + 1].map((ms) => hourMs + ms),
    );
    await site.finish();
    if (way === "lost") site.uplink.setUp(false);
    await site.simulated.request("history/delete", {
      ...series,
      fromMs: hourMs + 3,
      toMs: hourMs + 9 * HOUR_MS,
    });
    await site.simulated.request("history/import", { ...series, rows: [[hourMs + 5, 7]] });
    await site.simulated.request("history/import", {
      ...series,
      resolution: "hour",
      rows: [[hourMs + 2 * HOUR_MS, 2, 1, 3, 10]],
    });
    if (way === "lost") await outliveLogs(site);
    await site.finish();
    // A node that has not heard of the deletion sends an old reading, in a message and as a repair.
    const old = { metric: "n", unit: "", timeMs: hourMs + HOUR_MS + 1, value: 0.5 };
    deliver(site, [{ type: "telemetry", id: "again", device: METER, readings: [old] }]);
    deliver(site, [
      {
        type: "compare",
        number: 1,
        step: "add",
        ...series,
        unit: "",
        isTimeEstimated: false,
        points: [[hourMs + 3, 0.5, 1]],
      },
    ]);
    await site.pass(1000);
    const hours =
      await site.fleet.query(`select count, sum, max from fleet.hourly join fleet.latest using (series)
    where device = '${METER}' and hour < '2025-12-31 12:00Z' order by hour`);
    expect(hours).toEqual([
      { count: 3, sum: 8, max: 7 },
      { count: 10, sum: 20, max: 3 },
    ]);
    const raw = (await site.fleet.readings()).filter(({ timeMs }) => timeMs < hourMs + 9 * HOUR_MS);
    expect(raw.map(({ timeMs }) => timeMs - hourMs).sort()).toEqual(sink ? [] : [1, 2, 5]);
    expect(site.alerts()).not.toContain("lacks");
  },
);
