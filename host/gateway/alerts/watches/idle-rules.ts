/**
 * A rule with a misspelt name or tag guards nothing, and whoever wrote it sleeps well. So that is an alert.
 *
 * A rule that matches nothing would have every device searched at every look. So between two whole searches, only
 * the devices are searched that have got another name, model, state, tag or place.
 */

import type { Value } from "../../../../protocols/messages.generated.ts";
import { nearest } from "../../../../protocols/nearest.ts";
import { dueWhile } from "../../../io/every.ts";
import { hasSelector, matches } from "../../../model/alerts/match.ts";
import type { Rule } from "../../../model/alerts/settings.ts";
import type { Subject } from "../../../model/sample.ts";
import { comparableOf, truthOfWord, type Worded } from "../../../model/value-words.ts";
import { shownValue } from "../../../model/wording/inputs.ts";
import { keyOfName } from "../../control/expressions/translation.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { eventNamesOf, maySendEvent } from "../../data/state/event-names.ts";
import type { Meanings } from "../../data/state/meanings.ts";
import { SUBJECTS, watchedName } from "../rules/checks.ts";
import { fits } from "../rules/signals.ts";
import { MINUTE_MS, type Watch, type WatchParts } from "./watch.ts";

/** For the devices of a new site to speak. */
const IDLE_MS = 10 * MINUTE_MS;

export function idleRulesWatch({ host, findings, alerting, sources, settings }: WatchParts): Watch {
  const { clock, projection, ownership, copies } = host;
  let idle = new Map<string, number>();
  /** A device that each rule applied to at the last look. While it still does, no other is visited. */
  let examples = new Map<string, DeviceRow>();
  /** When a search of all devices last found nothing for a rule. */
  const searchedMs = new WeakMap<Rule, number>();
  const heard = new Set<DeviceRow>();
  const outlines = new WeakMap<DeviceRow, readonly unknown[]>();

  const hear: Watch["applied"] = (applied) => {
    if (idle.size > 0) for (const { row } of applied) heard.add(row);
  };
  const hasChanged = (row: DeviceRow): boolean => {
    const { values, model, reported, tags, place, isOutOfService, isRemoved } = row;
    const outline = [Object.keys(values).length, model, reported, tags, place, isOutOfService, isRemoved];
    const before = outlines.get(row);
    outlines.set(row, outline);
    return outline.some((part, at) => part !== before?.[at]);
  };

  return {
    applied: hear,
    copied: hear,
    dueMs: () => dueWhile(idle.size > 0),
    look: () => {
      // Without copies no node knows all devices.
      if (!alerting.leads || (ownership.isShared && copies === undefined)) return;
      const [before, known, nowMs] = [idle, examples, clock.monotonicMs()];
      [idle, examples] = [new Map(), new Map()];
      const changed = [...heard].filter(hasChanged);
      heard.clear();
      const find = finder();
      for (const rule of settings().rules) {
        if (rule.when !== undefined) continue;
        const [id, last] = [`idle ${rule.name}`, projection.rows.get(known.get(rule.name)?.id ?? "")];
        const isGuarded = (row: DeviceRow): boolean =>
          isMeant(rule, row) &&
          (canMatch(rule, row, host.meanings, find) ||
            (row.isOutOfService === true && hasSelector(rule)) ||
            sources.computed?.isResting(row.id, rule.metric ?? "", clock.wallMs()) === true);
        const search = (): DeviceRow | undefined => {
          const isRecent = before.has(id) && nowMs - (searchedMs.get(rule) ?? -IDLE_MS) < IDLE_MS;
          if (!isRecent) searchedMs.set(rule, nowMs);
          return (isRecent ? changed : [...projection.rows.values()]).find(isGuarded);
        };
        const example = last !== undefined && isGuarded(last) ? last : search();
        if (example !== undefined) {
          examples.set(rule.name, example);
          continue;
        }
        const sinceMs = before.get(id) ?? nowMs;
        idle.set(id, sinceMs);
        if (nowMs - sinceMs < IDLE_MS || findings.has(id)) continue;
        const rows = [...projection.rows.values()].filter((row) => isMeant(rule, row));
        findings.ofSite(id, {
          code: "RULE_IDLE",
          summary: `The alert rule ${rule.name} matches no ${rule.metric ? "readings" : `${subjectOf(rule)}s`}`,
          cause: whyIdle(rule, rows, find),
          toldBy: findings.keysConcerning(rule.name),
        });
      }
      for (const [key, { code }] of findings.conditions.all())
        if (code === "RULE_IDLE" && key.startsWith("idle ") && !idle.has(key)) findings.clear(key);
    },
  };
}

