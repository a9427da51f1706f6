/** What the fleet server decides from the rows that its database returns. */
import { expect, test, vi } from "vitest";
import {
  conditionsOf,
  type OpenAlert,
  silenceOf,
  understood,
} from "../../../host/fleet/alerts/conditions.ts";
import { Expiry } from "../../../host/fleet/background/expiry.ts";
import { JobRunner } from "../../../host/fleet/background/job-runner.ts";
import { deleteExpired, keepPartitions } from "../../../host/fleet/background/retention.ts";
import { judgeSites, probeSites } from "../../../host/fleet/background/site-watch.ts";
import { watchTurns } from "../../../host/fleet/background/wave-watch.ts";
import { JobStopped, permitChange } from "../../../host/fleet/generations/hold.ts";
import { meterWindows } from "../../../host/fleet/queries/meter-windows.ts";
import { readHistory } from "../../../host/fleet/queries/queries.ts";
import { AuditTable } from "../../../host/fleet/storage/audit-table.ts";
import { ClockUses } from "../../../host/fleet/storage/clocks.ts";
import { paceOf, paceOfRules } from "../../../host/fleet/waves/turns.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { scriptedDatabase } from "../../support/fleet/scripted-query.ts";
import { settle } from "../../support/manual-clock.ts";
import { outcomeOf } from "../../support/outcome.ts";
import { fakeLogger, range } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

const DAY_MS = 86_400_000;
const NOW_MS = 1_000_000;
const WATCHED = { phase: "watched", watchedUntilMs: NOW_MS };
const LATE = { phase: "watched", watchedUntilMs: NOW_MS + 500, isLate: true };
const ROLLOUT = { rollout: {}, watchMs: 500 };

/** A job watches a site for 500 ms, and gives it 30 s to confirm. */
async function watched(own: object, script = {}) {
  const step = {
    job: 1,
    site: "s",
    state: "running",
    request: { watchMs: 500, settings: { tag: "t" } },
    review: null,
    nowMs: NOW_MS,
    heardMs: NOW_MS,
  };
  const { database, valuesOf } = scriptedDatabase({ "with open as": [{ ...step, ...own }], ...script });
  await watchTurns(database);
  const [turn, failure] = ["set review = coalesce", "state = 'failed'"].map((part) => valuesOf(part)[0]?.[2]);
  return {
    outcome: JSON.parse(String(turn ?? failure ?? null)),
    isStopped: valuesOf("is_stopped = true").length > 0,
  };
}

test.each([
  [{ state: "done" }, { phase: "watched", watchedUntilMs: NOW_MS + 500 }],
  [{ state: "done", request: {} }, { phase: "proven" }],
  [{ state: "waiting" }, { phase: null }],
  [{ state: "waiting", review: { sentMs: NOW_MS - 30_000, beganMs: 0 } }, null],
  [{ state: "waiting", review: { sentMs: NOW_MS - 30_001 } }, LATE],
  [{ review: { beganMs: NOW_MS - 30_001 } }, LATE],
  [{ request: ROLLOUT, review: { beganMs: 0 }, heardMs: NOW_MS - 180_000 }, null],
  [{ request: ROLLOUT, heardMs: NOW_MS - 180_001 }, LATE],
  [{ request: ROLLOUT, isUnreachable: true }, LATE],
  [{ job: -1, request: { ...ROLLOUT, rulesWatchMs: 500 }, review: { beganMs: 0 } }, LATE],
  [{ state: "done", review: WATCHED, nowMs: NOW_MS - 1 }, null],
  [{ state: "done", review: WATCHED }, { phase: "proven" }],
  [{ review: { ...WATCHED, conforming: 1 } }, { phase: "proven" }],
  [{ review: WATCHED }, { phase: "skipped" }],
  [{ state: "done", review: WATCHED, heardMs: NOW_MS - 1 }, null],
  [{ state: "done", review: WATCHED, heardMs: 0 }, { phase: "skipped" }],
])("the turn of a site with %j changes by %j", async (step, outcome) => {
  expect(await watched(step)).toEqual({ outcome, isStopped: false });
});

