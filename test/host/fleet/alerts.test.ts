// @needs postgresql
/** The fleet's alerts reach the right people, once. */
import { connectAsync } from "mqtt";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { LeasedRecords } from "../../../host/fleet/alerts/records.ts";
import { judgeSites, noteListening } from "../../../host/fleet/background/site-watch.ts";
import { addSite, retireSite } from "../../../host/fleet/identity/sites.ts";
import { writeMessages } from "../../../host/fleet/ingest/write-messages.ts";
import { openPostgres } from "../../../host/fleet/storage/database.ts";
import { sortMessages } from "../../../host/fleet/storage/messages.ts";
import { migrate } from "../../../host/fleet/storage/migrations.ts";
import { systemClock } from "../../../host/io/clock.ts";
import type { Clock } from "../../../host/io/seams.ts";
import { health, startFleet, status } from "../../support/fleet/fleet.ts";
import { startHook } from "../../support/fleet/hook.ts";
import { startPostgres } from "../../support/fleet/postgres.ts";

const postgres = await startPostgres(["fsync=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());
const poll = <T>(read: () => T) => expect.poll(read, { timeout: 30_000 });
const leak = (id: string, more = {}) => ({
  type: "alert",
  alert: {
    id,
    code: "WATER_LEAK",
    severity: "critical",
    message: "Wet.",
    raisedMs: 1,
    devices: [id],
    ...more,
  },
});
let aheadMs = 0;
const real = systemClock();
/** The chores run ten times as often, and the test can let minutes pass. */
const clock: Clock = {
  wallMs: () => real.wallMs(),
  monotonicMs: () => real.monotonicMs() + aheadMs,
  alarm: (ms, ...rest) => real.alarm(ms <= 1000 ? ms / 10 : ms, ...rest),
};

test("alerts are routed by site and tag, silenced, acknowledged and escalated, also after a takeover", async () => {
  await using hook = await startHook();
  const receivers = [
    hook.receiver("all"),
    hook.receiver("region", { sites: ["north"] }),
    hook.receiver("plumber", { tag: "cellar" }),
    hook.receiver("boss", { afterMinutes: 30 }),
  ];
  const config = {
    database: await postgres.create(),
    alerts: { receivers },
    heartbeat: { url: `${hook.url}/watchdog` },
  };
  await using first = await startFleet(config, { clock });
  await poll(() => hook.told("watchdog")).toHaveLength(1);
  await using second = await startFleet(config, { clock });
  for (const site of ["north", "south", "west"])
    await second.deliver(site, [health(), status("a"), status("b", { tags: ["cellar"] })]);
  expect(await second.ask("POST /api/silences", { match: { site: "wset" }, forMs: 3_600_000 })).toMatchObject(
    { status: 400 },
  );
  const silence = await second.ask("POST /api/silences", { match: { site: "west" }, forMs: 3_600_000 });
  await second.deliver("west", [leak("a")]);
  await second.deliver("north", [leak("a"), leak("b", { state: "maintenance" })]);
  await second.deliver("south", [leak("b"), leak("odd", { values: 7, sinceMs: 1e300, severity: "info" })]);
  const [north, south, west] = ["north", "south", "west"].map((site) => `${site} WATER_LEAK firing`);
  const all = () => receivers.map(({ name }) => hook.told(name));
  await poll(all).toEqual([[north, south], [north], [south], []]);
  expect((await second.ask("/api/fleet/sites")).sites[0]).toMatchObject({
    state: "ok",
    severity: "critical",
    worstAlert: "Wet.",
  });
  expect(await second.ask("POST /api/alerts/acknowledge", { id: "north/a" })).toMatchObject({
    state: "acknowledged",
  });
  await first.close();
  await poll(() => hook.told("watchdog")).toHaveLength(2);
  aheadMs += 31 * 60_000;
  await poll(() => hook.told("boss")).toEqual([south]);
  await second.ask(`DELETE /api/silences/${silence.id}`);
  await poll(() => hook.told("all")).toEqual([north, south, west]);
  await second.deliver("south", [leak("b", { clearedMs: 2 })]);
  const over = "south WATER_LEAK resolved";
  await poll(all).toEqual([[north, south, west, over], [north], [south, over], [south, over]]);
});

test("a short gap wakes nobody, and an acknowledgement runs out although its site says nothing more", async () => {
  await using hook = await startHook();
  const receivers = [hook.receiver("phone", { repeatMinutes: 30 })];
  await using fleet = await startFleet(
    { database: await postgres.create(), alerts: { receivers } },
    { clock },
  );
  const updates = () => hook.received.map(({ alert, update = "first" }) => `${alert.id} ${update}`);
  const stateOf = async (id: string) =>
    (await fleet.ask("/api/alerts")).alerts.find((one: { id: string }) => one.id === id).state;
  const blind = leak("probe", { code: "MODBUS_SILENT", blindRules: ["Low oxygen"] });
  await fleet.deliver("north", [health(), blind, leak("a", { effects: ["The pump is off"] })]);
  await poll(updates).toEqual(["a first"]);
  expect(hook.received[0]?.alert.effects).toEqual(["The pump is off"]);
  await fleet.deliver("north", [{ ...blind, alert: { ...blind.alert, clearedMs: 60_000 } }]);
  await fleet.deliver("north", [leak("a", { state: "acknowledged" })]);
  await poll(() => fleet.ask("/api/alerts/quiet")).toMatchObject({ quiet: [{ by: "the site" }] });
  aheadMs += 61 * 60_000;
  await poll(updates).toEqual(["a first", "a reminder"]);
  expect(await stateOf("north/a")).toBe("raised");
  await fleet.ask("POST /api/alerts/acknowledge", { id: "north/a", forMs: 600_000 });
  await poll(() => fleet.ask("/api/alerts/quiet")).toMatchObject({
    quiet: [{ untilMs: expect.any(Number) }],
  });
  aheadMs += 11 * 60_000;
  await poll(updates).toEqual(["a first", "a reminder", "a reminder"]);
  expect(await stateOf("north/a")).toBe("raised");
});

test("a site's acknowledgement lasts as long here, whatever its clock says, and the later one counts", async () => {
  const HOUR = 3_600_000;
  await using hook = await startHook();
  const database = await postgres.create();
  const receivers = [hook.receiver("phone", { repeatMinutes: 30 })];
  await using fleet = await startFleet({ database, alerts: { receivers } }, { clock });
  const alertNow = async () => (await fleet.ask("/api/fleet/alerts")).alerts[0];
  const hours = async () => Math.round(((await alertNow()).acknowledgedUntilMs - Date.now()) / HOUR);
  // These come from a site whose clock says 1970.
  const acknowledge = (atHour: number, untilHour: number) =>
    fleet.deliver("north", [
      {
        ...leak("a", { state: "acknowledged", acknowledgedUntilMs: untilHour * HOUR }),
        timeMs: atHour * HOUR,
      },
    ]);
  await fleet.deliver("north", [health(), leak("a")]);
  await poll(() => hook.received).toHaveLength(1);
  await acknowledge(1, 9);
  await poll(hours).toBe(8);
  aheadMs += 2 * HOUR;
  await acknowledge(3, 9);
  await acknowledge(3, 27);
  await poll(hours).toBe(24);
  await acknowledge(4, 27);
  await fleet.ask("POST /api/alerts/acknowledge", { id: "north/a", forMs: 2 * HOUR });
  await acknowledge(4, 6);
  await poll(hours).toBe(2);
  const { history, siteAcknowledgement } = await alertNow();
  const steps = history.filter(({ step }: { step: string }) => step === "acknowledged");
  expect([steps.length, siteAcknowledgement, hook.received.length]).toEqual([3, undefined, 1]);
  aheadMs += 2.1 * HOUR;
  await poll(() => hook.received).toHaveLength(2);
  expect((await alertNow()).state).toBe("raised");
});

test("an acknowledgement waits for a silent site, and covers no device that joins", async () => {
  await using fleet = await startFleet({ database: await postgres.create() }, { clock });
  const site = await connectAsync(fleet.brokerUrl);
  onTestFinished(() => site.endAsync(true));
  const asked: object[] = [];
  site.on("message", (topic, payload) => {
    const { transaction, id, comment, seen } = JSON.parse(String(payload));
    asked.push({ id, comment, seen });
    // It answers as version 0.7.0 does, which does not know `seen`.
    const answer = seen
      ? { status: "error", error: { code: "REQUEST_INVALID", message: "No." } }
      : { status: "ok", data: {} };
    site.publish(topic.replace("request", "response"), JSON.stringify({ transaction, ...answer }));
  });
  await site.subscribeAsync("tardi/north/bridge/request/alert/acknowledge");
  const heartbeat = health({ requests: "operator" });
  const alertNow = async () =>
    (await fleet.ask("/api/alerts")).alerts.find((one: { id: string }) => one.id === "north/a");
  const wet = (devices: string[], more = {}) =>
    leak("a", { severity: "error", devices, deviceCount: devices.length, ...more });
  await fleet.deliver("north", [heartbeat, wet(["a"])]);
  await fleet.column("update fleet.sites set last_seen = now() - interval '1 hour'");
  const seen = { raisedMs: 1, devices: ["a"], deviceCount: 1 };
  const answer = { id: "a", comment: "Coming", seen };
  expect(await fleet.ask("POST /sites/north/api/alerts/acknowledge", answer)).toMatchObject({
    state: "acknowledged",
  });
  expect(asked).toEqual([]);
  await fleet.deliver("north", [heartbeat]);
  await poll(() => fleet.column("select acknowledged ? 'isOwed' from fleet.alerts where id = 'a'")).toEqual([
    false,
  ]);
  expect(asked).toEqual([answer, { ...answer, seen: undefined }]);

  await fleet.deliver("north", [wet(["a", "b"])]);
  await poll(async () => (await alertNow()).history.at(-1)).toMatchObject({ step: "raised", update: "grew" });
  expect((await alertNow()).state).toBe("raised");
  await fleet.deliver("north", [wet(["a", "b"], { state: "acknowledged" })]);
  await poll(async () => (await alertNow()).history.at(-1)).toMatchObject({
    step: "acknowledged",
    by: "the site",
  });
  expect((await alertNow()).state).toBe("acknowledged");
  await fleet.deliver("north", [wet(["a", "b"], { clearedMs: 2 })]);
  const note = { id: "north/a", comment: "Dry", seen: { ...seen, devices: ["north/a"] } };
  expect((await fleet.ask("POST /api/alerts/acknowledge", note)).history.at(-1)).toMatchObject({
    comment: "Dry",
  });
});

test("a receiver with a tag gets a site's words only if they tell of nothing but its devices", async () => {
  await using hook = await startHook();
  const receivers = [hook.receiver("acme", { tag: "acme" })];
  await using fleet = await startFleet(
    { database: await postgres.create(), alerts: { receivers } },
    { clock },
  );
  await fleet.deliver("north", [health(), status("a", { tags: ["acme"] }), status("birch")]);
  const of = (id: string, more: object) =>
    leak(id, { devices: ["a"], deviceCount: 1, summary: "birch is wet", ...more });
  await fleet.deliver("north", [
    of("own", { summary: "a is wet", reads: [] }),
    of("birch", { devices: ["birch", "a"], deviceCount: 2, reads: [] }),
    of("across", { reads: ["birch"] }),
    of("old", {}),
  ]);
  await poll(() => hook.received.map(({ alert }) => alert.summary).sort()).toEqual([
    ...Array(3).fill("a has WATER_LEAK"),
    "a is wet",
  ]);
  expect(JSON.stringify(hook.received)).not.toContain("birch");
});

test("an instance that stops during a renewal leaves no lease behind", async () => {
  const database = await openPostgres(await postgres.create());
  onTestFinished(() => database.close());
  await migrate(database);
  const slowToRenew: typeof database.query = async (sql, values) => {
    if (sql.startsWith("insert")) await database.query("select pg_sleep(0.3)");
    return database.query(sql, values);
  };
  const first = new LeasedRecords(slowToRenew, real);
  await Promise.all([first.renew(), first.release()]);
  const second = new LeasedRecords(database.query, real);
  await second.renew();
  expect(second.leads).toBe(true);
});

test("an alert that began and ended while its site was cut off is sent once", async () => {
  await using hook = await startHook();
  await using fleet = await startFleet(
    { database: await postgres.create(), alerts: { receivers: [hook.receiver("all")] } },
    { clock },
  );
  await fleet.deliver("north", [health()]);
  const over = { clearedMs: Date.now() + 1000, isNews: true };
  const ended = [
    leak("a", over),
    leak("silenced", { clearedMs: over.clearedMs }),
    leak("from-before-it-joined", { ...over, clearedMs: 2 }),
    leak("brief", { ...over, severity: "error", raisedMs: Date.now() }),
  ];
  await fleet.deliver("north", ended);
  await poll(() => hook.told("all")).toEqual(["north WATER_LEAK resolved"]);
  await fleet.deliver("north", [...ended, leak("b", { code: "SMOKE" })]);
  await poll(() => hook.told("all")).toHaveLength(2);
  await fleet.deliver("north", [leak("b", { ...over, code: "SMOKE" })]);
  await poll(() => hook.told("all").slice(1)).toEqual(["north SMOKE firing", "north SMOKE resolved"]);
});

test("a site's notices are sent in order, in its time zone and without an end", async () => {
  await using hook = await startHook();
  await using fleet = await startFleet(
    {
      database: await postgres.create(),
      alerts: { receivers: [hook.receiver("all", { noticeEnds: "none" })] },
    },
    { clock },
  );
  await fleet.deliver("north", [health({ timeZone: "Asia/Tokyo" })]);
  const over = { clearedMs: Date.now() + 1000, isNews: true };
  const notice = (id: string, raisedMs: number, more = {}) =>
    leak(id, { code: "AUTOMATION_NOTICE", severity: "warning", message: `${raisedMs}`, raisedMs, ...more });
  await fleet.deliver("north", [
    notice("a", 4),
    notice("a", 3, over),
    notice("b", 2, over),
    notice("a", 1, over),
    notice("c", 9, { receiver: "all" }),
  ]);
  await poll(() => hook.received).toHaveLength(4);
  await fleet.deliver("north", [notice("a", 4, over), notice("a", 5)]);
  await poll(() => hook.received.map(({ status, alert }) => `${status} ${alert.message}`)).toEqual(
    [1, 2, 3, 4, 5].map((number) => `firing ${number}`),
  );
  expect(hook.received[0]).toMatchObject({ text: expect.stringContaining("1970-01-01 09:00 +09:00") });
});

test("a user of one site sees and answers nothing of another", async () => {
  const [ana, nora] = ["a", "n"].map((letter) => letter.repeat(32)) as [string, string];
  await using fleet = await startFleet(
    {
      database: await postgres.create(),
      users: [
        { name: "ana", role: "operator", token: ana },
        { name: "nora", role: "operator", token: nora, sites: ["north"] },
      ],
    },
    { clock },
  );
  const values = { t: { unit: "Cel", timeMs: Date.now(), value: 1 } };
  const silences: string[] = [];
  for (const site of ["north", "south"]) {
    await fleet.deliver(site, [health(), leak("a"), status("a", { tags: ["x"], values })]);
    silences.push(
      (await fleet.ask("POST /api/silences", { match: { device: `${site}/a` }, forMs: 600_000 })).id,
    );
  }
  const tiles = ["north/a", "south/a"].map((device) => ({ kind: "value", device, name: "t" }));
  const sections = [{ title: "All", cards: [{ device: "south/a" }, { tag: "x", items: tiles }] }];
  const dashboard = { id: "d", title: "All", version: 0, tiles, sections };
  const siteless = { ...dashboard, sections: [{ title: "All", cards: [{ device: "a" }] }] };
  expect(await fleet.ask("POST /api/dashboards", siteless)).toMatchObject({ status: 400 });
  await fleet.ask("POST /api/dashboards", dashboard);
  await fleet.ask("POST /api/fleet/desired", { tag: "x", settings: { on: true } });
  for (const path of [
    "alerts",
    "silences",
    "dashboards",
    "report",
    "fleet/desired",
    "fleet/devices?sort=t",
    "fleet/devices?ids=north/a,south/a",
  ]) {
    const seen = async (token: string) =>
      [
        ...new Set(JSON.stringify(await fleet.ask(`/api/${path}`, undefined, token)).match(/north|south/g)),
      ].sort();
    await poll(async () => [path, await seen(ana), await seen(nora)]).toEqual([
      path,
      ["north", "south"],
      ["north"],
    ]);
  }
  const refused = await Promise.all([
    fleet.ask("POST /api/alerts/acknowledge", { id: "south/a" }, nora),
    fleet.ask("POST /api/silences", { match: { tag: "x" }, forMs: 1000 }, nora),
    fleet.ask(`DELETE /api/silences/${silences[1]}`, undefined, nora),
    fleet.ask("DELETE /api/dashboards/d", undefined, nora),
    fleet.ask("POST /api/fleet/desired", { tag: "x" }, nora),
    fleet.ask(`DELETE /api/silences/${silences[0]}`, undefined, nora),
  ]);
  expect(refused.map((one) => one.status)).toEqual([404, 403, 403, 403, 403, 200]);
});

test("an outage that silences 200 sites is one alert, and only a site that stays silent gets its own", async () => {
  const database = await openPostgres(await postgres.create());
  onTestFinished(() => database.close());
  const { query } = database;
  await migrate(database);
  const sites = Array.from({ length: 200 }, (_, n) => `s${n}`);
  const report = (names: string[]) =>
    writeMessages(
      query,
      names.map((site) =>
        sortMessages(site, [health({ watchedSeverity: site === "s0" ? "critical" : "info" })]),
      ),
    );
  const pass = async (
    seconds: number,
    reporting: string[],
    server: "well" | "cut off" | "failing" = "well",
  ) => {
    for (let passed = 0; passed < seconds; passed += 20) {
      await query(
        "update fleet.chores set done = done - interval '20 s'; update fleet.sites set last_seen = last_seen - interval '20 s'",
      );
      await report(reporting);
      if (server !== "cut off") await noteListening(query, server === "well");
      await judgeSites(database);
    }
    return (await query("select site || '/' || id as id from fleet.alerts where cleared is null")).map(
      ({ id }) => id,
    );
  };
  await addSite(query, "unopened");
  expect(await pass(220, sites)).toEqual([]);
  expect(await pass(240, [], "cut off")).toEqual(["/fleet BROKER_UNREACHABLE"]);
  expect(await pass(240, [], "failing")).toEqual(["/fleet INGEST_FAILING"]);
  expect([await pass(60, []), await pass(160, sites), await pass(40, sites.slice(20))]).toEqual([[], [], []]);
  expect(await pass(400, [])).toEqual(["/fleet SITES_SILENT"]);
  expect(await pass(60, sites.slice(50))).toEqual([]);
  expect(await pass(160, sites.slice(1))).toEqual(["s0/fleet SITE_SILENT"]);
  expect(await query("select alert->>'severity' as severity from fleet.alerts where site = 's0'")).toEqual([
    { severity: "critical" },
  ]);
  await retireSite(query, "s0");
  expect([await pass(20, []), (await report(["s0"])).accepted.size]).toEqual([[], 0]);
  expect(await query("select from fleet.alerts")).toHaveLength(4);
  await addSite(query, "s0");
  expect((await report(["s0"])).unknown).toEqual(new Set(["s0"]));
});

test("users see what is undelivered of their own sites", async () => {
  await using hook = await startHook();
  const token = "n".repeat(32);
  const users = [{ name: "nora", role: "viewer" as const, token, sites: ["north"] }];
  const receivers = [hook.receiver("broken", { template: "{{ title" }), hook.receiver("all")];
  await using fleet = await startFleet(
    { database: await postgres.create(), users, alerts: { receivers } },
    { clock },
  );
  for (const site of ["south", "north"]) await fleet.deliver(site, [health(), leak("a")]);
  await poll(() => fleet.ask("/api/receivers/undelivered", undefined, token)).toMatchObject({
    undelivered: [{ receiver: "broken", alert: "north/a", reason: expect.stringContaining("template") }],
  });
});
