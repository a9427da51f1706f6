/** Finds when a rule would have fired, with the same checks and the same replay that raise its alerts. */
import { TardigradeError } from "../../../../../protocols/error.ts";
import type { GatewayHost } from "../../feature.ts";
import type { Firing, RulePreview } from "../../rule-preview/types.ts";
import { DEFAULT_SETTINGS, type Rule } from "../settings.ts";
import { SUBJECTS } from "./checks.ts";
import { Plans } from "./plans.ts";
import { Replay } from "./replay.ts";
import { type Stored, storedSamples } from "./stored-samples.ts";
import { unitOf } from "./verdicts.ts";

const SPAN_MS = 7 * 86_400_000;
/** The result says how many devices this limit has left out. */
const DEVICES_MAX = 50;
const LISTED_MAX = 10;

export async function previewRule(rule: Omit<Rule, "name">, host: GatewayHost): Promise<RulePreview> {
  const problem = problemOf(rule);
  if (problem !== undefined) throw new TardigradeError("REQUEST_INVALID", `A preview needs ${problem}.`);
  const plans = new Plans({ ...DEFAULT_SETTINGS, rules: [{ ...rule, name: "" }] }, host.meanings);
  const rows = [...host.projection.rows.values()].filter(({ isRemoved }) => !isRemoved);
  const all = rows.flatMap((row) =>
    SUBJECTS.flatMap((subject) =>
      plans.namesOf(row, subject).flatMap((name) => {
        const checks = plans.of(row, subject, name)?.checks.filter((check) => check.rule) ?? [];
        return checks.length === 0 ? [] : { row, subject, name, checks };
      }),
    ),
  );
  const checked = all.sort((a, b) => (a.row.id < b.row.id ? -1 : 1)).slice(0, DEVICES_MAX);
  const nowMs = host.clock.wallMs();
  let [oldestMs, cutMs] = [nowMs, nowMs - SPAN_MS];
  const firings: Firing[] = [];
  for (const series of checked) {
    const read = (fromMs: number): Stored => {
      const stored = storedSamples(host, series, { fromMs, toMs: nowMs + 1 });
      const firstMs = stored.samples[0]?.timeMs ?? nowMs;
      oldestMs = Math.min(oldestMs, firstMs);
      if (stored.isCut) cutMs = Math.max(cutMs, firstMs);
      return stored;
    };
    const replay = new Replay(read, nowMs - SPAN_MS);
    for (const check of series.checks) {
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
  const [subject, second] = SUBJECTS.filter((one) => rule[one] !== undefined);
  if (subject === undefined || second !== undefined)
    return "a metric, a state or an event, and only one of them";
  if (subject === "event" || (rule.above ?? rule.below) !== undefined) return undefined;
  if (subject === "state")
    return (rule.equals ?? rule.notEquals) === undefined ? "a comparison, such as equals" : undefined;
  const limit = rule.risesPerMinute ?? rule.fallsPerMinute ?? rule.staleSeconds;
  return limit === undefined ? "a limit, such as above or below" : undefined;
}