test.each([
  [{ hasAlerts: true }, "An alert followed the change: hot"],
  [{ hasAlerts: true, job: -1 }, "The rules fire for most devices that have them, for example: hot"],
  [{ hasAlerts: true, request: {} }, null],
  [{ hasAlerts: true, protectsOthers: false }, null],
  [{}, null],
  [{ review: WATCHED }, "None of the first 3 sites has shown that the change works."],
])("a site with %j in an early wave stops its job with %j", async (step, outcome) => {
  const script = { "as summary": [{ summary: "hot" }], "select from fleet.jobs j where": [{}] };
  expect(await watched({ protectsOthers: true, ...step }, script)).toEqual({
    outcome,
    isStopped: outcome !== null,
  });
});

test("settings are watched as long as their rollout, and rules half a minute longer than they need to fire", () => {
  const rollout = { watchMs: 7 };
  const paces = [
    paceOf({ rollout }),
    paceOf({ rollout, settings: { a: 1 } }),
    paceOfRules({ rules: [{}] }),
    paceOfRules({ rules: [{ forSeconds: 2 }, { forSeconds: 5 }] }),
  ];
  expect(paces).toEqual([0, 7, 30_000, 35_000].map((watchMs) => ({ watchMs, patienceMs: 30_000 })));
});

const CUT_OFF = { total: 5, late: 3, silent: 1 };

test.each([
  [{ storing: 29, connected: 60 }, undefined, true],
  [{ storing: 30 }, undefined, false],
  [{ deaf: 180 }, undefined, false],
  [{ connected: 61, storing: 121 }, "BROKER_UNREACHABLE", false],
  [{ storing: 120 }, undefined, false],
  [{ storing: 121 }, "INGEST_FAILING", false],
  [CUT_OFF, "SITES_SILENT", false],
  [{ ...CUT_OFF, total: 6 }, undefined, true],
  [{ ...CUT_OFF, total: 2, late: 2 }, undefined, true],
  [{ ...CUT_OFF, silent: 0 }, undefined, true],
  [{ ...CUT_OFF, deaf: 0 }, undefined, false],
  [{ ...CUT_OFF, deaf: 0, open: 1 }, "SITES_SILENT", false],
])(
  "with the ages and counts %j the outage is %s, and a site may be blamed: %s",
  async (facts, outage, isBlamed) => {
    const { database, having } = scriptedDatabase({ "as total": [{ deaf: 181, ...facts }] });
    await judgeSites(database);
    const mayRaise = new Map(having("where $3 and site").map(({ values }) => [values[0], values[2]]));
    expect(having("'critical' as severity where true").map(({ values }) => [values[0], values[2]])).toEqual(
      outage ? [[`fleet ${outage}`, true]] : [],
    );
    const codes = ["SITE_SILENT", "DESIRED_STATE_FAILED", "LOGINS_SUSPENDED"];
    expect(codes.map((code) => mayRaise.get(`fleet ${code}`))).toEqual([isBlamed, true, true]);
    expect(having("now() where name = 'deaf'").length).toBe(outage === "SITES_SILENT" ? 1 : 0);
  },
);

test("a probe fails only if its site does not answer at all", async () => {
  const sites = ["GATEWAY_UNREACHABLE", "FORBIDDEN"] as const;
  const { database, valuesOf } = scriptedDatabase({ "set probed": sites.map((site) => ({ site })) });
  await probeSites(database, { ask: (site) => Promise.reject(new TardigradeError(site as "FORBIDDEN", "")) });
  expect(valuesOf("set probe_failures")).toEqual([
    ["GATEWAY_UNREACHABLE", true],
    ["FORBIDDEN", false],
  ]);
});

async function ran(own: object, request: (verb: string, input: { cursor?: string }) => unknown) {
  const step = { job: 1, site: "s", state: "running", key: "k", by: "ann", request: { rollout: {} }, ...own };
  const { database, valuesOf } = scriptedDatabase({ "with free as": [step], "where key = $1": [{}] });
  const [onError, confirm, write] = [vi.fn(), vi.fn(), vi.fn()];
  const ask = async (_site: string, _caller: string, work: (client: object) => unknown) => work({ request });
  const runner = new JobRunner({
    database,
    link: standIn({ ask, confirm }),
    ingest: { write, keptMs: 50 },
    onError,
  });
  await Promise.all([runner.look(), settle()]);
  const progress = JSON.parse(String(valuesOf("json_to_record($3")[0]?.[2] ?? null));
  return {
    runner,
    valuesOf,
    progress,
    onError,
    confirm,
    write,
    isStopped: valuesOf("is_stopped = true").length > 0,
  };
}

