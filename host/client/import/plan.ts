/** Asks the gateway about the metrics that get a file's series, and works out what to send. It stores nothing. */
import { createHash } from "node:crypto";
import { requestError } from "../../../protocols/error.ts";
import { unitText } from "../../../protocols/unit-text.ts";
import { keyOfName } from "../../gateway/control/expressions/translation.ts";
import type { ImportTarget } from "../../model/schemas/history-edits.ts";
import { importText, isMeter } from "../../model/service/consumption.ts";
import { converted } from "../../model/units.ts";
import type { BridgeClient } from "../bridge-client.ts";
import { counterOf, type Joined, joined, type Run, readingsOf, valueKindOf } from "./amounts.ts";
import type { ValueKind } from "./options.ts";
import type { FileSeries } from "./readings.ts";

/** A request has 16 KB. This leaves room for its other fields. */
const ROWS_BYTES_MAX = 14_000;
const SHOWN_ROWS = 2;
const WAITING = { timeoutMs: 70_000 };

/** A series of the file with the metric that gets it. */
interface Matched extends FileSeries {
  readonly target: ImportTarget;
}

export interface Plan extends Pick<FileSeries, "device" | "metric" | "unit" | "resolution">, Joined {
  /** What a person needs to check how the file was read. */
  readonly shown: Readonly<Record<"label" | "units" | "values", string>> & {
    readonly rows: readonly number[][];
  };
}

/** `given` is the option --values. Rejects with what the gateway would refuse. */
export async function planImport(
  bridge: BridgeClient,
  file: readonly FileSeries[],
  given: ValueKind | undefined,
): Promise<{
  readonly plans: readonly Plan[];
  readonly importId: string;
  readonly notes: readonly string[];
}> {
  const notes: string[] = [];
  const all: Matched[] = [];
  for (const series of file) all.push(await matched(bridge, series, notes));
  refuseMerging(all);
  const hasMeters = all.some(({ target }) => isMeter(target));
  const plans: Plan[] = [];
  for (const one of all) {
    // Beside the amounts of a meter, a file may have their cost or the temperature.
    const values = hasMeters && !isMeter(one.target) ? undefined : given;
    plans.push(await planOf(bridge, one, values, notes));
  }
  return { plans, importId: idOf(plans, all), notes };
}

/** Returns the series with the device's spelling of its metric. Throws what the gateway would refuse. */
async function matched(bridge: BridgeClient, series: FileSeries, notes: string[]): Promise<Matched> {
  const { device, unit } = series;
  const { metrics, units } = await bridge.request("history/metrics", { device });
  // An import of version 0.5.0 took any bracket for the unit, and a metric with such a unit cannot go on.
  const formers = series.formerNames.filter(
    (name) => !unit || converted(1, unit, units?.[name] || unit) !== undefined,
  );
  const [known] = [...formers, series.metric].flatMap(
    (name) =>
      metrics.find((one) => one === name) ?? metrics.find((one) => keyOfName(one) === keyOfName(name)) ?? [],
  );
  const metric = known ?? series.metric;
  if (known === undefined)
    notes.push(`"${metric}" is a new metric of ${device}, which has: ${metrics.join(", ") || "none"}.`);
  const target = await bridge.request("history/target", { device, metric, unit }, WAITING);
  return { ...series, metric, target };
}

function refuseMerging(all: readonly Matched[]): void {
  for (const some of Map.groupBy(all, ({ device, metric }) => `${device}/${metric}`).values()) {
    const [one, other] = new Set(some.map(({ label }) => label));
    if (other !== undefined)
      throw requestError(
        `"${one}" and "${other}" would both become ${some[0]?.metric}. Choose or rename them with --column.`,
      );
  }
}

