/** Rows that earlier versions have stored get today's shape when they are loaded. */
import { expect, test } from "vitest";
import { lifeOfIds } from "../../../../../host/gateway/data/ingest/life.ts";
import { DEVICE_PREFIX, encodeJson } from "../../../../../host/gateway/data/state/checkpoint.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { SavedRows } from "../../../../../host/gateway/data/state/saved-rows.ts";
import { upgradeRow } from "../../../../../host/gateway/data/state/upgrade-row.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";

const {
  numbers,
  arguments: _,
  stopped,
  label,
  chipId,
  journalId,
  life,
  lifeJournalId,
  ...OLD
} = newRow("pump");

test("a saved row of 0.1.0 gets all fields, and counts its last sequence number as stored", async () => {
  const state = memoryState();
  const saved = encodeJson({ ...OLD, boot: 2, seq: 7 });
  await state.transaction((transaction) => transaction.put(`${DEVICE_PREFIX}pump`, saved));
  expect(new SavedRows().load(state).get("pump")).toEqual({
    ...newRow("pump"),
    boot: 2,
    seq: 7,
    numbers: [{ boot: 2, to: 7 }],
  });
});

test("a row of today stays as it is, also in the order of its fields", () => {
  const row = { ...newRow("pump"), life: 5, forwarded: [{ boot: 1, to: 9 }] };
  expect(JSON.stringify(upgradeRow(row))).toBe(JSON.stringify(row));
});

test("a board that was replaced under 0.3.0 is forwarded from the upgrade on", () => {
  const forwarded = [
    { boot: 1, to: 9000 },
    { boot: 2, to: 50 },
  ];
  expect(upgradeRow({ ...OLD, numbers: [{ boot: 1, to: 7 }], forwarded }).forwarded).toEqual([
    { boot: 1, to: 7 },
  ]);
});

test("a life does not outlast a replacement that 0.3.0 has stored", () => {
  const lives = [1, 2].map((id) => upgradeRow({ ...OLD, life: 5, lifeJournalId: 1, journalId: id }).life);
  expect(lives).toEqual([5, lifeOfIds("", 2)]);
});
