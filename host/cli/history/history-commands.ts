/** `tardi history`. */
import { isTardigradeError, requestError, TardigradeError } from "../../../protocols/error.ts";
import type { BridgeClient } from "../../client/bridge-client.ts";
import { type CsvOptions, type CsvSeries, readCsv } from "../../client/csv/readings.ts";
import { readCsvFile } from "../../client/csv/table.ts";
import { isTimeZone, zoneOffsetMs } from "../../core/time-zone.ts";
import { keyOfName } from "../../gateway/control/expressions/translation.ts";
import { type EditOutcome, END_MS } from "../../model/schemas/history-edits.ts";
import { note, print, printJson, table } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";
import { rangeOf, type TypedRange } from "../time-range.ts";

const WAITING = { timeoutMs: 70_000 };
/** A request has 16 KB. This leaves room for its other fields. */
const ROWS_BYTES_MAX = 14_000;

type Options = SiteOptions & { readonly dryRun?: boolean };
type Line = EditOutcome & { readonly device: string; readonly metric: string };

export function deleteCommand(
  device: string,
  metric: string,
  options: Options & TypedRange & { readonly all?: boolean },
): Promise<void> {
  if (!options.all && !options.on && !(options.from && options.to))
    throw requestError("Say what to delete with --on, with --from and --to, or with --all.");
  return withBridge(options, async (bridge) => {
    const { timeZone } = await bridge.request("history/metrics");
    const { fromMs = 0, toMs = END_MS } = rangeOf(options, timeZone);
    const request = { device, metric, fromMs: Math.max(fromMs, 0), dryRun: options.dryRun };
    const outcome = await repeated(toMs, (restMs) =>
      bridge.request("history/delete", { ...request, toMs: restMs }, WAITING),
    );
    show([{ device, metric, ...outcome }], "deleted", { ...options, timeZone });
  });
}

export function joinCommand(
  oldDevice: string,
  device: string,
  options: Options & { readonly metric?: readonly string[] },
): Promise<void> {
  return withBridge(options, async (bridge) => {
    const old = await bridge.request("history/metrics", { device: oldDevice });
    const { timeZone, metrics } = await bridge.request("history/metrics", { device });
    const wanted = options.metric ?? old.metrics.filter((name) => metrics.includes(name));
    if (wanted.length === 0)
      throw requestError(
        `${oldDevice} and ${device} have no metric in common. Name one with --metric OLD=NEW. ${oldDevice} has: ${old.metrics.join(", ") || "none"}.`,
      );
    const requests = wanted.map((pair) => {
      const [oldMetric = "", metric = oldMetric] = pair.split("=");
      return { device, metric, oldDevice, oldMetric, dryRun: options.dryRun };
    });
    // A mistake in one metric should stop the command before it has changed another.
    for (const request of requests)
      await bridge.request("history/join", { ...request, toMs: 0, dryRun: true }, WAITING);
    const lines: Line[] = [];
    for (const request of requests) {
      const outcome = await repeated(END_MS, (toMs) =>
        bridge.request("history/join", { ...request, toMs }, WAITING),
      );
      lines.push({ device, metric: request.metric, ...outcome });
    }
    show(lines, "copied", { ...options, timeZone });
    const others = old.metrics.filter((name) => !requests.some(({ oldMetric }) => oldMetric === name));
    if (others.length > 0)
      note(`These metrics were not joined: ${others.join(", ")}. Use --metric for them.`);
    note(`${oldDevice} keeps its own readings, so a report on both devices has them twice.`);
  });
}

export async function importCommand(file: string, options: Options & Partial<CsvOptions>): Promise<void> {
  if (options.timeZone !== undefined && !isTimeZone(options.timeZone))
    throw requestError(`"${options.timeZone}" is not a time zone. Give a name such as Europe/Berlin or UTC.`);
  const bytes = await readCsvFile(file);
  const timeZone =
    options.timeZone ?? (await withBridge(options, (bridge) => bridge.request("history/metrics"))).timeZone;
  const { series, notes } = readCsv(bytes, { ...options, timeZone });
  for (const text of notes) note(text);
  await withBridge(options, async (bridge) => {
    const checked: CsvSeries[] = [];
    for (const one of series) checked.push(await check(bridge, one));
    const lines: Line[] = [];
    for (const { rows, ...head } of checked) {
      const parts: EditOutcome[] = [];
      for (const page of pagesOf(rows))
        parts.push(
          await bridge
            .request("history/import", { ...head, dryRun: options.dryRun, rows: page }, WAITING)
            .catch(interrupted),
        );
      lines.push({ device: head.device, metric: head.metric, ...sumOf(parts) });
    }
    show(lines, "imported", { ...options, timeZone });
  });
}