async function planOf(
  bridge: BridgeClient,
  series: Matched,
  values: ValueKind | undefined,
  notes: string[],
): Promise<Plan> {
  const { label, device, metric, resolution, target } = series;
  const kind = values ?? valueKindOf(series, target.kind);
  let { unit } = series;
  let sent: Joined = { runs: [readingsOf(series, isMeter(target))], covered: 0 };
  let valuesText = resolution === "raw" ? "readings" : `summaries by ${resolution}`;
  if (kind !== "readings") {
    if (resolution !== "raw") throw requestError("Amounts cannot be imported as summaries.");
    if (target.kind === "counter" && series.columns[0]?.some((amount) => amount < 0))
      throw requestError(
        `"${label}" has negative amounts, but a counter only rises. Add { device: ${device}, metric: ${JSON.stringify(metric)}, kind: total } to the setting \`meanings\`, or choose other columns with --column.`,
      );
    unit = target.unit;
    const counter = counterOf(series, kind, unit);
    const span = { fromMs: counter.times[0], toMs: counter.times.at(-1) };
    sent = joined(
      counter,
      await bridge.request("history/target", { device, metric, unit, ...span }, WAITING),
    );
    const total = `${counter.values.at(-1)} ${unitText(unit)}`.trim();
    valuesText = `amounts ${kind === "amounts" ? "from" : "until"} each time, ${total} in all`;
    const { amounts } = sent;
    if (amounts !== undefined && amounts.missing.length + amounts.fallsMs.length > 0)
      notes.push(`${metric}: ${importText(amounts, (ms) => new Date(ms).toISOString())}`);
  }
  if (!isMeter(target) && (kind !== "readings" || series.lengths !== undefined))
    notes.push(
      `${metric} is not a counter, so it has no consumption. If it is one, add { device: ${device}, metric: ${JSON.stringify(metric)}, kind: counter } to the setting \`meanings\`${kind === "readings" ? " before you import it" : ""}.`,
    );
  // Its newest reading is the one that the gateway may refuse.
  const newest = sent.runs.findLast(({ times }) => times.length > 0);
  const [rows = []] = newest ? pagesOf({ ...newest, isBackwards: true }) : [];
  const head = { device, metric, unit, resolution };
  await bridge.request("history/import", { ...head, dryRun: true, rows: rows.slice(-1) }, WAITING);
  const [own, stored] = [unitText(series.unit), unitText(target.unit)];
  const units = own === stored ? own : own ? `${own}, converted to ${stored}` : `taken as ${stored}`;
  const [firstRows = []] = pagesOf(series);
  return {
    ...head,
    ...sent,
    shown: { label, units: units || "none", values: valuesText, rows: firstRows.slice(0, SHOWN_ROWS) },
  };
}

/** The same readings get the same id, so an import that was interrupted and run again is undone as one. */
function idOf(plans: readonly Plan[], all: readonly FileSeries[]): string {
  const hash = createHash("sha256").update(
    JSON.stringify(plans.map(({ device, metric, unit }) => [device, metric, unit])),
  );
  for (const { times, columns } of all) for (const numbers of [times, ...columns]) hash.update(numbers);
  return hash.digest("hex").slice(0, 16);
}

/** Readings of one instant stay together, because a later request would find their time taken. */
export function* pagesOf({ times, columns, isBackwards = false }: Run): Generator<number[][]> {
  let page: number[][] = [];
  let bytes = 0;
  let instant = 0;
  const sorted = (rows: number[][]): number[][] => (isBackwards ? rows.reverse() : rows);
  for (let index = 0; index < times.length; index += 1) {
    const at = isBackwards ? times.length - 1 - index : index;
    if (Number.isNaN(columns[0]?.[at])) continue;
    const row = [times[at] as number, ...columns.map((numbers) => numbers[at] as number)];
    if (row[0] !== page[instant]?.[0]) instant = page.length;
    page.push(row);
    bytes += JSON.stringify(row).length + 1;
    if (bytes <= ROWS_BYTES_MAX || instant === 0) continue;
    yield sorted(page.slice(0, instant));
    page = page.slice(instant);
    bytes = JSON.stringify(page).length;
    instant = 0;
  }
  if (page.length > 0) yield sorted(page);
}
