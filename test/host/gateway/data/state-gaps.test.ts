// @module-tag release
/** A state is unknown while its device is silent, in its timeline and its export, and a report has the same gap. */
import { expect, test } from "vitest";
import { ABSENCE_SERIES, absencePoints } from "../../../../host/gateway/data/state/absence-history.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { changesWithGaps, timelineWithGaps } from "../../../../host/gateway/data/state/state-gaps.ts";
import { recordLoss, seriesOfLosses } from "../../../../host/gateway/data/state/state-losses.ts";
import { FIRST_CURSOR, seriesFrom } from "../../../../host/gateway/data/state/state-pages.ts";
import type { Absence } from "../../../../host/model/absence.ts";
import type { Loss } from "../../../../host/model/gaps.ts";
import type { StateChange } from "../../../../host/model/service/devices.ts";
import { allStates, statePages } from "../../../../host/server/export/state-export.ts";
import { History } from "../../../../host/store/history/history.ts";
import type { DeviceReadings } from "../../../../host/store/history/recent.ts";
import { MINUTE_MS, seriesOfState } from "../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { AutomatedSite, report } from "../../../support/automations/site.ts";
import { byTier } from "../../../support/tier.ts";
import { ALL, timelineSince } from "./state-timeline.ts";

const EXTERNAL = { "mqtt.mode": "external", "mqtt.url": "mqtt://broker:1883" };

/** The board sends a reading every five seconds, and its lamp is on. */
async function withLamp() {
  const site = new AutomatedSite({});
  await site.open();
  const board = site.board("one", { metrics: [{ name: "t", unit: "Cel" }] });
  site.world.every(5000, () => board.linkUp && board.telemetry([20], { areMetrics: true }));
  report(board, { lamp: true });
  await site.pass(360);
  const changes = () => site.gateway.stateHistory({ ...ALL, device: "one", state: "lamp" }).changes;
  return { site, board, changes };
}

test("a board that is dead for minutes has an unknown state and a gap in its report, also after a crash", async () => {
  const { site, board, changes } = await withLamp();
  const diedMs = site.world.clock.wallMs();
  board.disconnect();
  await site.pass(300);
  expect(changes().map(({ value }) => value)).toEqual([true, null]);
  board.powerCut();
  board.connect();
  await site.pass(120);
  const before = changes();
  expect(before.map(({ value }) => value)).toEqual([true, null, true]);
  // Without a last will, the gateway misses the board after a minute.
  expect(Number(before[1]?.timeMs) - diedMs).toBeLessThan(80_000);
  expect(Math.round((Number(before[2]?.timeMs) - diedMs) / 1000)).toBe(300);
  site.cutPower(10);
  await site.pass(60);
  expect(changes()).toEqual(before);
  const gapsOf = async (query: object) => {
    const { series } = await site.settle(site.gateway.report({ from: "today", ...query }));
    return series[0]?.rows.map(({ gaps, gapMs }) => [gaps, Math.round(gapMs / MINUTE_MS)]);
  };
  expect([await gapsOf({}), await gapsOf({ gapMinutes: 10 })]).toEqual([[[1, 5]], [[0, 0]]]);
});

test("a third-party device's state is unknown after its last will", async () => {
  const site = new AutomatedSite({});
  const plug = site.addTasmotaPlug("lamp", { startsOn: true });
  await site.open();
  await site.pass(360);
  site.inject("power cut", { at: plug, for: 600_000 });
  await site.pass(700);
  const { changes } = site.gateway.stateHistory({ ...ALL, device: "tasmota-lamp", state: "power" });
  expect(changes.map(({ value }) => value === null)).toEqual([false, true, false]);
});

test.each(byTier({ short: [1], hunt: [1, 3] }))(
  "states are unknown while none of %i nodes runs, but not to the rules",
  async (nodes) => {
    const outputs = [
      { name: "lamp", device: "tasmota-lamp", state: "power", while: 'device("zigbee2mqtt-door").contact' },
    ];
    const site = new AutomatedSite({ outputs }, nodes);
    const lamp = site.addTasmotaPlug("lamp", { startsOn: true });
    const door = site.addMqttDevice("zigbee2mqtt-door");
    const report = () => door.publish("zigbee2mqtt/door", { contact: true, battery: 90 });
    await site.open();
    report();
    await site.pass(360);
    const offMs = site.world.clock.wallMs();
    for (const node of site.nodes) site.cutPower(1200, node);
    await site.pass(1500);
    expect(timelineSince(site, offMs, "tasmota-lamp", "power").slice(-2)).toEqual(["0=?", "20=true"]);
    // A sensor that sleeps may have sent a change in vain.
    expect(timelineSince(site, offMs, "zigbee2mqtt-door", "contact")).toEqual(["0=?"]);
    expect(lamp.isOn).toBe(true);
    report();
    await site.pass(30);
    expect(timelineSince(site, offMs, "zigbee2mqtt-door", "contact")).toEqual(["0=?", "25=true"]);
  },
);