test.each([
  [new JobStopped(), {}, { state: "waiting" }, false],
  [new TardigradeError("GATEWAY_UNREACHABLE", "m"), {}, { detail: "The site does not answer." }, false],
  [new TardigradeError("DEVICE_UNKNOWN", "m"), {}, { state: "failed", detail: "m" }, true],
  [
    new TardigradeError("DEVICE_UNKNOWN", "m"),
    { state: "waiting", request: { wanted: {} } },
    { detail: "m" },
    false,
  ],
  [
    new TardigradeError("FORBIDDEN", "m"),
    { request: { resend: {} } },
    { state: "failed", detail: "m" },
    false,
  ],
  [new Error("m"), {}, null, false],
])(
  "a step that fails with %s and %j is noted as %j, and stops its job: %s",
  async (error, step, expected, stops) => {
    const { progress, isStopped, onError } = await ran(step, () => Promise.reject(error));
    expect([progress, isStopped, onError.mock.calls.length]).toEqual([
      expected,
      stops,
      expected === null ? 1 : 0,
    ]);
  },
);

test.each([
  [3, { state: "done" }, 3],
  [99, { cursor: "20" }, 20],
])(
  "a resend of %i pages ends its step with %j after %i, and asks for nothing expired",
  async (pages, expected, count) => {
    const request = vi.fn((_verb: string, { cursor = "0" }) => ({
      messages: [],
      next: +cursor + 1 < pages ? `${+cursor + 1}` : undefined,
    }));
    const { progress, write, confirm } = await ran({ request: { resend: { fromMs: 10 } } }, request);
    expect([progress, write.mock.calls.length, request.mock.calls[0]?.[1]]).toEqual([
      expected,
      count,
      { fromMs: 50 },
    ]);
    expect(confirm.mock.calls).toEqual(pages === count ? [["s", { digests: [], refresh: true }]] : []);
  },
);

test("a waiting step without a place does nothing, and 32 steps run at a time", async () => {
  const request = vi.fn();
  const waiting = await ran({ state: "waiting" }, request);
  const running = await ran({}, () => new Promise(() => undefined));
  for (const { runner } of [waiting, running]) await runner.look();
  expect([waiting.progress, request.mock.calls[0]]).toEqual([{}, ["health"]]);
  expect([waiting, running].map(({ valuesOf }) => valuesOf("with free as").join())).toEqual([
    "32,32",
    "32,31",
  ]);
});

test.each([
  [[], "shadow/set", null, ""],
  [[{ is_stopped: true }], "shadow/set", null, ""],
  [[{ is_stopped: true }], "rollout/steer", null, { generation: { epoch: "e", number: 1, after: null } }],
  [[{ is_held: true }], "shadow/set", null, "LINK_DOWN"],
  [[{}], "shadow/set", undefined, "REQUEST_INVALID"],
])(
  "a job %j that wants %s at a site with the generation %j gets %j",
  async (jobs, verb, generation, expected) => {
    const { database } = scriptedDatabase({ "as is_held": jobs, "fleet.epoch()::text": [{ epoch: "e" }] });
    expect(await outcomeOf(permitChange(database, { site: "s", jobKey: "k" }, { verb, generation }))).toEqual(
      expected,
    );
  },
);

test("partitions reach from yesterday to three days ahead, and expire by the clock that all agree on", async () => {
  const names = ["0107", "0108", "0111", "0112"].map((day) => ({ name: `readings_2026${day}` }));
  const { database, having } = scriptedDatabase({ "from pg_class": names });
  const expired = await keepPartitions(
    database,
    { rawDays: 2, hourDays: 9 },
    Date.UTC(2026, 0, 12),
    Date.UTC(2026, 0, 10),
  );
  expect([expired, having("drop table").length, having("partition of").length]).toEqual([
    ["readings_20260107"],
    1,
    0,
  ]);
  expect(having("attach").map(({ sql }) => /from (.*)/.exec(sql)?.[1])).toEqual(
    [13, 14, 15].map((day) => `('2026-01-${day} 0:00Z') to ('2026-01-${day} 24:00Z')`),
  );
});

