// @module-tag slow
/** Log search: what devices said is found at each node, a bounded page at a time. */
import { expect, test } from "vitest";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import {
  indexLogs,
  RING_ENTRIES_MAX,
  SCANNED_MAX,
  searchLogs,
} from "../../../../host/gateway/data/state/log-index.ts";
import type { LogQuery } from "../../../../host/model/service/log-search.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { apiRig } from "../../../support/gateway/api-rig.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { SiteRig } from "../../../support/gateway/site-rig.ts";

test("finds by words, level, type, device and time; also after a power cut and a step of the clock", async () => {
  const world = new GatewayWorld();
  await world.open();
  const [pot, other] = [await world.device("pot"), await world.device("pot-2")];
  for (const step of [
    () => pot.connect(),
    () => other.connect(),
    () => pot.log("Tür is OPEN"),
    () => other.event("door", "open"),
    () => pot.error(1),
  ]) {
    step();
    await world.clock.advance(1000);
  }
  const find = (query: Partial<LogQuery> = {}) => world.gateway.logs({ limit: 10, ...query });
  const types = (query: Partial<LogQuery>) => find(query).entries.map(({ type }) => type);
  const { entries } = find();
  const timeMs = entries[1]?.timeMs ?? 0;
  expect(types({})).toEqual(["error", "event", "log"]);
  expect(types({ text: "open" })).toEqual(["event", "log"]);
  expect(types({ text: " open  TÜR " })).toEqual(["log"]);
  expect(types({ text: ".*" })).toEqual([]);
  expect(types({ level: "warning" })).toEqual(["error"]);
  expect(types({ type: "event" })).toEqual(["event"]);
  expect(types({ device: "pot" })).toEqual(["error", "log"]);
  expect(types({ fromMs: timeMs, toMs: timeMs })).toEqual(["event"]);
  expect(types({ before: find({ limit: 2 }).next ?? "" })).toEqual(["log"]);
  expect(find({ limit: 3 })).toEqual({ entries });

  world.clock.setWallMs(world.clock.wallMs() + 3_600_000);
  await world.clock.advance(30_000);
  const moved = find();
  expect(moved.entries.map((one) => one.timeMs - 3_600_000)).toEqual(entries.map((one) => one.timeMs));
  await world.crash("power");
  expect(find()).toEqual(moved);
  await world.settle(world.gateway.close());
});

test("a node finds what a device said to another, which has lost its disk", async () => {
  const rig = new SiteRig(5, ["attic", "barn"]);
  rig.office.isAble = (name) => name === "attic";
  await rig.open("attic");
  const barn = await rig.open("barn");
  const pot = await rig.world.device("pot");
  await rig.world.settle(rig.table.give(["pot"], "attic"));
  await rig.world.clock.advance(100);
  pot.connect();
  pot.log("valve stuck");
  await rig.world.clock.advance(2000);
  await rig.kill("attic", { isDiskLost: true });
  expect(barn.logs({ text: "stuck", limit: 10 }).entries).toMatchObject([
    { device: "pot", text: "valve stuck" },
  ]);
  await rig.close();
});

test("a flood overwrites only the oldest of its own ring, and a search through it goes in bounded steps", async () => {
  const state = memoryState();
  const line = { type: "log", row: newRow("pot"), name: "log", hlc: "0", hlcFrom: "gateway" } as const;
  await state.transaction((transaction) => {
    for (let offset = 0; offset <= RING_ENTRIES_MAX.problem + 2; offset += 1) {
      const applied = [
        { ...line, offset, boot: 1, seq: offset, timeMs: offset, severity: offset === 0 ? "info" : "warn" },
      ];
      indexLogs(transaction, { offset, body: { type: "clock" } }, { applied, clocks: { first: 1 } });
    }
  });
  for (const scope of [{}, { device: "pot" }])
    expect(searchLogs(state, { ...scope, toMs: 3, limit: 9 }).entries).toMatchObject([
      { timeMs: 3, level: "warning" },
      { timeMs: 0 },
    ]);
  const { entries, next = "" } = searchLogs(state, { text: "absent", limit: 1 });
  expect(entries).toEqual([]);
  expect(searchLogs(state, { before: next, limit: 1 }).entries).toMatchObject([
    { timeMs: RING_ENTRIES_MAX.problem + 2 - SCANNED_MAX },
  ]);
});

test("the route names the parameter that is wrong", async () => {
  await using rig = await apiRig();
  for (const query of [
    "level=loud",
    "from=2&to=1",
    "to=2026-02-30",
    "before=x",
    "limit=1001",
    "device=a/b",
  ]) {
    const { status, json } = await rig.ask(`/api/logs?${query}`);
    expect([status, json.error.message]).toEqual([400, expect.stringContaining(query.split("=")[0] ?? "")]);
  }
});
