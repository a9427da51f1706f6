/** What the fleet server does with the sites' publishes before and around the database. */
import { expect, test, vi } from "vitest";
import { Ingest } from "../../../host/fleet/ingest/ingest.ts";
import { ConnectionShare } from "../../../host/fleet/storage/connection-share.ts";
import { copyData } from "../../../host/fleet/storage/copy-data.ts";
import { forRequests, storableJson } from "../../../host/fleet/storage/database.ts";
import { HostPool, urlsOfHosts } from "../../../host/fleet/storage/host-pool.ts";
import { narrowDown, readPublish, type Sorted, sortMessages } from "../../../host/fleet/storage/messages.ts";
import { type Reading, writeReadings } from "../../../host/fleet/storage/write-readings.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { scriptedDatabase } from "../../support/fleet/scripted-query.ts";
import { settle } from "../../support/manual-clock.ts";
import { outcomeOf, track } from "../../support/outcome.ts";
import { RecordingMeter } from "../../support/quiet.ts";
import { FakeClock, hexOf, range } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

const event = (own: object = {}) => ({ type: "button", id: "1", device: "d", ...own });
const batchOf = (messages: object[], bytes = 0) => Buffer.from(JSON.stringify({ messages }).padEnd(bytes));
const failure = (code: string) => Object.assign(new Error(code), { code });
const SITE = { type: "site", state: "ok", devices: 0, online: 0, backlogBytes: 0, requests: "off" };
const ALERT = { severity: "error", message: "m", raisedMs: 0 };

test.each([
  ["event", event({ id: "i".repeat(256) }), event({ id: "i".repeat(257) })],
  ["event", event({ timeMs: 1e14 }), event({ timeMs: 1e14 + 1 })],
  ["event", event({ timeMs: -1e13 }), event({ timeMs: -1e13 - 1 })],
  ["site", SITE, { ...SITE, online: -1 }],
  [
    "alert",
    { type: "alert", alert: { ...ALERT, id: "i".repeat(512) } },
    { type: "alert", alert: { ...ALERT, id: "i".repeat(513) } },
  ],
  ["compare", { type: "compare", number: 0, step: "begin" }, { type: "compare", number: 0, step: "devices" }],
] as const)(
  "a message of the kind %s is taken at its limit, and set aside beyond it (%#)",
  (kind, right, wrong) => {
    const sorted = readPublish("s", batchOf([right, wrong]));
    expect([sorted[kind], sorted.rejected.map(({ beginning }) => beginning)]).toEqual([
      [right],
      [JSON.stringify(wrong)],
    ]);
  },
);

test("a publish has at most a megabyte of JSON, and only ten of its mistakes are explained", () => {
  const payloads = [
    batchOf([], 2 ** 20),
    batchOf([], 2 ** 20 + 1),
    Buffer.from("{"),
    Buffer.from('{"messages":1}'),
  ];
  expect(payloads.map((one) => readPublish("s", one).rejected[0]?.beginning.length)).toEqual([
    undefined,
    1000,
    1,
    14,
  ]);
  const { rejected } = sortMessages(
    "s",
    range(11).map(() => "x".repeat(2000)),
  );
  expect(
    rejected.slice(-2).map(({ reason, beginning }) => [reason === "It is not valid.", beginning.length]),
  ).toEqual([
    [false, 1000],
    [true, 1000],
  ]);
});

test("messages that the database refuses are halved until one is left, which is set aside", () => {
  const shapes = range(4).map((count) =>
    narrowDown(sortMessages("s", [0, ...range(count).map(() => event())]), "why").map(
      (one) => `${one.event.length}+${one.rejected.length}`,
    ),
  );
  expect(shapes).toEqual([[], ["0+2"], ["1+1", "1+0"], ["2+1", "1+0"]]);
});

const writtenFor = (...sites: string[]) => ({
  epoch: "e",
  readings: 2,
  accepted: new Map(sites.filter((site) => site !== "retired").map((site) => [site, `id-${site}`])),
  unknown: new Set(sites.includes("new") ? ["id-new"] : []),
});

