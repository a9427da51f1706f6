/** The history gives back every string of a state, however many different ones there were. */
import { expect, test } from "vitest";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { codeOf, mergeWords, STATE_WORDS_MAX } from "../../../../../host/gateway/data/state/state-codes.ts";
import { changesBefore, stateChanges } from "../../../../../host/gateway/data/state/state-history.ts";
import { recordStates } from "../../../../../host/gateway/data/state/state-recording.ts";
import { History } from "../../../../../host/store/history/history.ts";
import type { DeviceReadings } from "../../../../../host/store/history/recent.ts";
import { allSeries } from "../../../../../host/store/history/series.ts";
import { DAY_MS, seriesOfState } from "../../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";

const cards = (count: number, name = "card"): string[] =>
  Array.from({ length: count }, (_, at) => `${name}-${at}`);

function openReader() {
  const source = { history: new History({ retentionMs: { hour: 100 * DAY_MS } }), state: memoryState() };
  const row = newRow("gate");
  const report = (values: readonly Value[], fromMs: number, everyMs: number): Promise<void> =>
    source.state.transaction((transaction) => {
      const points: DeviceReadings[] = [];
      for (const [at, value] of values.entries()) {
        const entries = [{ key: "card", value }];
        const body = { type: "message", message: { kind: "shadow", role: 1, version: 0, entries } } as const;
        const record = { device: row.id, stamp: 0n, offset: 0, wallMs: fromMs + at * everyMs, body };
        recordStates(transaction, row, record, points);
      }
      const readings = points.flatMap((one) =>
        one.readings.map((reading) => ({ device: row.id, ...reading })),
      );
      source.history.appendAll(transaction, readings);
    });
  const values = (): (Value | null)[] =>
    stateChanges(source, row, { state: "card", fromMs: 0, toMs: 400 * DAY_MS }).changes.map(
      ({ value }) => value,
    );
  return { source, row, report, values };
}

test.each([0, 1, 600_000])("every string comes back, with %i ms between the changes", async (everyMs) => {
  const { source, row, report, values } = openReader();
  const sent = [
    ...cards(700),
    "",
    "Tür 🚪",
    "a\0b",
    "\ud800",
    "x".repeat(1000),
    -(2 ** 52),
    true,
    7,
    "card-699",
  ];
  await report(sent, DAY_MS - 1, everyMs);
  expect(values()).toEqual(sent);
  expect(changesBefore(source, row, "card", 400 * DAY_MS).next().value?.value).toBe("card-699");
  expect([row.stateWords?.card?.length, allSeries(source.state)]).toEqual([STATE_WORDS_MAX, []]);
});

test("two strings with the same checksum stay apart", async () => {
  const { report, values } = openReader();
  const sent = [...cards(STATE_WORDS_MAX), "plumless", "other", "buckeroo"];
  expect(codeOf("plumless")).toBe(codeOf("buckeroo"));
  await report(sent, DAY_MS, 1000);
  expect(values()).toEqual(sent);
});

test("the strings that version 0.7.0 has only in a row outlast new ones and a merge", async () => {
  const { source, row, report, values } = openReader();
  const [old, later] = [cards(STATE_WORDS_MAX, "old"), cards(100)];
  row.stateWords = { card: old };
  await source.state.transaction((transaction) => {
    for (const [timeMs, text] of old.entries())
      source.history.append(transaction, {
        device: row.id,
        metric: seriesOfState("card"),
        timeMs,
        value: codeOf(text),
      });
  });
  await report(later, DAY_MS, 1000);
  row.stateWords = mergeWords({ card: later.slice(0, STATE_WORDS_MAX) }, row.stateWords);
  expect(values()).toEqual([...old, ...later]);
});

test("strings expire with their changes", async () => {
  const { source, report } = openReader();
  await report(cards(100), DAY_MS, 1000);
  for (const _round of [1, 2])
    await source.state.transaction((transaction) => source.history.expire(transaction, 200 * DAY_MS));
  expect(allSeries(source.state, { withStates: true })).toEqual([]);
});
