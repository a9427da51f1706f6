/** A process beside a gateway that replaces the history's files reports damage only if there is some. */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nodeDisk } from "../../../../host/io/disk.ts";
import { readBesideGateway } from "../../../../host/server/export/read-only-state.ts";
import { FileReader } from "../../../../host/store/files/file-reader.ts";
import { FiledState } from "../../../../host/store/files/filed-state.ts";
import { HistoryFiles } from "../../../../host/store/files/history-files.ts";
import { allFiles } from "../../../../host/store/history/periods.ts";
import { entriesUnder, SeriesFinder } from "../../../../host/store/history/series.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { applyChanges } from "../../../../host/store/state-store.ts";
import {
  answersOf,
  maintain,
  readingsOf,
  rightAnswers,
  START_MS,
  storeReadings,
} from "../../../support/filed-history.ts";
import { folderWith } from "../../../support/folder-with.ts";

const READINGS = readingsOf("a", 8, 3_600_000);

/** The reader sees the database as it was at the last look(), as a process that shares it through LMDB does. */
async function openBoth() {
  const folder = folderWith({});
  const historyFiles = new HistoryFiles(memoryState(), nodeDisk(folder));
  await storeReadings(historyFiles.store, READINGS);
  await maintain(20, { state: historyFiles.store, historyFiles });
  const view = memoryState();
  onTestFinished(() => view.close());
  const look = (): Promise<void> =>
    view.transaction((transaction) => applyChanges(transaction, entriesUnder(historyFiles.database, "")));
  await look();
  return { folder, historyFiles, look, state: new FiledState(view, new FileReader(nodeDisk(folder))) };
}

test("a read outlasts the replacement of one file after the other", async () => {
  const { historyFiles, look, state } = await openBoth();
  const periods = allFiles(state).map(({ period }) => period);
  expect(periods.length).toBeGreaterThan(6);
  const answers = await readBesideGateway(state, async () => {
    const period = periods.shift();
    if (period !== undefined) await historyFiles.write(period, START_MS);
    try {
      return answersOf(state, "a");
    } finally {
      await look();
    }
  });
  expect([answers, periods]).toEqual([rightAnswers(READINGS), []]);
});

test("the search for series goes on at the file that was replaced", async () => {
  const { folder, historyFiles, look, state } = await openBoth();
  const finder = new SeriesFinder();
  await historyFiles.write(allFiles(state).at(-1)?.period ?? "", START_MS);
  expect(() => finder.find(state)).toThrow("is missing");
  await look();
  rmSync(join(folder, "history", readdirSync(join(folder, "history")).sort()[0] ?? ""));
  const afresh = new FiledState(state.database, new FileReader(nodeDisk(folder)));
  expect(finder.find(afresh)).toEqual([{ device: "a", metric: "t" }]);
});

test("a missing file that the newest state still names is damage", async () => {
  const { folder, state } = await openBoth();
  const [name = ""] = readdirSync(join(folder, "history"));
  rmSync(join(folder, "history", name));
  await expect(readBesideGateway(state, () => answersOf(state, "a"))).rejects.toMatchObject({
    code: "STATE_CORRUPT",
    message: expect.stringContaining(name),
  });
});