/** Returns why a rule without `when` can match nothing on these devices, if that is so. */
export function idleReasonOf(rule: Rule, rows: readonly DeviceRow[], meanings: Meanings): string | undefined {
  const find = finder();
  return rows.some((row) => canMatch(rule, row, meanings, find)) ? undefined : whyIdle(rule, rows, find);
}

function isMeant(rule: Rule, { id: device, tags = [], place = "", isRemoved }: DeviceRow): boolean {
  return !isRemoved && matches(rule, { device, tags, place });
}

function canMatch(rule: Rule, row: DeviceRow, meanings: Meanings, find: Find): boolean {
  if (rule.event !== undefined) return maySendEvent(row, rule.event);
  if (find(row, "metric", rule.metric) !== undefined) return true;
  const state = find(row, "state", watchedName(rule, "state"));
  const value = state === undefined ? undefined : row.reported.entries[state];
  return (
    state !== undefined && (value === undefined || canCompare(rule, value, meanings.ofState(row, state)))
  );
}

/** Returns false if no value of this one's type can be what the rule asks for. */
function canCompare(rule: Rule, value: Value, words: Worded): boolean {
  if (typeof value === "boolean") return fits(rule, true, words) || fits(rule, false, words);
  if (rule.notEquals !== undefined) return true;
  if (rule.equals === undefined) return typeof comparableOf(value) === "number";
  const wanted = comparableOf(rule.equals);
  return typeof value === "string" || typeof wanted === "number" || truthOfWord(wanted, words) !== undefined;
}

function whyIdle(rule: Rule, rows: readonly DeviceRow[], find: Find): string {
  const subject = subjectOf(rule);
  const wanted = rule[subject] ?? "";
  const all = (kind: Subject): readonly string[] => [...new Set(rows.flatMap((row) => namesOf(row, kind)))];
  if (SUBJECTS.every((kind) => all(kind).length === 0))
    return "No device with readings matches the rule's device, tag or place.";
  for (const row of rows) {
    const value = row.reported.entries[find(row, "state", watchedName(rule, "state")) ?? ""];
    if (value !== undefined)
      return `The state "${wanted}" has values such as ${shownValue(value)}, which the rule's comparison does not suit.`;
  }
  const missing = `None of the rule's devices has the ${subject} "${wanted}"`;
  const other = SUBJECTS.find((kind) => rows.some((row) => find(row, kind, wanted) !== undefined));
  if (other !== undefined)
    return `${missing}, but one has the ${other} of that name. Write a rule with "${other}".`;
  const names = [...all(subject), ...(subject === "metric" ? all("state") : [])];
  const near = nearest(wanted, [...new Set(names.map((name) => name.toLowerCase()))]);
  return `${missing}${near ? `; did you mean "${near}"?` : "."}`;
}

function subjectOf(rule: Rule): Subject {
  return SUBJECTS.find((subject) => rule[subject] !== undefined) ?? "metric";
}

/** Returns a device's own spelling of a name, if it has that name. */
type Find = (row: DeviceRow, subject: Subject, wanted: string | undefined) => string | undefined;

/** The result remembers the names of each device that it has visited, so it must not outlive a look. */
function finder(): Find {
  const known = { metric: new Map(), state: new Map(), event: new Map() } satisfies Record<Subject, unknown>;
  return (row, subject, wanted) => {
    if (wanted === undefined) return undefined;
    const ofRows: Map<DeviceRow, Map<string, string>> = known[subject];
    const names =
      ofRows.get(row) ??
      new Map(
        namesOf(row, subject)
          .toReversed()
          .map((name) => [keyOfName(name), name]),
      );
    ofRows.set(row, names);
    return names.get(keyOfName(wanted));
  };
}

function namesOf(row: DeviceRow, subject: Subject): readonly string[] {
  const { values, reported, model } = row;
  if (subject === "metric") return Object.keys(values);
  if (subject === "event") return eventNamesOf(row) ?? [];
  return [...Object.keys(reported.entries), ...(model?.states?.map(({ name }) => name) ?? [])];
}