function ingesting() {
  const [confirm, onError, transaction, meter] = [vi.fn(), vi.fn(), vi.fn(), new RecordingMeter()];
  const ingest = new Ingest({
    database: standIn({ transaction }),
    sink: undefined,
    keptMs: () => 0,
    confirm,
    onError,
    meter,
  });
  return { ingest, confirm, onError, transaction, meter };
}

/** Holds each group of publishes until the test ends it. */
function held() {
  const rig = ingesting();
  const groups: { sites: string; end: (error?: Error) => Promise<void> }[] = [];
  rig.ingest.write = (all: readonly Sorted[]) =>
    new Promise((resolve, reject) => {
      const sites = all.map(({ from }) => from);
      const end = (error?: Error) => {
        if (error === undefined) resolve(writtenFor(...sites));
        else reject(error);
        return settle();
      };
      groups.push({ sites: sites.join(""), end });
    });
  return { ...rig, groups, sites: () => groups.map(({ sites }) => sites) };
}

test("three groups are written at once, never two of one site, and a repetition takes no room", async () => {
  const { ingest, groups, sites } = held();
  for (const site of "aabcdde") ingest.receive(site, batchOf([], 100));
  expect([sites(), ingest.queuedBytes]).toEqual([["a", "b", "c"], 3 * 400]);
  await groups[1]?.end();
  await groups[2]?.end();
  expect(sites().slice(3)).toEqual(["de"]);
  const idle = track(ingest.idle());
  await groups[0]?.end();
  await groups[3]?.end();
  expect([sites().slice(4), ingest.queuedBytes, idle()]).toEqual([["a"], 0, "pending"]);
  await groups[4]?.end();
  expect(idle()).toBeUndefined();
});

test("a group ends at 128 KiB, a site may queue 8 MiB, and closing forgets the queue", async () => {
  const { ingest, groups, sites } = held();
  for (const at of range(4)) ingest.receive("a", batchOf([event({ id: `${at}` })], 2 ** 16 - 300));
  await groups[0]?.end();
  expect(sites()).toEqual(["a", "aa"]);
  for (const at of range(11)) ingest.receive("b", Buffer.alloc(2 ** 20 - 300, at));
  expect(ingest.queuedBytes).toBe(2 ** 16 + 9 * 2 ** 20);
  const closed = track(ingest.close());
  for (const group of groups) await group.end();
  expect([groups.length, closed()]).toEqual([3, undefined]);
});

test("a commit is confirmed unless its site is retired, and a failure counts until the next success", async () => {
  const { ingest, groups, confirm, onError, meter } = held();
  const states = [];
  for (const site of ["failing", "old", "new", "retired"]) {
    ingest.receive(site, batchOf([]));
    await groups.at(-1)?.end(site === "failing" ? new Error("away") : undefined);
    states.push(ingest.isFailing);
  }
  const confirmation = { digests: [expect.any(String)], epoch: "e" };
  expect(confirm.mock.calls).toEqual([
    ["old", confirmation],
    ["new", { ...confirmation, refresh: true }],
  ]);
  expect([states, onError.mock.calls.length]).toEqual([[true, false, false, false], 1]);
  expect(Object.fromEntries(meter.counts)).toEqual({
    fleet_readings: 6,
    "fleet_batches stored": 2,
    "fleet_batches retired": 1,
  });
});

test("two questions are answered at a time, and their batches are confirmed with the answers", async () => {
  const { ingest, groups, confirm, transaction } = held();
  const first = Promise.withResolvers();
  transaction.mockReturnValueOnce(first.promise).mockReturnValue(new Promise(() => undefined));
  for (const site of "abc") ingest.receive(site, batchOf([{ type: "compare", number: 7, step: "begin" }]));
  for (const group of groups) await group.end();
  expect([transaction.mock.calls.length, confirm.mock.calls.flatMap(([, { digests }]) => digests)]).toEqual([
    2,
    [],
  ]);
  first.resolve("body");
  await settle();
  expect(confirm.mock.lastCall).toEqual([
    "a",
    { digests: [expect.any(String)], answer: { number: 7, body: "body" } },
  ]);
  expect([transaction.mock.calls.length, await outcomeOf(ingest.idle())]).toEqual([3, "pending"]);
});

