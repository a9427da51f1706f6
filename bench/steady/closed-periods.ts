/** Does what a gateway does after a merge, without its pauses. */
import type { OpenedState } from "../../host/server/data/state-database.ts";
import { duePeriods } from "../../host/store/files/schedule.ts";
import { beginSharingTimes, sharesTimes } from "../../host/store/history/format.ts";

export async function writeDueFiles({ store, historyFiles }: OpenedState, nowMs: number): Promise<void> {
  if (!sharesTimes(store)) await store.transaction(beginSharingTimes);
  await store.flush();
  if (historyFiles === undefined) return;
  for (const period of duePeriods(historyFiles.database, nowMs)) await historyFiles.write(period, nowMs);
}