test("a short stop of the gateway leaves a gap, which lasts until the plug reports its state", async () => {
  const site = new AutomatedSite({});
  const plug = site.addMqttDevice("tasmota-plug");
  const measure = () => plug.publish("tele/plug/SENSOR", { ENERGY: { Power: 5 } });
  await site.open();
  site.world.every(10_000, measure);
  plug.publish("tele/plug/STATE", { POWER: "ON" });
  await site.pass(100);
  const offMs = site.world.clock.wallMs();
  site.cutPower(180);
  await site.pass(400);
  plug.publish("tele/plug/STATE", { POWER: "OFF" });
  await site.pass(5);
  const { changes } = site.gateway.stateHistory({ ...ALL, device: "tasmota-plug", state: "power" });
  expect(changes.slice(1)).toEqual([
    { timeMs: expect.toSatisfy((ms) => ms >= offMs && ms <= offMs + MINUTE_MS), value: null },
    { timeMs: expect.closeTo(offMs + 400_000, -3), value: false },
  ]);
});

test.each(["out of service", "behind a broker that is down"])("a device %s has a gap", async (cause) => {
  const site = new AutomatedSite(cause === "out of service" ? {} : EXTERNAL);
  const plug = site.addTasmotaPlug("lamp", { startsOn: true });
  await site.open();
  await site.pass(360);
  if (cause === "out of service") {
    await site.settle(site.gateway.note("tasmota-lamp", { isOutOfService: true }));
    site.inject("power cut", { at: plug, for: 1_800_000 });
  } else site.inject("broker crash", { for: 1_800_000 });
  await site.pass(2400);
  const { changes } = site.gateway.stateHistory({ ...ALL, device: "tasmota-lamp", state: "power" });
  expect(changes.map(({ value }) => value === null)).toEqual([false, true, false]);
  expect(Number(changes[2]?.timeMs) - Number(changes[1]?.timeMs)).toBeGreaterThan(28 * MINUTE_MS);
});

/** Times are in minutes. A change is written as its minute and its value, such as "5=1". */
async function stored(
  changes: string,
  minutes: readonly (readonly [number, number?, number[]?])[],
  losses: readonly Loss[] = [],
) {
  const toMs = (minute: number): number => minute * MINUTE_MS;
  const row = newRow("d");
  const ofLosses: DeviceReadings[] = [];
  for (const loss of losses) recordLoss(row, loss, ofLosses, loss.kind === "skipped" ? "door" : undefined);
  const absences = minutes.map(
    ([from, to, breaks = []]): Absence => ({
      fromMs: toMs(from),
      ...(to !== undefined && { toMs: toMs(to), breaksMs: breaks.map(toMs) }),
    }),
  );
  const readings = [
    ...ofLosses.flatMap((one) => one.readings),
    ...absences
      .flatMap((one) => [{ fromMs: one.fromMs }, one])
      .flatMap((one) => absencePoints("d", [one]).readings),
    ...changes.split(" ").map((one) => {
      const [minute = 0, value = 0] = one.split("=").map(Number);
      return { metric: seriesOfState("door"), timeMs: toMs(minute), value };
    }),
  ].map((one) => ({ device: "d", ...one }));
  const source = { history: new History(), state: memoryState() };
  await source.state.transaction((transaction) => void source.history.appendAll(transaction, readings));
  return { source, row: { ...row, stateWords: { door: [] }, absences: absences.slice(-1) } };
}

const textOf = (changes: readonly StateChange[]): string =>
  changes.map(({ timeMs, value }) => `${Number((timeMs / MINUTE_MS).toFixed(2))}=${value ?? "?"}`).join(" ");

const periodOf = (from: number, to: number) => ({ fromMs: from * MINUTE_MS, toMs: to * MINUTE_MS });
const dropped = (from: number, to: number): Loss => ({ kind: "dropped", ...periodOf(from, to) });
const undated = (from: number, to: number): Loss => ({ kind: "undated", ...periodOf(from, to) });
const skipped = (from: number, to: number, changes: number): Loss => ({
  kind: "skipped",
  ...periodOf(from, to),
  changes,
});

