/** How a device did while it was watched, beside as long a time before its wave. */

import { isCrash, isUnplanned, type Restart } from "../../../model/service/crashes.ts";
import type { LogEntry, LogQuery } from "../../../model/service/log-search.ts";
import type { RolloutPolicy } from "../../../model/service/rollouts.ts";
import type { Span } from "../../../store/history/streams.ts";
import { AHEAD_MS_MAX, type DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { spansOfFirmware, spansSinceUpdate } from "./firmware-spans.ts";
import type { Figures, Report, Rollout } from "./records.ts";

const PAGE_ENTRIES = 1000;
const POINTS_MAX = 10_000;
/** Longer spans are read by the minute. */
const RAW_MS_MAX = 900_000;
const CRASHES = ["APP_TRAP", "APP_ISOLATED", "RESTARTED", "EARLIER_CRASH"];
const UNFIT = "SAVED_VALUE_UNFIT";
/** An app that has crashed twice within this time is in a loop. */
const LOOP_MS = 3_600_000;
/** A later hello can move the start of a boot by a little. */
const BOOT_START_MS = 1000;

type Judged = Pick<Rollout, "bringsFirmware"> & {
  readonly policy: Pick<RolloutPolicy, "watchMs" | "metric">;
};
type Queries = Pick<GatewayHost["queries"], "logs" | "history" | "restarts">;

/** Returns whether an error with this code can end a rollout, so that the device's log is worth reading. */
export function isGrave(code: string): boolean {
  return CRASHES.includes(code);
}

/** Returns what the row alone shows to be wrong with a device that has confirmed the release. */
export function breakdownOf(
  row: DeviceRow,
  { firmware, sequence, sinceMs }: Rollout,
  { updatedMs = sinceMs }: Report,
): string | undefined {
  const isLeft = row.firmware?.reverted?.sequence === sequence && row.firmware.sequence !== sequence;
  if (`${row.app} ${row.version}` === firmware && !isLeft)
    return row.stopped ? "The device's app has stopped." : undefined;
  // A node that is catching up may still have the row from before the update.
  return bootStartOf(row) >= updatedMs ? `The device is running ${row.version} again.` : undefined;
}

/** Returns the device's crashes since it has run the release, the newest first. */
export function crashesSinceUpdate(
  queries: Queries,
  row: DeviceRow,
  { startedMs, sinceMs, bringsFirmware = false }: Rollout,
  { updatedMs = sinceMs, nowMs }: Pick<Report, "updatedMs"> & { readonly nowMs: number },
): readonly Restart[] {
  const [sinceBoot] = spansSinceUpdate(row, { fromMs: startedMs, toMs: updatedMs });
  const span = { fromMs: sinceBoot?.fromMs ?? updatedMs, toMs: nowMs + AHEAD_MS_MAX };
  return restartsOf(queries, row, [span]).filter(
    ({ reason }) => isCrash(reason) && (reason !== "program" || bringsFirmware),
  );
}

export function isLoop(crashes: readonly Restart[], nowMs: number): boolean {
  return crashes.filter(({ timeMs }) => timeMs > nowMs - LOOP_MS).length > 1;
}

/** Returns a problem that names the saved values which the device's app has found unfit in this time. */
export function unfitValuesOf(queries: Queries, row: DeviceRow, span: Span): string | undefined {
  const errors = errorsOf(queries, row.id, {
    fromMs: span.fromMs - BOOT_START_MS,
    toMs: span.toMs + AHEAD_MS_MAX,
  });
  // The text of an error begins with its component, which here is the value's name.
  const names = new Set(
    errors.flatMap(({ name, text = "" }) => (name === UNFIT && text.split(/:| in /)[0]) || []),
  );
  if (names.size === 0) return undefined;
  const subject = names.size === 1 ? "value does" : "values do";
  return `The saved ${subject} not fit the new app: ${[...names].sort().join(", ")}. Set a value that fits. A setting that no group of boards shares can also get a \`migrate\` function.`;
}

function bootStartOf({ boots, helloBoot }: DeviceRow): number {
  return boots.find(({ boot }) => boot === helloBoot)?.originMs ?? 0;
}

/**
 * Measures the firmware that the device would go back to. Call it before the update, because a row keeps
 * only its last few boots. `reverted` are the times of the device's earlier rollouts that were reverted.
 */
export function baseline(
  queries: Queries,
  row: DeviceRow,
  rollout: Rollout,
  { nowMs, reverted }: { readonly nowMs: number; readonly reverted: readonly Span[] },
): Figures {
  const spans = spansOfFirmware(row, { nowMs, reverted, totalMs: rollout.policy.watchMs });
  return figuresOf(queries, row, rollout, spans);
}

export function watched(
  queries: Queries,
  row: DeviceRow,
  rollout: Rollout,
  before: Figures | undefined,
): Report {
  const { startedMs, sinceMs, firmware, policy } = rollout;
  const failed = (problem: string): Report => ({ phase: "failed", problem });
  // By its hello, which is on the disk before it is served; its update status may have died with a node.
  if (`${row.app} ${row.version}` !== firmware) return failed(`The device is running ${row.version} again.`);
  if (row.stopped) return failed("The device's app has stopped.");
  const after = figuresOf(queries, row, rollout, [{ fromMs: sinceMs, toMs: sinceMs + policy.watchMs }]);
  // The release also ran while the rollout waited for other devices.
  const unwatched = spansSinceUpdate(row, { fromMs: startedMs, toMs: sinceMs });
  const crash =
    after.crash ??
    figuresOf(queries, row, { ...rollout, policy: { watchMs: policy.watchMs } }, unwatched).crash;
  // Where it crashed before as well, the counts decide.
  if (crash !== undefined && before?.crash === undefined) return failed(crash);
  if (before?.mean !== undefined && after.mean === undefined)
    return failed(`The device has stopped reporting ${policy.metric?.name}.`);
  return { phase: "updated", after };
}

function figuresOf(
  queries: Queries,
  row: DeviceRow,
  { policy: { watchMs, metric }, bringsFirmware }: Judged,
  spans: readonly Span[],
): Figures {
  const { id: device } = row;
  const entries = spans.flatMap((span) => errorsOf(queries, device, span));
  const all = restartsOf(queries, row, spans);
  const restarts = all.filter(({ reason }) => reason !== "program" || bringsFirmware);
  const resolution = watchMs > RAW_MS_MAX ? "minute" : "raw";
  const pointsOf = (span: Span, name: string) =>
    queries.history({ ...span, device, metric: name, resolution, limit: POINTS_MAX });
  const crash = restarts.find(({ reason }) => isCrash(reason));
  return {
    // Each crash that does not count has left an error in the log.
    errors: Math.max(0, entries.length - (all.length - restarts.length)),
    restarts: restarts
      .filter(({ reason }) => isCrash(reason) || isUnplanned(reason))
      .reduce((sum, { times = 1 }) => sum + times, 0),
    ...(crash && { crash: crash.text }),
    ...(metric && meanOf(spans.flatMap((span) => pointsOf(span, metric.name)))),
  };
}

/** Returns the records that the health of a release counts too, for the app that the device runs now and its C firmware. */
function restartsOf(queries: Queries, row: DeviceRow, spans: readonly Span[]): readonly Restart[] {
  return queries
    .restarts({ device: row.id, withoutGroups: true })
    .filter(
      ({ reason, app, version }) => reason === "program" || (app === row.app && version === row.version),
    )
    .filter(({ timeMs }) => spans.some(({ fromMs, toMs }) => timeMs >= fromMs && timeMs < toMs));
}

/** Reads every page, because a page ends after a fixed number of lines, even if none of them is an error. */
function errorsOf(queries: Queries, device: string, span: Span): readonly LogEntry[] {
  const query: LogQuery = { ...span, device, level: "error", limit: PAGE_ENTRIES };
  let page = queries.logs(query);
  const errors = [...page.entries];
  while (page.next !== undefined) {
    page = queries.logs({ ...query, before: page.next });
    errors.push(...page.entries);
  }
  return errors;
}

function meanOf(points: readonly { readonly value: number }[]): Pick<Figures, "mean"> {
  const values = points.map(({ value }) => value).filter(Number.isFinite);
  return values.length === 0 ? {} : { mean: values.reduce((sum, value) => sum + value) / values.length };
}