test("in a large fleet, an unused day is replaced by twelve parts, and a used or divided one stays", async () => {
  const names = [11, 12, 13, 14, 15].map((day) => ({ name: `readings_202601${day}`, isDivided: day > 12 }));
  const { database, having } = scriptedDatabase({
    "from pg_class": names,
    "offset 49999": [{}],
    "0111 limit": [{}],
  });
  await keepPartitions(database, { rawDays: 2, hourDays: 9 }, Date.UTC(2026, 0, 12));
  expect(having("drop table").map(({ sql }) => sql)).toEqual(["drop table fleet.readings_20260112"]);
  expect(
    having("partition of")
      .map(({ sql }) => sql.match(/\d+(?=:)/g)?.join("-"))
      .join(" "),
  ).toBe("0-2 2-4 4-6 6-8 8-10 10-12 12-14 14-16 16-18 18-20 20-22 22-24");
});

test("each table keeps its own number of days, ids outlive their readings, and deleting goes on while rows are left", async () => {
  const counts = [100_000, 1];
  const { database, having, valuesOf } = scriptedDatabase({
    "delete from fleet.events": () => [{ count: counts.shift() }],
  });
  expect(await deleteExpired(database, { rawDays: 30, hourDays: 90 }, 1000 * DAY_MS)).toEqual({
    events: 100_001,
  });
  const days = having("with gone").map(({ sql, values }) => [
    /fleet\.(\w+)/.exec(sql)?.[1],
    1000 - Number(values[0]) / 86_400,
  ]);
  expect(Object.fromEntries(days)).toEqual({
    readings_other: 30,
    events: 30,
    clocks: 32,
    message_ids: 32,
    message_ranges: 32,
    chores: 32,
    closed_hours: 90,
    gaps: 90,
    alerts: 90,
    sessions: 0,
    audit: 400,
  });
  expect(valuesOf("set open_hour")).toEqual([[910 * 86_400]]);
});

test.each([
  [100 * DAY_MS + 3_600_000, null, 100, 0],
  [100 * DAY_MS + 3_600_001, null, 100, 1],
  [90 * DAY_MS, null, 90, 1],
  [100 * DAY_MS, 50 * DAY_MS, 51, 0],
])(
  "on the database's day 100, an instance at %i ms and readings until %s expire as of day %i",
  async (ownMs, newestMs, day, warnings) => {
    const { database, valuesOf } = scriptedDatabase({
      "returning name": [{}],
      databaseMs: [{ databaseMs: 100 * DAY_MS, newestMs }],
    });
    const logger = fakeLogger();
    const expiry = new Expiry({
      database,
      logger,
      retention: { rawDays: 30, hourDays: 40 },
      clock: { wallMs: () => ownMs },
    });
    await expiry.deleteRows();
    expect([valuesOf("from fleet.sessions"), expiry.keptMs()]).toEqual([[[day * 86_400]], 70 * DAY_MS]);
    expect([logger.warn.mock.calls.length, logger.info.mock.calls.length]).toEqual([
      warnings,
      newestMs === null ? 0 : 1,
    ]);
  },
);

test("audit entries wait for the database, beyond 10,000 only as a count, and continue the chain", async () => {
  const head = vi.fn((): object[] => JSON.parse("away"));
  const { database, valuesOf } = scriptedDatabase({ "desc limit 1": head });
  const table = new AuditTable(database, standIn({ info: () => undefined }));
  for (const timeMs of range(10_003))
    table.write({ timeMs, who: "ann", via: "http", action: "a", target: "", outcome: "ok" });
  await table.save();
  head.mockReturnValue([{ n: 7, line: "{}" }]);
  await table.save();
  const pages = valuesOf("insert into fleet.audit").map(([json]) => JSON.parse(String(json)));
  expect([pages.map(({ length }) => length), pages[0][1].n]).toEqual([[2000, 2000, 2000, 2000, 2000, 1], 9]);
  expect(JSON.parse(pages[5][0].line)).toMatchObject({ who: "others", more: 3 });
});