test.each<[string, string, Parameters<typeof stored>[1], string, Loss[]?]>([
  ["is unknown in an absence", "1=1", [[10, 50]], "1=1 10=? 50=1"],
  ["is unknown in an absence that lasts", "1=1", [[10]], "1=1 10=?"],
  ["does not return before the device's report", "1=1 50.1=0", [[10, 50]], "1=1 10=? 50.1=0"],
  ["is not explained by a report at the return", "1=1 49.9=0", [[10, 50]], "1=1 10=? 49.9=0"],
  ["is not explained by a report at the loss", "1=1 10.1=0", [[10, 50]], "1=1 10=? 10.1=0 10.1=? 50=0"],
  ["has the changes that were delivered later", "1=0 15=1 35=0", [[10, 50]], "1=0 15=1 35=0"],
  ["is unknown around a restart", "1=0 15=1 20=0 41=1", [[10, 50, [40]]], "1=0 15=1 20=0 20=? 41=1"],
  ["is unknown from a drop to its next change", "1=0 40=1", [[10, 50]], "1=0 9=? 40=1", [dropped(9, 15)]],
  ["is unknown in a drop without an absence", "1=0 50=0", [], "1=0 9=? 50=0", [dropped(9, 15)]],
  [
    "is unknown in a drop that follows later ones",
    "1=0 50=1",
    [],
    "1=0 4=? 50=1",
    [dropped(30, 35), dropped(4, 40)],
  ],
  ["is unknown around an undated drop", "1=0 15=1", [[10, 50]], "1=0 10=? 15=1 15=? 50=1", [undated(9, 50)]],
  ["ignores an undated drop outside absences", "1=0 15=1", [[10, 50]], "1=0 15=1", [undated(52, 54)]],
  [
    "is unknown where changes were skipped",
    "1=0 15=1 21=1",
    [[10, 50]],
    "1=0 15=1 19=? 21=1",
    [skipped(19, 21, 2)],
  ],
  [
    "is known at a report between skipped changes",
    "1=0 20=1 21=0",
    [],
    "1=0 19=? 20=1 20=? 21=0",
    [skipped(19, 21, 2)],
  ],
  ["has no gap before its first value", "60=1", [[10, 50]], "60=1"],
  [
    "has each of its absences",
    "1=1 70=0",
    [
      [10, 20],
      [30, 40],
      [3000, 9000],
    ],
    "1=1 10=? 20=1 30=? 40=1 70=0 3000=? 9000=0",
  ],
])("a state %s, in every range and on every page", async (_, changes, absences, wanted, losses) => {
  const { source, row } = await stored(changes, absences, losses);
  const query = { ...ALL, toMs: 10_000 * MINUTE_MS, device: "d", state: "door" };
  const whole = timelineWithGaps(source, row, query).changes;
  expect(textOf(whole)).toBe(wanted);
  const paged: StateChange[] = [];
  for (let toMs: number | undefined = query.toMs; toMs !== undefined;) {
    const page = timelineWithGaps(source, row, { ...query, toMs, limit: 2 });
    expect(page.changes.length).toBeLessThanOrEqual(2);
    paged.unshift(...page.changes);
    toMs = page.olderMs;
  }
  expect(paged).toEqual(whole);
  for (const minute of [5, 10, 12, 20, 25, 45, 50, 50.05, 55, 5000]) {
    const range = { ...query, fromMs: minute * MINUTE_MS, toMs: (minute + 12) * MINUTE_MS };
    const within = whole.filter(({ timeMs }) => timeMs >= range.fromMs && timeMs < range.toMs);
    const held = whole.findLast(({ timeMs }) => timeMs < range.fromMs)?.value ?? null;
    expect(changesWithGaps(source, row, range), `from ${minute}`).toEqual({ initial: held, changes: within });
    const shown = timelineWithGaps(source, row, range).changes;
    const valueAtStart = (all: readonly StateChange[]) =>
      all.findLast(({ timeMs }) => timeMs <= range.fromMs)?.value;
    expect(valueAtStart(shown), `from ${minute}`).toBe(valueAtStart(whole));
    expect(shown.filter(({ timeMs }) => timeMs >= range.fromMs)).toEqual(within);
  }
});

test("an export of states has a row without a value for a gap", async () => {
  const { source, row } = await stored("1=1", [[10, 50]]);
  const devices = new Map([["d", row]]);
  const queries = allStates(devices).map((series) => ({ ...series, fromMs: 0, toMs: 60 * MINUTE_MS }));
  const pages = await Array.fromAsync(statePages(queries, { devices, reader: () => source.state }, "csv"));
  expect(pages[1]?.text.split("\r\n")).toEqual([
    "1970-01-01T00:01:00.000Z,d,door,1",
    "1970-01-01T00:10:00.000Z,d,door,",
    "1970-01-01T00:50:00.000Z,d,door,1",
    "",
  ]);
});

test("a node that takes a copy of the history gets the absences and the losses too", async () => {
  const { row } = await stored("1=1", [[10, 50]], [dropped(9, 15)]);
  const series = [...seriesFrom(new Map([["d", row]]), FIRST_CURSOR, true)];
  expect(series.map(({ metric }) => metric)).toEqual(
    expect.arrayContaining([ABSENCE_SERIES, seriesOfLosses(), seriesOfLosses("door")]),
  );
});
