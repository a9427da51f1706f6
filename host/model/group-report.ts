/** What is told of a group while its devices answer, and when all have. */
import type { Clock, Dispose } from "../io/seams.ts";
import type { GroupOutcome, GroupReport, GroupRun } from "./service/groups.ts";

/** Outcomes that come together are told together. */
export const PROGRESS_MS = 250;

export interface GroupProgress {
  readonly devices: number;
  readonly done: number;
  /** Of those that are done. */
  readonly failed: number;
}

/** Tells how far it is, and resolves with all. */
export async function reported(
  clock: Clock,
  begin: (tell: (outcome: GroupOutcome) => void) => GroupRun,
  onProgress: (progress: GroupProgress) => void,
): Promise<GroupReport> {
  let stopTelling: Dispose | undefined;
  let [done, failed] = [0, 0];
  const { tag, devices, outcomes } = begin(({ outcome }) => {
    done += 1;
    if (outcome !== "ok") failed += 1;
    stopTelling ??= clock.alarm(PROGRESS_MS, () => {
      stopTelling = undefined;
      onProgress({ devices: devices.length, done, failed });
    });
  });
  const all = await outcomes;
  stopTelling?.();
  return { tag, devices: devices.length, outcomes: all };
}

/** Returns how a group's request ended, for the audit log. */
export function groupOutcome({ outcomes }: Pick<GroupReport, "outcomes">): string {
  const failed = outcomes.filter(({ outcome }) => outcome !== "ok").length;
  return failed === 0 ? "ok" : `${failed} of ${outcomes.length} failed`;
}
