/**
 * Judges the states that devices report, as they arrive. The periodic look visits only the states that are
 * bad or have an alert. All devices are visited at the start, after a takeover, and when the rules change.
 */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Applied } from "../../../state/apply-message.ts";
import type { DeviceRow } from "../../../state/device-row.ts";
import { nameOf } from "./findings.ts";
import { RuleIndex } from "./rule-index.ts";
import { builtInCheck, ruleCheck, type StateCheck, stateOf } from "./state-checks.ts";
import type { Watch, WatchParts } from "./watch.ts";

/** A device that has restarted may need this long to report a state again. Then the state is gone. */
const MISSING_MS = 86_400_000;

interface BadState {
  readonly check: StateCheck;
  readonly value: Value;
  readonly sinceMs: number;
  readonly monotonicMs: number;
}

export function statesWatch({ host, findings, alerting, settings }: WatchParts): Watch {
  const { clock, ownership, projection, meanings } = host;
  const rules = new RuleIndex(settings, stateOf);
  /** By device, and then by the id of the condition. */
  const bad = new Map<string, ReadonlyMap<string, BadState>>();
  /** When the state of a standing condition was first seen not to be bad, by the monotonic clock. */
  let calmSinceMs = new Map<string, number>();
  let isSurveyDue = true;

  const checksOf = (row: DeviceRow, state: string, value: Value | undefined): readonly StateCheck[] => {
    const named = rules
      .of(row, state)
      .filter((rule) => rule.state !== undefined || !Object.hasOwn(row.values, state))
      .map((rule) => ruleCheck(rule, state));
    const isFlag = value === undefined || typeof value === "boolean";
    const builtIn = isFlag ? builtInCheck(meanings.ofState(row, state)) : undefined;
    return builtIn === undefined ? named : [builtIn, ...named];
  };

  const raiseDue = (row: DeviceRow): void => {
    // A condition that the site's store may hold already must not be written again.
    if (!alerting.site.records.isLoaded) return;
    for (const [id, { check, value, sinceMs, monotonicMs }] of bad.get(row.id) ?? []) {
      calmSinceMs.delete(id);
      if (clock.monotonicMs() - monotonicMs < check.forMs) continue;
      const finding = check.finding({ device: nameOf(row), id: row.id, value });
      findings.ofDevice(id, row, { ...finding, group: check.group, sinceMs });
    }
  };

  const judge = (row: DeviceRow, entries: Readonly<Record<string, Value>>): void => {
    const [before, now] = [bad.get(row.id), new Map<string, BadState>()];
    for (const [state, value] of Object.entries(entries))
      for (const check of checksOf(row, state, value)) {
        if (!check.isBad(value)) continue;
        const id = `${check.group} ${row.id} ${state}`;
        const since = before?.get(id) ?? { sinceMs: clock.wallMs(), monotonicMs: clock.monotonicMs() };
        now.set(id, { ...since, check, value });
      }
    if (now.size === 0) bad.delete(row.id);
    else bad.set(row.id, now);
    raiseDue(row);
  };

  const isWatched = (row: DeviceRow): boolean => !row.isRemoved && ownership.serves(row.id);

  const survey = (): void => {
    isSurveyDue = false;
    for (const row of projection.rows.values()) if (isWatched(row)) judge(row, row.reported.entries);
  };

  const follow = (applied: readonly Applied[]): void => {
    const changed = new Set<DeviceRow>();
    for (const one of applied) {
      if (one.type === "reported" && isWatched(one.row)) {
        // A state that ends now may have become due since the last look.
        raiseDue(one.row);
        judge(one.row, one.entries);
      } else if (one.type === "hello" || one.type === "model" || one.type === "edited") changed.add(one.row);
    }
    for (const row of changed) if (isWatched(row)) judge(row, row.reported.entries);
  };

  const clearCalm = (): void => {
    const [before, nowMs] = [calmSinceMs, clock.monotonicMs()];
    calmSinceMs = new Map();
    for (const [id, { group, device = "" }] of findings.conditions.all()) {
      const row = group.startsWith("state ") ? host.row(device) : undefined;
      if (row === undefined || !isWatched(row)) continue;
      const state = id.slice(`${group} ${device} `.length);
      const value = row.reported.entries[state];
      const check = checksOf(row, state, value).find((one) => one.group === group);
      if (value !== undefined && check?.isBad(value)) continue;
      const sinceMs = before.get(id) ?? nowMs;
      const isRuleGone = check === undefined && !group.startsWith("state of ");
      const calmMs = value === undefined && !isRuleGone ? MISSING_MS : (check?.calmMs ?? 0);
      if (nowMs - sinceMs >= calmMs) findings.clear(id);
      else calmSinceMs.set(id, sinceMs);
    }
  };

  if (!ownership.isShared) survey();
  return {
    applied: follow,
    // The owner of a third-party device judges its states, whichever node has stored them.
    copied: follow,
    ownershipGained: survey,
    look: () => {
      if (rules.renew() || isSurveyDue) survey();
      for (const device of bad.keys()) {
        const row = host.row(device);
        if (row !== undefined && isWatched(row)) raiseDue(row);
        else bad.delete(device);
      }
      clearCalm();
    },
  };
}
