/** Reports a group of boards that has stopped, or that one more failure would stop. */
import { bestView, type Membership, membershipIn, riskOf } from "../../../model/board-groups.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Watch, WatchParts } from "./watch.ts";

/** A takeover, and a board's restart for an update, are over by then. */
const LASTING_MS = { stopped: 20_000, atRisk: 60_000 };
const KEY = "board group ";

interface Member {
  readonly row: DeviceRow;
  readonly membership: Membership;
}

export function boardGroupsWatch({ host, findings }: WatchParts): Watch {
  /** Since when each finding has been true, by the monotonic clock. */
  let sinceMs = new Map<string, number>();

  const judge = (id: string, members: readonly Member[], before: ReadonlyMap<string, number>): void => {
    const best = bestView(members.filter(({ row }) => host.queries.device(row.id)?.state === "online"));
    // The boards of a group may have several owners, of which one must speak.
    if (best === undefined || !host.ownership.serves(best.row.id)) return;
    const [risk, nowMs] = [riskOf(best.membership), host.clock.monotonicMs()];
    const [stopped, atRisk] = [`${KEY}${id} stopped`, `${KEY}${id} at risk`];
    if (!risk?.isStopped) findings.clear(stopped);
    if (risk === undefined) return findings.clear(atRisk);
    const key = risk.isStopped ? stopped : atRisk;
    sinceMs.set(key, before.get(key) ?? nowMs);
    if (nowMs - (before.get(key) ?? nowMs) < LASTING_MS[risk.isStopped ? "stopped" : "atRisk"]) return;
    const group = `The group ${best.membership.name} (${members
      .map(({ row }) => row.id)
      .sort()
      .join(", ")})`;
    findings.ofSite(key, {
      code: risk.isStopped ? "GROUP_STOPPED" : "GROUP_AT_RISK",
      summary: risk.isStopped ? `${group} has stopped` : `${group} would stop after one more failure`,
      cause: risk.reason,
      isUrgent: true,
    });
  };

  return {
    look: () => {
      const members: Member[] = [];
      for (const row of host.projection.rows.values()) {
        const membership = row.model === undefined && !row.isRemoved && membershipIn(row.reported.entries);
        if (membership) members.push({ row, membership });
      }
      const groups = Map.groupBy(members, ({ membership }) => membership.id);
      const before = sinceMs;
      sinceMs = new Map();
      for (const [id, own] of groups) judge(id, own, before);
      // Its boards were removed, or have founded a new group.
      for (const key of findings.conditions.all().keys())
        if (key.startsWith(KEY) && !groups.has(key.split(" ")[2] ?? "") && host.ownership.isSpokesman)
          findings.clear(key);
    },
  };
}
