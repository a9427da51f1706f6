/** An export says which of its rows have estimated times. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { DEVICE_PREFIX, encodeJson } from "../../../../host/gateway/data/state/checkpoint.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { exportHistory } from "../../../../host/server/export/export.ts";
import { History } from "../../../../host/store/history/history.ts";
import { DAY_MS, HOUR_MS } from "../../../../host/store/history/streams.ts";
import { openLmdbState } from "../../../../host/store/lmdb-state.ts";
import { scratchFolder } from "../../../support/command-line.ts";

const data = scratchFolder();
const START_MS = Date.UTC(2026, 2, 1);
const LATE_MS = START_MS + DAY_MS + HOUR_MS / 2;

beforeAll(async () => {
  const state = await openLmdbState({ path: join(data, "state") });
  const estimated = [{ boot: 1, clock: 0, life: 0, fromMs: LATE_MS, toMs: LATE_MS }];
  await state.transaction((transaction) => {
    transaction.put(`${DEVICE_PREFIX}a`, encodeJson({ ...newRow("a"), estimated }));
    const readings = [START_MS, LATE_MS].map((timeMs) => ({ device: "a", metric: "t", timeMs, value: 7 }));
    new History().appendAll(transaction, readings);
  });
  await state.close();
});

async function lastColumn(resolution: "raw" | "hour" | "day", toMs: number): Promise<string[]> {
  const file = join(data, "out.csv");
  await exportHistory(file, { data, resolution, format: "csv", timeZone: "UTC", threads: 1 }, { toMs });
  return readFileSync(file, "utf8").match(/[^,]+(?=\r\n)/g) ?? [];
}

test.each(["raw", "hour", "day"] as const)("an export by %s marks them without an option", async (by) => {
  expect(await lastColumn(by, LATE_MS + DAY_MS)).toEqual(["time_estimated", "false", "true"]);
});

test("an export without any has no further column", async () => {
  expect(await lastColumn("raw", LATE_MS)).toEqual(["value", "7"]);
});
