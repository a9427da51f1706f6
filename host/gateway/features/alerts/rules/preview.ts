/** Finds when a rule would have fired, with the same checks and the same replay that raise its alerts. */
import { TardigradeError } from "../../../../../protocols/error.ts";
import type { Sources } from "../../expressions/sources.ts";
import { type Stored, storedSamples } from "../../expressions/stored-samples.ts";
import type { Firing, RulePreview } from "../../rule-preview/types.ts";
import { DEFAULT_SETTINGS, type Rule } from "../settings.ts";
import { isCombined, SUBJECTS } from "./checks.ts";
import { CombinedSeries, seriesOfRule } from "./combined-series.ts";
import { Plans } from "./plans.ts";
import { Replay } from "./replay.ts";
import { expressionProblemsOf } from "./rule-expressions.ts";
import { unitOf } from "./verdicts.ts";

export const SPAN_MS = 7 * 86_400_000;
/** The result says how many devices this limit has left out. */
export const DEVICES_MAX = 50;
export const LISTED_MAX = 10;

export async function previewRule(rule: Omit<Rule, "name">, sources: Sources): Promise<RulePreview> {
  const [{ host }, named] = [sources, { ...rule, name: "" }];
  const [key, invalid] = expressionProblemsOf(rule)[0] ?? [];
  if (key !== undefined) throw new TardigradeError("REQUEST_INVALID", `body/${key} ${invalid}`);
  const problem = problemOf(rule);
  if (problem !== undefined) throw new TardigradeError("REQUEST_INVALID", `A preview needs ${problem}.`);
  const plans = new Plans({ ...DEFAULT_SETTINGS, rules: [named] }, host.meanings);
  const rows = [...host.projection.rows.values()].filter(({ isRemoved }) => !isRemoved);
  const all = rows.flatMap((row) =>
    SUBJECTS.flatMap((subject) =>
      plans.namesOf(row, subject).flatMap((name) => {
        const checks = plans.of(row, subject, name)?.checks.filter((check) => check.rule) ?? [];
        return checks.length === 0 ? [] : { row, subject, name, checks };
      }),
    ),
  );
  if (isCombined(rule))
    all.push(...seriesOfRule(named, sources).map((series) => ({ ...series, checks: [] })));
  const checked = all.sort((a, b) => (a.row.id < b.row.id ? -1 : 1)).slice(0, DEVICES_MAX);
  const nowMs = host.clock.wallMs();
  let [oldestMs, cutMs] = [nowMs, nowMs - SPAN_MS];
  const firings: Firing[] = [];
  for (const series of checked) {
    using combined = isCombined(rule) ? new CombinedSeries(named, series, sources) : undefined;
    const read = (fromMs: number): Stored => {
      const stored = combined?.read(fromMs) ?? storedSamples(host, series, { fromMs, toMs: nowMs + 1 });
      const firstMs = stored.samples.find(({ value }) => !combined || value !== undefined)?.timeMs ?? nowMs;
      oldestMs = Math.min(oldestMs, firstMs);
      if (stored.isCut) cutMs = Math.max(cutMs, firstMs);
      return stored;
    };
    const replay = new Replay(read, nowMs - SPAN_MS);
    for (const check of (combined ?? series).checks) {
      const { track, closed } = replay.run(check);
      for (const breach of closed.concat(track.at(nowMs) ?? [])) {
        const { sinceMs, endedMs } = breach;
        const { summary } = check.describe(breach, unitOf(series));
        if ((endedMs ?? nowMs) >= nowMs - SPAN_MS)
          firings.push({ device: series.row.id, sinceMs, ...(endedMs && { endedMs }), summary });
      }
    }
    // Devices are served between two series.
    await new Promise<void>((resolve) => host.clock.alarm(0, resolve));
  }
  return {
    devices: all.length,
    checked: checked.length,
    fromMs: Math.max(oldestMs, cutMs),
    count: firings.length,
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