test.each([
  [failure("22P02"), 2, { ...writtenFor("a", "new"), readings: 4 }],
  [new RangeError(), 1, writtenFor("a")],
  [failure("22P02"), 0, "22P02"],
  [failure("57P01"), 2, "57P01"],
])(
  "a write that fails with %s for %i messages is repeated in parts only if its data is at fault",
  async (error, count, expected) => {
    const { ingest, transaction } = ingesting();
    transaction
      .mockRejectedValueOnce(error)
      .mockResolvedValueOnce(writtenFor("a"))
      .mockResolvedValueOnce(writtenFor("new"));
    expect(
      await outcomeOf(
        ingest.write([
          sortMessages(
            "a",
            range(count).map(() => event()),
          ),
        ]),
      ),
    ).toEqual(expected);
  },
);

test("rows are copied in PostgreSQL's binary format, with microseconds since 2000", () => {
  const timeMs = Date.UTC(2000, 0, 1, 0, 0, 1);
  const full = {
    of: { series: "-2" },
    timeMs,
    value: 1,
    clock: "3",
    isTimeEstimated: true,
    isRepaired: true,
  };
  const expected = `5047434f50590aff0d0a00 00000000 00000000
    0006 00000008 fffffffffffffffe 00000008 00000000000f4240 00000008 3ff0000000000000
         00000008 0000000000000003 00000001 01 00000001 01
    0006 00000008 0000000000000001 00000008 00000000000f4240 ffffffff ffffffff ffffffff ffffffff
    ffff`;
  expect(hexOf(copyData([full, { of: { series: "1" }, timeMs, value: null }]))).toBe(
    expected.replace(/\s/g, ""),
  );
  expect(copyData([full]).length).toBe(19 + 60 + 2);
  // These times are 7,812.5 and 23,437.5 microseconds later, and a tie goes to the even number.
  const ties = [7.8125, 23.4375].map((ms) => copyData([{ ...full, timeMs: timeMs + ms }]).readInt32BE(41));
  expect(ties).toEqual([1_007_812, 1_023_438]);
});

test("readings are rolled up by hour, without nulls and huge values, and the newest hour stays open", async () => {
  const { query, valuesOf, having } = scriptedDatabase();
  const of = { series: "1", site: "s", device: "d", metric: "m", unit: "", ms: 3_600_002, value: 4 };
  const points = [
    [3_599_999, 9],
    [3_600_002, 1],
    [3_600_002, 4],
    [3_600_000, 7],
    [3_600_001, null],
    [3_600_001, -1e290],
  ] as const;
  const readings = points.map(([timeMs, value]): Reading => ({ of, timeMs, value, nonce: 0 }));
  await writeReadings(query, { readings, series: [of] }, undefined);
  const rowsOf = (part: string) => JSON.parse(String(valuesOf(part).at(-1)?.[0]));
  expect(rowsOf("with given as")).toEqual([
    { series: "1", hour: 1, count: 3, sum: 12, min: 1, max: 7, last: 4, lastMs: 3_600_002 },
  ]);
  expect(rowsOf("into fleet.closed_hours")).toEqual([
    { series: "1", hour: 0, count: 1, sum: 9, min: 9, max: 9, last: 9, lastMs: 3_599_999 },
  ]);
  const usual = valuesOf("with done as").map((values) =>
    values.map((one) => [...(one as number[])].join()).join(" "),
  );
  expect(usual).toEqual(range(2).map(() => "1 3600002 4 1 3 12 1 7 "));
  expect([rowsOf("into fleet.latest"), valuesOf("with closed as"), having("copy ").length]).toEqual([
    [of],
    [["{1,1}"]],
    1,
  ]);
});

test.each([
  ["22021", "REQUEST_INVALID"],
  ["57014", "TIMED_OUT"],
  ["42P01", "42P01"],
  ["ECONNREFUSED", "LINK_DOWN"],
  ["NOT_FOUND", "NOT_FOUND"],
])("the database's error %s reaches a user as %s", async (code, shown) => {
  const fail = () => Promise.reject(code === "NOT_FOUND" ? new TardigradeError(code, "") : failure(code));
  const { query, transaction } = forRequests({ query: fail, transaction: fail });
  expect([await outcomeOf(query("")), await outcomeOf(transaction(fail))]).toEqual([shown, shown]);
});

