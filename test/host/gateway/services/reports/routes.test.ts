// @module-tag slow
/** Reports over HTTP at a whole gateway. Another library than the one that writes a workbook reads it. */
import { once } from "node:events";
import { buffer } from "node:stream/consumers";
import { readSheet } from "read-excel-file/node";
import { expect, onTestFinished, test, vi } from "vitest";
import { startApi } from "../../../../../host/api/server.ts";
import { LongReads } from "../../../../../host/model/long-reads.ts";
import { allSeries } from "../../../../../host/model/service/reports.ts";
import { WORKBOOK_ROWS_MAX, workbookOf } from "../../../../../host/observe/workbook.ts";
import { History } from "../../../../../host/store/history/history.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import { testAccess } from "../../../../support/gateway/access.ts";
import { GatewayWorld } from "../../../../support/gateway/gateway-world.ts";
import { quietLogger } from "../../../../support/quiet.ts";

const SETTINGS = { timeZone: "America/New_York", meanings: [{ metric: "energy", kind: "counter" as const }] };
const DAY = { from: "2025-12-31", to: "2025-12-31" };
const LABEL = "=1+1 <ä>";

async function open() {
  const world = new GatewayWorld();
  const { clock, meter } = world;
  const gateway = await world.open(SETTINGS);
  const board = await world.device("chest", { metrics: [{ name: "energy", unit: "kW.h" }] });
  board.connect();
  for (const value of [1.25, 2.25, 3.25]) {
    board.telemetry([value], { areMetrics: true });
    await clock.advance(10_000);
  }
  await world.settle(gateway.note("chest", { label: LABEL, place: "007", tags: ["cold"] }));
  const api = await startApi({
    ...testAccess(clock),
    port: 0,
    service: gateway,
    meter,
    metrics: async () => "",
    clock,
    logger: quietLogger,
  });
  onTestFinished(async () => {
    vi.restoreAllMocks();
    await world.settle(api.close());
  });
  return {
    world,
    gateway,
    get: (path: string, init?: RequestInit) => fetch(`http://127.0.0.1:${api.port}/api/${path}`, init),
  };
}

test("a download's name has its devices and its days", async () => {
  const { get } = await open();
  const { headers } = await get(`report.csv?${new URLSearchParams({ target: "tag:cold", ...DAY })}`);
  expect(headers.get("content-disposition")).toBe(
    'attachment; filename="report-tag-cold-2025-12-31-to-2025-12-31.csv"',
  );
});

test("a removed device stays in the reports of its time, also after a power cut", async () => {
  const { world, gateway } = await open();
  await world.settle(gateway.remove("chest"));
  const again = await world.crash("power", SETTINGS);
  expect((await again.report({ target: "tag:cold", ...DAY })).series).toMatchObject([
    { deviceLabel: LABEL, isRemoved: true, rows: [{ count: 3, consumption: 2 }] },
  ]);
  vi.spyOn(world.clock, "wallMs").mockReturnValue(Date.parse("2026-01-05"));
  expect((await again.report({ from: "2026-01-01" })).series).toEqual([]);
});

test("a workbook has numbers and local dates, and a user's text stays text", async () => {
  const { get } = await open();
  const response = await get(`report.xlsx?${new URLSearchParams(DAY)}`);
  const [headers = [], row = []] = await readSheet(Buffer.from(await response.arrayBuffer()));
  expect(Object.fromEntries(headers.map((name, at) => [name, row[at]]))).toMatchObject({
    device_name: LABEL,
    place: "007",
    period: new Date(DAY.from),
    min: 1.25,
    consumption: 2,
    device_removed: false,
  });
});

test("pages have each series once, and a workbook with too many rows is refused", async () => {
  const { world, gateway, get } = await open();
  const metrics = Array.from({ length: 8 }, (_, at) => ({ name: `m${7 - at}`, unit: "1" }));
  for (let at = 0; at < 135; at += 1) (await world.device(`d${at}`, { metrics })).connect();
  await world.clock.advance(1000);
  const keys: string[] = [];
  for await (const one of allSeries((after) => gateway.report({ ...DAY, after })))
    keys.push(`${one.device} ${one.metric}`);
  expect([keys.length, new Set(keys).size]).toEqual([1081, 1081]);
  const response = await get("report.xlsx?from=2023-04-10");
  expect([response.status, await response.text()]).toEqual([400, expect.stringContaining("1,048,576 rows")]);
  async function* pages() {
    yield [[1]];
    yield Array(WORKBOOK_ROWS_MAX).fill([]);
  }
  await expect(
    buffer(workbookOf({ name: "A", headers: ["a"], dates: { column: 0, as: "day" } }, pages())),
  ).rejects.toThrow("use CSV");
});

test("damage reaches the caller", async () => {
  const { get } = await open();
  vi.spyOn(History.prototype, "raw").mockImplementation(() => {
    throw new TardigradeError("STATE_CORRUPT", "A file is damaged.");
  });
  for (const path of ["report", "report.csv", "report.xlsx", "devices/chest/consumption?metric=energy"])
    expect(await (await get(path)).json()).toMatchObject({ error: { code: "STATE_CORRUPT" } });
});

test("each route that reads much history is told when its caller leaves", async () => {
  const { get } = await open();
  const post = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: '{"metric":"energy","above":1}',
  };
  const paths = [
    "report",
    "report.csv",
    "report.xlsx",
    "devices/chest/consumption?metric=energy",
    "devices/chest/telemetry?metric=energy",
    "rules/preview",
  ];
  for (const path of paths) {
    const begun = Promise.withResolvers<AbortSignal>();
    vi.spyOn(LongReads.prototype, "run").mockImplementation(async (_steps, options) => {
      const signal = options?.signal as AbortSignal;
      begun.resolve(signal);
      await once(signal, "abort");
      throw signal.reason;
    });
    const caller = new AbortController();
    const asked = get(path, { ...(path.endsWith("preview") && post), signal: caller.signal }).catch(
      () => undefined,
    );
    const signal = await begun.promise;
    expect(signal.aborted, path).toBe(false);
    caller.abort();
    await Promise.all([once(signal, "abort"), asked]);
  }
});

test("a row that is cut to the range says so, and a metric is in no report of a time before it began", async () => {
  const { world, gateway } = await open();
  const { series } = await gateway.report({ ...DAY, from: "2025-12-30", by: "month" });
  expect(series[0]?.rows).toMatchObject([
    { name: "2025-12", remarks: "only 2025-12-30 to 2025-12-31; consumption: incomplete" },
  ]);
  await world.clock.advance(12 * 3_600_000);
  const metrics = ["energy", "failed", "later"].map((name) => ({ name, unit: "kW.h" }));
  const board = await world.device("chest", { metrics });
  board.reflash();
  board.connect();
  board.telemetry([4, Number.NaN, 1], { areMetrics: true });
  await world.clock.advance(1000);
  const metricsOn = async (from: string) =>
    (await world.settle(gateway.report({ from, to: from }))).series.map(({ metric }) => metric);
  expect([await metricsOn("2025-12-30"), await metricsOn(DAY.from), await metricsOn("today")]).toEqual([
    [],
    ["energy", "failed"],
    ["energy", "failed", "later"],
  ]);
});
