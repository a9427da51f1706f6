/**
 * The boards of a group have some settings in common, but people decide at one board, which may be dead or cut off. So the
 * gateway passes a decision that the group does not confirm at once on to the other boards. When any board of the working group
 * has confirmed that decision or a later one, the copies that still wait are removed, or a board that returns would undo what has
 * happened since. Each node does this for the boards that it serves.
 */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { NamedAlarms } from "../../../io/named-alarms.ts";
import { ordinaryWinnerOf, presentValue } from "../../../model/arbiter/arbiter.ts";
import { type Decision, SLOTS } from "../../../model/arbiter/decisions.ts";
import { hasMajority } from "../../../model/board-group-health.ts";
import { membershipIn } from "../../../model/board-groups.ts";
import type { OutputView } from "../../../model/service/outputs.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { isShared, reportedIn } from "./device-terms.ts";
import { desire } from "./people.ts";
import type { Reconciler } from "./reconciler.ts";
import { isAnswered } from "./reports.ts";
import { viewOf } from "./views.ts";

/** A working group confirms a change within this time. */
const CONFIRM_MS = 1500;
/** An older decision may have been confirmed and replaced before its board last restarted. */
const FRESH_MS = 10_000;

/** The latest ordinary decision for one setting at one board. */
interface Standing {
  readonly row: DeviceRow;
  readonly decision: Decision | undefined;
  readonly isAnswered: boolean;
}

export class SharedSettings {
  readonly #reconciler: Reconciler;
  readonly #alarms: NamedAlarms;
  /** The devices that have been seen in each group. Some may have left it. */
  readonly #devices = new Map<string, Set<string>>();

  constructor(reconciler: Reconciler) {
    this.#reconciler = reconciler;
    this.#alarms = new NamedAlarms(reconciler.host.clock);
    for (const row of reconciler.host.projection.rows.values()) this.#note(row);
  }

  applied(applied: readonly Applied[]): void {
    for (const { type, row } of applied) {
      const group = type === "reported" || type === "outputs" ? this.#note(row) : undefined;
      if (group !== undefined) this.#alarms.once(group, CONFIRM_MS, () => this.#align(group));
    }
  }

  /** Credits each shared value to whoever has decided it at any board. */
  credited(row: DeviceRow, views: readonly OutputView[]): readonly OutputView[] {
    const group = this.#note(row);
    if (group === undefined) return views;
    const shared = sharedStatesOf([row]).flatMap((state): OutputView | [] => {
      const [own, reported] = [views.find((one) => one.state === state), reportedIn(row, state)];
      if (own !== undefined && own.decision.source !== "device") return own;
      const author = latestOf(
        this.#standings(group, state).filter(
          (one) =>
            (one.isAnswered || this.#isOnline(one.row)) &&
            one.decision?.source !== "device" &&
            presentValue(one.decision) === reported,
        ),
      );
      if (author === undefined || reported === undefined)
        return own === undefined ? [] : { ...own, decision: { ...own.decision, by: "the group" } };
      return { state, decision: viewOf(author), reported, status: "confirmed", overruled: [] };
    });
    return [...views.filter(({ state }) => !isShared(row, state)), ...shared];
  }

  close(): void {
    this.#alarms.close();
  }

  /** Returns the id of the board's group, if it has shared settings. */
  #note(row: DeviceRow): string | undefined {
    const id = row.reported.states?.some((one) => one.isShared)
      ? membershipIn(row.reported.entries)?.id
      : undefined;
    if (id !== undefined) this.#devices.getOrInsertComputed(id, () => new Set()).add(row.id);
    return id;
  }

  #membersOf(group: string): readonly DeviceRow[] {
    return [...(this.#devices.get(group) ?? [])].flatMap((id) => {
      const row = this.#reconciler.host.row(id);
      return row !== undefined && !row.isRemoved && membershipIn(row.reported.entries)?.id === group
        ? row
        : [];
    });
  }

  #standings(group: string, state: string): readonly Standing[] {
    return this.#membersOf(group).flatMap((row) => {
      if (!isShared(row, state)) return [];
      const output = this.#reconciler.book.get(row.id, state);
      const decision = ordinaryWinnerOf(output);
      return {
        row,
        decision,
        isAnswered: isAnswered(output, output.seen?.boot) && !output.seen?.isDifferent,
      };
    });
  }

  #align(group: string): void {
    const { host, time } = this.#reconciler;
    if (host.copies?.isCatchingUp) return;
    for (const state of sharedStatesOf(this.#membersOf(group))) {
      const all = this.#standings(group, state);
      const confirmed = latestOf(all.filter((one) => one.isAnswered && this.#isInWorkingGroup(one.row)));
      const isSettled = ({ atMs }: Decision): boolean => confirmed !== undefined && confirmed.atMs >= atMs;
      const latest = latestOf(all.filter(({ decision }) => decision?.id === SLOTS.desired));
      const isDue = latest !== undefined && !isSettled(latest) && time.ageOf(latest.atMs) < FRESH_MS;
      if (isDue && time.ageOf(latest.atMs) < CONFIRM_MS) {
        this.#alarms.once(group, CONFIRM_MS - time.ageOf(latest.atMs), () => this.#align(group));
        continue;
      }
      for (const { row, decision, isAnswered } of all.filter((one) => host.ownership.serves(one.row.id))) {
        const isWaiting = decision?.id === SLOTS.desired && decision.value !== undefined && !isAnswered;
        if (isDue && (decision?.atMs ?? 0) < latest.atMs && !(isWaiting && decision.value === latest.value))
          this.#desire(row, state, latest.value, latest);
        else if (isWaiting && decision.source === "person" && !decision.isEnforced && isSettled(decision))
          this.#desire(row, state, undefined, decision);
      }
    }
  }

  /** A board whose app has another range refuses the copy, and the others still get theirs. */
  #desire({ id }: DeviceRow, state: string, value: Decision["value"], { by, atMs }: Decision): void {
    const write = async (): Promise<void> =>
      desire(this.#reconciler, id, { [state]: value ?? null }, { by }, atMs);
    write().catch(ignoring(OUTAGES, DISK_FAILURES, ["SHADOW_INVALID"]));
  }

  #isOnline({ id }: DeviceRow): boolean {
    return this.#reconciler.host.queries.device(id)?.state === "online";
  }

  #isInWorkingGroup(row: DeviceRow): boolean {
    const own = membershipIn(row.reported.entries);
    return own !== undefined && hasMajority(own) && this.#isOnline(row);
  }
}

function sharedStatesOf(rows: readonly DeviceRow[]): readonly string[] {
  return [
    ...new Set(
      rows.flatMap(({ reported }) => reported.states?.flatMap((one) => (one.isShared ? one.name : [])) ?? []),
    ),
  ];
}

function latestOf(standings: readonly Standing[]): Decision | undefined {
  return standings
    .flatMap(({ decision }) =>
      decision !== undefined && presentValue(decision) !== undefined ? decision : [],
    )
    .toSorted((a, b) => b.atMs - a.atMs)[0];
}
