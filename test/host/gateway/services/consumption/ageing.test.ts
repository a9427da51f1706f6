/** A meter's consumption after its readings have expired, from the database or with their files. */
import { expect, test } from "vitest";
import { finish } from "../../../../../host/core/steps.ts";
import { adoptReplaced } from "../../../../../host/gateway/data/state/apply-history.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { Meanings } from "../../../../../host/gateway/data/state/meanings.ts";
import { FIRST_CURSOR, readStatePage } from "../../../../../host/gateway/data/state/state-pages.ts";
import { consumptionOf } from "../../../../../host/gateway/services/consumption/calculation.ts";
import { metersOf } from "../../../../../host/gateway/services/upkeep/meters.ts";
import { SimulatedDisk } from "../../../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { HistoryFiles } from "../../../../../host/store/files/history-files.ts";
import { mergeSlice } from "../../../../../host/store/history/exchange.ts";
import { History } from "../../../../../host/store/history/history.ts";
import { readKeyReadings } from "../../../../../host/store/history/key-readings.ts";
import { allFiles } from "../../../../../host/store/history/periods.ts";
import { DAY_MS, MINUTE_MS } from "../../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import type { StateStore } from "../../../../../host/store/state-store.ts";
import { maintain, START_MS, storeReadings } from "../../../../support/filed-history.ts";
import { FakeClock, fake } from "../../../../support/small-fakes.ts";

/** Its midnight is at 18:30 in UTC. */
const timeZone = "Asia/Kolkata";
const ALL = { fromMs: 0, toMs: 1e14 };
const valueIn = (unit: string) => ({ unit, value: 0, timeMs: 0 });
const row = { ...newRow("plug"), values: { energy: valueIn("W.h"), t: valueIn("Cel") } };
const meanings = new Meanings();
const meters = metersOf({ row: () => row, meanings, timeZone });

/** A heater runs over the first local midnight and through three power cuts. An outage spans the second one. */
function* readings() {
  for (let [minute, value] = [0, 52_000]; minute < 4 * 1440; minute += 0.5) {
    const isHeating = (minute > 1100 && minute < 1115) || (minute > 2200 && minute < 2400);
    value = [2286, 2310, 2332].includes(minute) ? 0 : value + (isHeating ? 16 : 0.25);
    if (minute < 2500 || minute > 2617)
      for (const metric of ["energy", "t"])
        yield { device: "plug", metric, timeMs: START_MS + minute * MINUTE_MS, value };
  }
}

function daysOf(state: StateStore, history: History, day: number) {
  const clock = new FakeClock(START_MS + day * DAY_MS);
  const query = { device: "plug", metric: "energy", from: "2026-01-01", to: "2026-01-03" };
  const described = { name: "energy", unit: "W.h", kind: "counter" } as const;
  return finish(consumptionOf({ history, state, clock, timeZone }, query, fake(described))).periods;
}

test.each([true, false])("days keep their amounts, with files: %s", async (usesFiles) => {
  const files = new HistoryFiles(memoryState(), new SimulatedDisk({ random: seededRandom(1) }).mount());
  const state = files.store;
  const history = new History({ retentionMs: { raw: 7 * DAY_MS, minute: 90 * DAY_MS } });
  const node = { state, history, meters, ...(usesFiles && { historyFiles: files }) };
  await storeReadings(state, [...readings()]);
  for (const day of [6.5, 6.51]) await maintain(day, node);
  expect(allFiles(state).length > 0).toBe(usesFiles);
  const young = daysOf(state, history, 6.51);
  expect(young[1]).toMatchObject({ resets: 3 });
  history.shortenRetention(DAY_MS);
  // The readings are past their time, but are not deleted yet.
  expect(daysOf(state, history, 200)).toEqual(young);
  await maintain(6.52, node);
  expect(history.raw(state, { device: "plug", metric: "energy", ...ALL }).points.length).toBe(0);
  expect(daysOf(state, history, 200)).toEqual(young);
  expect(readKeyReadings(state, "plug/energy", ALL).length).toBeLessThan(700);
  expect(readKeyReadings(state, "plug/t", ALL)).toEqual([]);

  const newNode = memoryState();
  for (const part of ["raw", "hour"] as const) {
    const request = { cursor: { ...FIRST_CURSOR, part }, sinceMs: { raw: 0, minute: 0, hour: 0 } };
    const source = { state, rows: new Map([["plug", row]]), meanings };
    const { slices } = readStatePage(source, request);
    await newNode.transaction((transaction) => {
      for (const slice of slices) mergeSlice(transaction, slice);
    });
  }
  expect(daysOf(newNode, history, 200)).toEqual(young);

  await state.transaction((transaction) => {
    const editing = { transaction, row: { ...row }, recent: fake({ merge: () => {} }) };
    adoptReplaced(editing as never, "energy", [{ ...ALL, version: 1 }]);
  });
  expect(readKeyReadings(state, "plug/energy", ALL)).toEqual([]);
});