test("JSON for the database has no NUL and no half of a surrogate pair, but keeps their look-alikes", () => {
  expect(JSON.parse(storableJson(["\0", "\ud800", "\\u0000"]))).toEqual(["\ufffd", "\ufffd", "\\u0000"]);
});

test("a share of the connections is handed on in order, and nobody waits longer than ten seconds", async () => {
  const clock = new FakeClock();
  const share = new ConnectionShare(1, standIn(clock));
  const ends: (() => void)[] = [];
  const use = () => track(share.use(() => new Promise<void>((end) => ends.push(end))));
  const outcomes = [use(), use(), use()];
  ends[0]?.();
  await clock.pass(9999);
  expect([ends.length, clock.waiting]).toEqual([2, [1]]);
  await clock.pass(1);
  ends[1]?.();
  await settle();
  outcomes.push(use(), use());
  expect([ends.length, outcomes[2]?.()]).toEqual([3, "No connection to the database became free in time."]);
});

/** Each host is "writable", "read-only" or "down", as `states` says at the moment. */
function pooled(states: Record<string, string>) {
  const log: string[] = [];
  const sent = vi.fn();
  class Pool {
    on = () => this;
    connect;
    constructor({ connectionString: host }: { connectionString: string }) {
      const client = {
        host,
        port: 5432,
        release: (isClosed?: boolean) => log.push(`${isClosed ? "close" : "keep"} ${host}`),
        query: async (statement: unknown, values: unknown) => {
          if (typeof statement === "string") log.push(`ask ${host}`);
          else sent(statement, values);
          return { rows: [{ transaction_read_only: states[host] === "read-only" ? "on" : "off" }] };
        },
      };
      this.connect = async () => (states[host] === "down" ? Promise.reject(failure("ECONNREFUSED")) : client);
    }
  }
  const pool = new HostPool(standIn({ Pool }), Object.keys(states), 1);
  const use = async (code?: string) => {
    const outcome = await outcomeOf(pool.use(async () => (code ? Promise.reject(failure(code)) : "done"), 0));
    return [...log.splice(0), outcome].join(", ");
  };
  return { pool, use, sent };
}

test("a pool stays with the host that takes writes, and asks again after that has become read-only", async () => {
  const states = { a: "read-only", b: "writable" };
  const { use } = pooled(states);
  expect([await use(), await use("22P02"), await use()]).toEqual([
    "ask a, close a, ask b, keep b, done",
    "close b, 22P02",
    "keep b, done",
  ]);
  Object.assign(states, { a: "down", b: "read-only" });
  expect([await use("25006"), await use()]).toEqual([
    "close b, 25006",
    "ask b, close b, b:5432 is read-only; ECONNREFUSED",
  ]);
  expect([await pooled({ a: "read-only" }).use(), await pooled({ a: "down" }).use()]).toEqual([
    "keep a, done",
    "ECONNREFUSED",
  ]);
});

test("typed arrays are sent in PostgreSQL's binary format, and a URL may name several hosts", async () => {
  const { pool, sent } = pooled({ a: "writable" });
  await pool.use((query) => query("sql", [Float64Array.of(1, 2), BigInt64Array.of(3n), "text"]), 1000);
  const [statement, [floats, integers, text]] = sent.mock.lastCall ?? [];
  expect([statement, text]).toEqual([{ text: "sql", query_timeout: 6000 }, "text"]);
  expect([floats, integers].map((bytes) => hexOf(bytes).replace(/.{8}(?=.)/g, "$& "))).toEqual([
    "00000001 00000000 000002bd 00000002 00000001 00000008 3ff00000 00000000 00000008 40000000 00000000",
    "00000001 00000000 00000014 00000001 00000001 00000008 00000000 00000003",
  ]);
  expect(urlsOfHosts("postgres://u:p@a:1,b/f?x=1,2", standIn({ Client: Object }))).toEqual([
    "postgres://u:p@a:1/f?x=1,2",
    "postgres://u:p@b/f?x=1,2",
  ]);
});
