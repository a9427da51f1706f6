/** Finds when a rule would have fired, with the same checks and the same replay that raise its alerts. */

import { requestError } from "../../../../protocols/error.ts";
import { mapInSteps, type Steps } from "../../../core/steps.ts";
import { DEFAULT_SETTINGS, type Rule } from "../../../model/alerts/settings.ts";
import { ENOUGH_MS } from "../../../model/long-reads.ts";
import {
  DEVICES_MAX,
  type Firing,
  LISTED_MAX,
  type RulePreview,
  SPAN_MS,
} from "../../../model/service/rule-preview.ts";
import type { Sources } from "../../control/expressions/sources.ts";
import { readStoredSamples, type Stored } from "../../control/expressions/stored-samples.ts";
import { isCombined, SUBJECTS } from "./checks.ts";
import { CombinedSeries, seriesOfRule } from "./combined-series.ts";
import { Plans } from "./plans.ts";
import { Replay } from "./replay.ts";
import { expressionProblemsOf } from "./rule-expressions.ts";
import { unitOf } from "./verdicts.ts";

export function* previewRule(rule: Omit<Rule, "name">, sources: Sources): Steps<RulePreview> {
  const [{ host }, named] = [sources, { ...rule, name: "" }];
  const [key, invalid] = expressionProblemsOf(rule)[0] ?? [];
  if (key !== undefined) throw requestError(`body/${key} ${invalid}`);
  const problem = problemOf(rule);
  if (problem !== undefined) throw requestError(`A preview needs ${problem}.`);
  const plans = new Plans({ ...DEFAULT_SETTINGS, rules: [named] }, host.meanings);
  const rows = [...host.projection.rows.values()].filter(({ isRemoved }) => !isRemoved);
  const planned = yield* mapInSteps(rows, (row) =>
    SUBJECTS.flatMap((subject) =>
      plans.namesOf(row, subject).flatMap((name) => {
        const checks = plans.of(row, subject, name)?.checks.filter((check) => check.rule) ?? [];
        return checks.length === 0 ? [] : { row, subject, name, checks };
      }),
    ),
  );
  const all = planned.flat();
  if (isCombined(rule))
    all.push(...seriesOfRule(named, sources).map((series) => ({ ...series, checks: [] })));
  const chosen = all.sort((a, b) => (a.row.id < b.row.id ? -1 : 1)).slice(0, DEVICES_MAX);
  const nowMs = host.clock.wallMs();
  let [oldestMs, cutMs] = [nowMs, nowMs - SPAN_MS];
  const firings: Firing[] = [];
  const enoughMs = host.clock.monotonicMs() + ENOUGH_MS;
  let checked = 0;
  let count = 0;
  for (const series of chosen) {
    using combined = isCombined(rule) ? new CombinedSeries(named, series, sources) : undefined;
    sources.dropUnused();
    const read = function* (fromMs: number): Steps<Stored> {
      const stored = yield* combined?.read(fromMs) ??
        readStoredSamples(host, series, { fromMs, toMs: nowMs + 1 });
      const firstMs = stored.samples.find(({ value }) => !combined || value !== undefined)?.timeMs ?? nowMs;
      oldestMs = Math.min(oldestMs, firstMs);
      if (stored.isCut) cutMs = Math.max(cutMs, firstMs);
      return stored;
    };
    const replay = new Replay(read, nowMs - SPAN_MS);
    for (const check of (combined ?? series).checks) {
      const { track, closed } = yield* replay.runInSteps(check);
      const breaches = closed
        .concat(track.at(nowMs) ?? [])
        .filter(({ endedMs = nowMs }) => endedMs >= nowMs - SPAN_MS);
      count += breaches.length;
      for (const breach of breaches.slice(-LISTED_MAX)) {
        const { sinceMs, endedMs } = breach;
        const { summary } = check.describe(breach, unitOf(series));
        firings.push({ device: series.row.id, sinceMs, ...(endedMs && { endedMs }), summary });
      }
    }
    checked += 1;
    if (host.clock.monotonicMs() >= enoughMs) break;
    yield;
  }
  return {
    devices: all.length,
    checked,
    fromMs: Math.max(oldestMs, cutMs),
    count,
    newest: firings.sort((a, b) => b.sinceMs - a.sinceMs).slice(0, LISTED_MAX),
  };
}

function problemOf(rule: Omit<Rule, "name">): string | undefined {
  const [subject, second] = ([...SUBJECTS, "when"] as const).filter((one) => rule[one] !== undefined);
  if (subject === undefined || second !== undefined)
    return "a metric, a state or an event, and only one of them";
  if (subject === "event" || subject === "when" || (rule.above ?? rule.below) !== undefined) return undefined;
  if (subject === "state")
    return (rule.equals ?? rule.notEquals) === undefined ? "a comparison, such as equals" : undefined;
  const limit = rule.risesPerMinute ?? rule.fallsPerMinute ?? rule.staleSeconds;
  return limit === undefined ? "a limit, such as above or below" : undefined;
}
