/** Replays stored readings through the same check that raises a rule's alerts. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Clock } from "../../../io/seams.ts";
import { matches } from "../alerts/match.ts";
import type { Rule } from "../alerts/settings.ts";
import { RuleCheck } from "../alerts/watches/rule-check.ts";
import type { DeviceService, HistoryPoint } from "../devices/types.ts";
import type { Firing, RulePreview } from "./types.ts";

const SPAN_MS = 7 * 86_400_000;
/** The result says how many devices and how much time these limits have left. */
const DEVICES_MAX = 50;
const READINGS_MAX = 10_000;
const LISTED_MAX = 10;

export async function previewRule(
  rule: Omit<Rule, "name">,
  service: Pick<DeviceService, "devices" | "historyPage">,
  clock: Clock,
): Promise<RulePreview> {
  const wanted = rule.metric?.toLowerCase();
  if (wanted === undefined) throw new TardigradeError("REQUEST_INVALID", "A preview needs a metric.");
  if (
    (rule.above ?? rule.below ?? rule.risesPerMinute ?? rule.fallsPerMinute ?? rule.staleSeconds) ===
    undefined
  )
    throw new TardigradeError("REQUEST_INVALID", "A preview needs a limit, such as above or below.");
  const series = service.devices().flatMap(({ id: device, tags = [], place = "", metrics }) => {
    const metric = metrics.find(({ name }) => name.toLowerCase() === wanted);
    return metric && matches(rule, { device, tags, place })
      ? { device, metric: metric.name, unit: metric.unit }
      : [];
  });
  const checked = series.slice(0, DEVICES_MAX);
  const toMs = clock.wallMs();
  let [oldestMs, cutMs] = [toMs, 0];
  const firings: Firing[] = [];
  for (const { device, metric, unit } of checked) {
    const { points, olderMs } = service.historyPage({
      device,
      metric,
      fromMs: toMs - SPAN_MS,
      toMs,
      resolution: "raw",
      limit: READINGS_MAX,
    });
    oldestMs = Math.min(oldestMs, points[0]?.timeMs ?? toMs);
    cutMs = Math.max(cutMs, olderMs ?? 0);
    for (const firing of firingsOf(new RuleCheck({ ...rule, name: "" }, unit), points, toMs))
      firings.push({ device, ...firing });
    // Devices are served between two series.
    await new Promise<void>((resolve) => clock.alarm(0, resolve));
  }
  const newest = firings.sort((a, b) => b.sinceMs - a.sinceMs).slice(0, LISTED_MAX);
  return {
    devices: series.length,
    checked: checked.length,
    fromMs: Math.max(oldestMs, cutMs),
    count: firings.length,
    newest,
  };
}

function* firingsOf(
  check: RuleCheck,
  points: readonly HistoryPoint[],
  endMs: number,
): Generator<Omit<Firing, "device">> {
  let isFiring = false;
  for (const [at, { value, timeMs }] of points.entries()) {
    check.add(value, timeMs);
    // A reading stands until the next one.
    for (const nowMs of [timeMs, Math.max(timeMs, (points[at + 1]?.timeMs ?? endMs) - 1)]) {
      const verdict = check.verdict({ nowMs });
      if (verdict === undefined) continue;
      if (verdict !== "well" && !isFiring)
        yield { sinceMs: verdict.sinceMs ?? nowMs, summary: verdict.summary.replace(/ \(\)$/, "") };
      isFiring = verdict !== "well";
    }
  }
}