test("a clock's revision is noted once, with the span of all its times", async () => {
  const { query, valuesOf } = scriptedDatabase();
  const [uses, clock] = [new ClockUses(), { id: 1, revision: 2, correctionMs: 3 }];
  await uses.write(query);
  const keys = [uses.add("s", clock, [5, undefined, 9]), uses.add("s", clock, [4, 6])];
  await uses.write(query);
  expect(valuesOf("").map(([json]) => JSON.parse(String(json)))).toEqual([
    [{ ...clock, site: "s", key: keys[1], fromMs: 4, toMs: 9 }],
  ]);
});

test("a meter's periods are explained by their quarters, and quarters with the same window share it", async () => {
  const { query, valuesOf } = scriptedDatabase({
    "": ([, seconds]) => [{ fromMs: 0, toMs: Number(seconds) < 1.78e9 ? 1 : 2 }],
  });
  const periods = ["2026-01-01", "2026-03-31", "2026-04-01", "2026-12-31"].map((name) => ({ name }));
  expect(await meterWindows(query, "7", standIn(periods))).toEqual([
    { fromMs: 0, toMs: 1, first: periods[0], last: periods[2] },
    { fromMs: 0, toMs: 2, first: periods[3], last: periods[3] },
  ]);
  expect(valuesOf("")).toEqual(
    [0, 3, 9].map((month) => ["7", Date.UTC(2026, month) / 1000, Date.UTC(2026, month + 3) / 1000]),
  );
});

test("a full page of history says where the older one ends", async () => {
  const { query, valuesOf } = scriptedDatabase({ "": [{ point: { timeMs: 5 } }, { point: { timeMs: 6 } }] });
  const read = (limit?: number) =>
    readHistory(query, "s", { device: "d", metric: "m", toMs: 1000, ...(limit && { limit }) });
  expect([(await read()).olderMs, (await read(2)).olderMs]).toEqual([undefined, 4]);
  expect(valuesOf("")[0]?.slice(1)).toEqual(["1970-01-01T00:00:00.000Z", "1970-01-01T00:00:01.000Z", 1000]);
});

const ALERT = { id: "hot", code: "RULE", severity: "error", message: "m", raisedMs: 5 };
const openAlert = (alert: object, own: object = {}) =>
  standIn<OpenAlert>({
    site: "s",
    group: "g",
    foundMs: 9,
    members: null,
    siteTags: null,
    alert: { ...ALERT, ...alert },
    ...own,
  });

test("an alert has a condition for each device, and one more for the tags of a silent site", () => {
  const words = { cause: "c", advice: "a", suspect: "x", rule: "r" };
  const own = { members: [{ device: "a" }, { device: "b" }], siteTags: ["pump"] };
  expect(conditionsOf(openAlert({ ...words, values: [{ device: "b" }] }, own), ["routed"])).toMatchObject([
    [
      "g 0",
      { id: "s/hot", device: "a", values: [], sinceMs: 9, summary: "m", ...words, breach: { sinceMs: 5 } },
    ],
    ["g 1", { id: "s/hot 1", device: "b", values: [{ device: "b" }] }],
    ["g 2", { id: "s/hot 2", tags: ["pump"], follows: ["g 0"] }],
  ]);
  const alerts = [openAlert({}), openAlert({}, { site: "" }), openAlert({ receiver: "r" })];
  expect(alerts.map((one) => conditionsOf(one, ["routed"]).length)).toEqual([1, 2, 0]);
});

test("what a site has silenced is silent here, and an odd alert is cut down to what can be shown", () => {
  const kinds = ["silenced", "maintenance", "firing"].map(
    (state) => silenceOf(openAlert({ state }))[0]?.kind,
  );
  expect(kinds).toEqual(["silence", "maintenance", undefined]);
  const odd = { ...ALERT, code: 7, severity: "dire", clearedMs: 6, values: "none" };
  expect(understood(standIn(odd))).toEqual({ ...ALERT, code: "UNKNOWN", clearedMs: 6 });
});
