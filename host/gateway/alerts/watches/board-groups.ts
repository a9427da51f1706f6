/** Reports a group of boards that has stopped, that one more failure would stop, that disagrees, or that fails again and again. */
import { dueWhile } from "../../../io/every.ts";
import type { Finding } from "../../../model/alerts/records.ts";
import { bestView, hasMajority, riskOf } from "../../../model/board-group-health.ts";
import { isOutdated, membershipIn, type Viewer } from "../../../model/board-groups.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Watch, WatchParts } from "./watch.ts";

/** A takeover, and a board's restart for an update, are over by then. */
const LASTING_MS = { stopped: 20_000, "at risk": 60_000, disagrees: 60_000, unstable: 0 };
const ARRIVAL_MS = 120_000;
const KEY = "board group ";
/** A loose wire may never be open for long, so its gaps are counted. An update and its revert cost each board two. */
const LOSSES = { withinMs: 3_600_000, ofLease: 3, ofBoard: 5, keptMax: 100 };

type Trouble = keyof typeof LASTING_MS;

interface Member extends Viewer {
  readonly row: DeviceRow;
}

/** A board's event. It has lost its lease, or it has missed the board with this number. */
interface Loss {
  readonly device: string;
  readonly missed: number | undefined;
  readonly timeMs: number;
}

export function boardGroupsWatch({ host, findings }: WatchParts): Watch {
  /** Since when each finding has been true, by the monotonic clock. */
  let sinceMs = new Map<string, number>();
  const losses = new Map<string, readonly Loss[]>();
  const startMs = host.clock.monotonicMs();

  const takeEvents = (applied: readonly Applied[]): void => {
    for (const one of applied) {
      if (one.type !== "event" || !["group-lease-lost", "group-board-missing"].includes(one.name)) continue;
      const id = membershipIn(one.row.reported.entries)?.id;
      const missed = typeof one.value === "number" ? one.value : undefined;
      const loss = { device: one.row.id, missed, timeMs: one.timeMs };
      if (id !== undefined) losses.set(id, [...(losses.get(id) ?? []).slice(-LOSSES.keptMax), loss]);
    }
  };

  const judge = (id: string, members: readonly Member[], before: ReadonlyMap<string, number>): void => {
    const online = members.filter(({ row }) => host.queries.device(row.id)?.state === "online");
    const best = bestView(online);
    // The boards of a group may have several owners, of which one must speak.
    const speaker = best ?? members.toSorted((a, b) => a.membership.number - b.membership.number)[0];
    if (speaker === undefined || !host.ownership.serves(speaker.row.id)) return;
    const nowMs = host.clock.monotonicMs();
    const ids = members.map(({ row }) => row.id).sort();
    const group = `The group ${speaker.membership.name} (${ids.join(", ")})`;
    const report = (
      trouble: Trouble,
      code: Finding["code"],
      summary: string,
      cause: string | undefined,
      follows: readonly string[] = [],
    ): void => {
      const key = `${KEY}${id} ${trouble}`;
      if (cause === undefined) return findings.clear(key);
      sinceMs.set(key, before.get(key) ?? nowMs);
      if (nowMs - (before.get(key) ?? nowMs) >= LASTING_MS[trouble])
        findings.ofSite(key, { code, summary: `${group} ${summary}`, cause, isUrgent: true, follows });
    };
    if (best === undefined) {
      // The boards may still be on their way to a gateway that has just started.
      if (nowMs - startMs < ARRIVAL_MS) return;
      const isInService = members.some(({ row }) => !row.isOutOfService);
      const cause = isInService ? "None of its boards is online." : undefined;
      return report("stopped", "GROUP_STOPPED", "may have stopped", cause, findings.outagesOf(speaker.row));
    }
    const risk = riskOf(best.membership);
    report("stopped", "GROUP_STOPPED", "has stopped", risk?.isStopped ? risk.reason : undefined);
    if (risk?.isStopped) return;
    report("at risk", "GROUP_AT_RISK", "would stop after one more failure", risk?.reason);
    const working = online.filter((one) => hasMajority(one.membership) && !isOutdated(one, online));
    report("disagrees", "GROUP_DISAGREES", "uses different values for a setting", disagreementOf(working));
    const recent = (losses.get(id) ?? []).filter(
      ({ timeMs }) => host.clock.wallMs() - timeMs < LOSSES.withinMs,
    );
    const instability = instabilityOf(recent, members);
    // A gateway that has just started does not know the losses of the last hour.
    if (instability !== undefined || nowMs - startMs >= LOSSES.withinMs)
      report("unstable", "GROUP_UNSTABLE", "loses contact again and again", instability);
  };

  return {
    applied: takeEvents,
    copied: takeEvents,
    dueMs: () =>
      dueWhile(host.projection.rows.values().some(({ reported }) => membershipIn(reported.entries))),
    look: () => {
      const members: Member[] = [];
      for (const row of host.projection.rows.values()) {
        const membership = row.model === undefined && !row.isRemoved && membershipIn(row.reported.entries);
        if (membership) members.push({ row, membership, lastSeenMs: row.lastSeenMs });
      }
      const groups = Map.groupBy(members, ({ membership }) => membership.id);
      const before = sinceMs;
      sinceMs = new Map();
      for (const [id, own] of groups) judge(id, own, before);
      // Its boards were removed, or have founded a new group.
      for (const id of losses.keys()) if (!groups.has(id)) losses.delete(id);
      for (const key of findings.conditions.all().keys())
        if (key.startsWith(KEY) && !groups.has(key.split(" ")[2] ?? "") && host.ownership.isSpokesman)
          findings.clear(key);
    },
  };
}

function disagreementOf(members: readonly Member[]): string | undefined {
  const values = members.flatMap(({ row: { id, reported } }) =>
    (reported.states ?? []).flatMap(({ name, isShared }) =>
      isShared ? { id, name, value: reported.entries[name] } : [],
    ),
  );
  const sentences = [...Map.groupBy(values, ({ name }) => name)]
    .filter(([, all]) => all.some(({ value }) => value !== all[0]?.value))
    .map(([name, all]) => `${name} is ${all.map(({ id, value }) => `${value} at ${id}`).join(", ")}.`);
  return sentences.join(" ") || undefined;
}

/** The board with the loose wire misses all others, so the board that is missed most often is the one to blame. */
function instabilityOf(losses: readonly Loss[], members: readonly Member[]): string | undefined {
  const { lease = [], board = [] } = Object.groupBy(losses, ({ missed }) =>
    missed === undefined ? "lease" : "board",
  );
  const [worst = []] = [...Map.groupBy(board, ({ missed }) => missed).values()].sort(
    (a, b) => b.length - a.length,
  );
  const times = Math.max(
    0,
    ...Map.groupBy(worst, ({ device }) => device)
      .values()
      .map(({ length }) => length),
  );
  const number = worst[0]?.missed;
  const device = members.find(({ membership }) => membership.number === number)?.row.id;
  const sentences = [
    lease.length >= LOSSES.ofLease &&
      "The board on duty has lost its majority several times, and switched its load off.",
    times >= LOSSES.ofBoard && `Board ${number}${device ? ` (${device})` : ""} keeps dropping off the line.`,
  ];
  return sentences.filter(Boolean).join(" ") || undefined;
}
