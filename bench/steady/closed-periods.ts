/** Does what a gateway does after a merge, without its pauses. */
import type { OpenedState } from "../../host/server/data/state-database.ts";
import { duePeriods } from "../../host/store/files/schedule.ts";

export async function writeDueFiles({ store, historyFiles }: OpenedState, nowMs: number): Promise<void> {
  await store.flush();
  if (historyFiles === undefined) return;
  for (const period of duePeriods(historyFiles.database, nowMs)) await historyFiles.write(period, nowMs);
}
