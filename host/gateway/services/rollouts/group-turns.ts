/**
 * A group of boards stops if two of them restart together, so rollouts take its members one at a time. The nodes of a
 * site find the same turn, because they all read it from the stored reports.
 */
import type { Report } from "./records.ts";

export interface Member {
  readonly device: string;
  /** The id of its group. */
  readonly group: string;
  readonly isOnline: boolean;
  readonly isReverting: boolean;
  readonly report: Report | undefined;
}

/** Takes the members in the order of their rollouts and plans, and returns those that must wait for another. */
export function waitingOf(members: readonly Member[]): ReadonlySet<string> {
  const waiting = new Set<string>();
  for (const open of Map.groupBy(members.filter(isOpen), ({ group }) => group).values()) {
    // A board that is restarting is offline too, and keeps its turn.
    const first = open.find(hasBegun) ?? open.find(({ isOnline }) => isOnline) ?? open[0];
    for (const member of open) if (member !== first) waiting.add(member.device);
  }
  return waiting;
}

function isOpen({ isReverting, report }: Member): boolean {
  const phase = report?.phase ?? "untouched";
  if (phase === "failed" || phase === "refused" || phase === "skipped") return false;
  return isReverting ? phase !== "untouched" && phase !== "reverted" : phase !== "updated";
}

function hasBegun({ isReverting, report }: Member): boolean {
  return !isReverting && (report?.isBegun === true || report?.phase === "held");
}
