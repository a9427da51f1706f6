// @module-tag slow
/** What operators and devices say about a meter changes its consumption, and never its readings. */
import { expect, test } from "vitest";
import type { CorrectionRequest } from "../../../../../host/model/service/consumption.ts";
import { HOUR_MS, MINUTE_MS } from "../../../../../host/store/history/streams.ts";
import { GatewayWorld } from "../../../../support/gateway/gateway-world.ts";
import { openedPlain, plainSources } from "../../../../support/gateway/plain-world.ts";
import { NODES, TalkingSite } from "../../../../support/gateway/talking-site.ts";

const METER = { device: "one", metric: "temperature" };
const meanings = [{ metric: METER.metric, kind: "counter" as const }];

/** The readings are five minutes apart, from 09:00 in Tokyo on. */
async function meterWith(values: readonly number[]) {
  const world = new GatewayWorld();
  const options = { meanings, timeZone: "Asia/Tokyo", retentionMs: { raw: HOUR_MS, minute: HOUR_MS } };
  await world.open(options);
  const board = await world.device("one");
  board.connect();
  for (const value of values) {
    board.telemetry([value]);
    await world.clock.advance(5 * MINUTE_MS);
  }
  return {
    world,
    options,
    today: async () => (await world.gateway.consumption(METER)).periods.at(-1),
    correct: (request: Omit<CorrectionRequest, "device" | "metric" | "by">) =>
      world.settle(world.gateway.correct({ ...METER, by: "ana", ...request })),
  };
}

test("a corrected value counts, survives a power cut and the expiry of the reading, and can be undone", async () => {
  const { world, options, today, correct } = await meterWith([100, 101, 102, 103, 134]);
  const made = await correct({ kind: "value", at: "2026-01-01 09:20", value: 104 });
  expect(made).toMatchObject({ original: 134, value: 104, by: "ana" });
  await world.crash("power", options);
  expect(await today()).toMatchObject({ amount: 4, isCorrected: true });
  const stored = world.gateway.history({ ...METER, fromMs: 0, toMs: 2e12, resolution: "raw", limit: 1 });
  expect(stored).toMatchObject([{ value: 134 }]);
  await world.clock.advance(2 * HOUR_MS);
  expect((await today())?.amount).toBe(4);
  await world.settle(world.gateway.undoCorrection("one", made.id, { by: "ben" }));
  expect((await today())?.amount).toBe(34);
  expect(world.gateway.corrections("one")).toMatchObject([{ id: made.id, undone: { by: "ben" } }]);
});

test.each([
  [
    "an exclusion",
    [50, 70, 102, 103],
    53,
    { kind: "exclude", at: "2026-01-01T00:00Z", until: "2026-01-01 09:06" },
    1,
  ],
  ["a replacement", [100, 101, 130, 131], 31, { kind: "replaced", at: "2026-01-01 09:01" }, 2],
  [
    "a confirmed jump",
    [1, 2, 3, 90_003, 90_004],
    3,
    { kind: "value", at: "2026-01-01 09:15", value: 90_003 },
    90_003,
  ],
] as const)("%s overrules the gateway", async (_, values, before, request, after) => {
  const { today, correct } = await meterWith(values);
  expect((await today())?.amount).toBe(before);
  await correct(request);
  expect((await today())?.amount).toBe(after);
  expect(await today()).not.toHaveProperty("isUncertain");
});

test("a correction that cannot apply is refused", async () => {
  const { correct } = await meterWith([1, 2]);
  const at = "2026-01-01 09:05";
  for (const [request, message] of [
    [{ kind: "exclude", at: "2026-01-01 09:02" }, "no reading within a minute"],
    [{ kind: "exclude", at: "2025-02-30 09:00" }, "is not a time"],
    [{ kind: "exclude", at: "2026-01-01 09:05Z" }, "in the future"],
    [{ kind: "exclude", at, until: "2026-01-01 09:00" }, "before the start"],
    [{ kind: "value", at }, "needs the true value"],
    [{ kind: "value", at, value: -1 }, "cannot be negative"],
    [{ kind: "replaced", at, until: at }, "Only an exclusion"],
  ] as const)
    await expect(correct(request)).rejects.toThrow(message);
});

test("corrections and labels from both sides of a partition hold at every node, also at a new one", async () => {
  const site = new TalkingSite({ logBytesMax: 32 * 1024, everyMs: 1000 });
  site.segmentBytes = 16 * 1024;
  site.more = () => ({ meanings, timeZone: "UTC" });
  for (const name of ["attic", "barn"]) await site.open(name);
  await site.add("one", "attic");
  await site.pass(MINUTE_MS);
  site.network.cut(1, 2);
  site.network.cut(2, 1);
  const exclude = (by: string, until: string) =>
    site.world.settle(
      site.gateway(by).correct({ ...METER, kind: "exclude", at: "2026-01-01 00:00", until, by }),
    );
  const { id } = await exclude("attic", "2026-01-01 00:00:40.5");
  await exclude("barn", "2026-01-01 00:00:20.5");
  await site.world.settle(site.gateway("barn").note("one", { valueLabels: { light: "Lamp" } }));
  site.network.heal();
  await site.pass(20_000);
  await site.world.settle(site.gateway("barn").undoCorrection("one", id, { by: "ana" }));
  await site.pass(5 * MINUTE_MS);
  await site.open("cellar");
  await site.pass(30_000);
  await site.quiet();
  for (const gateway of NODES.map((name) => site.gateway(name))) {
    expect(gateway.corrections("one")).toMatchObject([{ by: "attic", undone: {} }, { by: "barn" }]);
    expect((await gateway.consumption(METER)).total).toBe((site.said.get("one") ?? 0) - 21);
    expect(gateway.device("one")?.metrics.at(-1)?.label).toBe("Lamp");
  }
  await site.close();
});

test.each([
  ["now and then", [[1, 5, 9], [2, 1.5], [3]], 12.5],
  ["with every reading", [[4], [2], [2], [-1], [3]], 6],
])("a discovered total that has a new last_reset %s counts from 0 each time", async (_, cycles, total) => {
  const { world, say } = await openedPlain();
  const config = {
    name: "Energy",
    dev: { ids: "box", name: "box" },
    stat_t: "box",
    stat_cla: "total",
    val_tpl: "{{ value_json.kwh }}",
    lrst_val_tpl: "{{ value_json.since }}",
  };
  for (const [at, values] of cycles.entries()) {
    await say("homeassistant/sensor/box/energy/config", config);
    for (const kwh of values) await say("box", { kwh, since: `2025-12-0${at + 1}T00:00:00+00:00` });
    await world.clock.advance(5000);
    if (at === 1) await world.crash("kill", { sources: plainSources() });
  }
  expect((await world.gateway.consumption({ device: "ha-box", metric: "energy" })).total).toBe(total);
});