/** Returns the series with the device's spelling of its metric. Throws what the gateway would refuse. */
async function check(bridge: BridgeClient, series: CsvSeries): Promise<CsvSeries> {
  const { metrics } = await bridge.request("history/metrics", { device: series.device });
  const known =
    metrics.find((name) => name === series.metric) ??
    metrics.find((name) => keyOfName(name) === keyOfName(series.metric));
  const named = { ...series, metric: known ?? series.metric };
  await bridge.request("history/import", { ...named, dryRun: true, rows: series.rows.slice(-1) }, WAITING);
  if (known === undefined)
    note(
      `"${series.metric}" is a new metric of ${series.device}, which has: ${metrics.join(", ") || "none"}.`,
    );
  return named;
}

/** Readings of one instant stay together, because a later request would find their time taken. */
function* pagesOf(rows: CsvSeries["rows"]): Generator<CsvSeries["rows"]> {
  let start = 0;
  let instant = 0;
  let bytes = 0;
  for (const [at, row] of rows.entries()) {
    if (row[0] !== rows[instant]?.[0]) instant = at;
    bytes += JSON.stringify(row).length + 1;
    if (bytes <= ROWS_BYTES_MAX || instant === start) continue;
    yield rows.slice(start, instant);
    start = instant;
    bytes = JSON.stringify(rows.slice(start, at + 1)).length;
  }
  yield rows.slice(start);
}

async function repeated(endMs: number, ask: (toMs: number) => Promise<EditOutcome>): Promise<EditOutcome> {
  const parts: EditOutcome[] = [];
  for (let toMs: number | undefined = endMs; toMs !== undefined; toMs = parts.at(-1)?.restToMs)
    parts.push(await ask(toMs).catch(interrupted));
  return sumOf(parts);
}

function interrupted(cause: unknown): never {
  if (!isTardigradeError(cause) || ["REQUEST_INVALID", "DEVICE_UNKNOWN", "FORBIDDEN"].includes(cause.code))
    throw cause;
  throw new TardigradeError(
    cause.code,
    `${cause.message} A part may be done. Run the command again for the rest.`,
    { cause },
  );
}

function sumOf(parts: readonly EditOutcome[]): EditOutcome {
  const sum = (field: "readings" | "skipped" | "expired"): number =>
    parts.reduce((all, one) => all + one[field], 0);
  const times = parts.flatMap(({ firstMs, lastMs = 0 }) => (firstMs === undefined ? [] : [firstMs, lastMs]));
  return {
    readings: sum("readings"),
    skipped: sum("skipped"),
    expired: sum("expired"),
    ...(times.length > 0 && { firstMs: Math.min(...times), lastMs: Math.max(...times) }),
  };
}

function show(
  lines: readonly Line[],
  verb: string,
  { json, dryRun, timeZone }: Options & { readonly timeZone: string },
): void {
  if (json) return printJson(lines);
  const local = (ms: number | undefined): string =>
    ms === undefined
      ? "–"
      : new Date(ms + zoneOffsetMs(timeZone, ms)).toISOString().slice(0, 19).replace("T", " ");
  const rows = lines.map((one) => [
    one.device,
    one.metric,
    one.readings,
    local(one.firstMs),
    local(one.lastMs),
  ]);
  print(table(["device", "metric", dryRun ? `would be ${verb}` : verb, `first (${timeZone})`, "last"], rows));
  const { skipped, expired } = sumOf(lines);
  if (skipped > 0)
    print(
      `Readings left out because the history has their times already: ${skipped}. To replace those, delete them first.`,
    );
  if (expired > 0) print(`Readings left out because they are older than store.history.hourDays: ${expired}.`);
  if (dryRun) print("This was a dry run, so nothing has changed.");
}
