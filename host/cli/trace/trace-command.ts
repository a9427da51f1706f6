/** `tardi trace`: where the time of messages is lost, and one message's way. */
import { TardigradeError } from "../../../protocols/error.ts";
import { TRACE_ID_PATTERN } from "../../../protocols/trace.ts";
import { systemClock } from "../../io/clock.ts";
import { durationText, HOPS, type Trace, type TracesView } from "../../model/service/traces.ts";
import { age, dim, print, printJson, table } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

const BAR_COLUMNS = 40;
/** `--json` has them all. */
const TRACES_SHOWN = 10;

export async function traceCommand(
  typed: string | undefined,
  options: SiteOptions & { readonly device?: string },
): Promise<void> {
  // A request that names a device is answered by the node that serves it.
  const { device } = options;
  const id = typed === undefined ? undefined : idOf(typed);
  const answer = await withBridge<Trace | TracesView>(options, (bridge) =>
    id === undefined ? bridge.request("traces", { device }) : bridge.request("trace", { id, device }),
  );
  if (options.json) printJson(answer);
  else if ("hops" in answer) printHops(answer, device);
  else printTrace(answer);
}

/** As a backend shows it, or a whole traceparent. */
function idOf(typed: string): string {
  const id = typed
    .trim()
    .toLowerCase()
    .replace(/^00-(.{32})-.{16}-..$/, "$1");
  if (new RegExp(TRACE_ID_PATTERN).test(id)) return id;
  throw new TardigradeError(
    "ARGUMENT",
    `"${typed.slice(0, 60)}" is not a trace id, which has 32 hexadecimal digits. \`tardi trace\` lists ` +
      "traces; add --device for those of one device.",
  );
}

function printHops({ verdict, hops, traces }: TracesView, only: string | undefined): void {
  print(verdict);
  if (hops.length === 0) return;
  const longestMs = Math.max(...hops.filter(({ hop }) => hop !== "batch").map(({ meanMs }) => meanMs));
  const rows = hops.map(({ hop, medianMs, p99Ms, meanMs, busyShare }) => [
    hop,
    durationText(medianMs),
    durationText(p99Ms),
    busyShare === undefined ? "" : `${Math.round(busyShare * 100)} %`,
    meanMs > longestMs ? `${bar(0, 1, "░")} …` : bar(0, meanMs / longestMs, "█"),
  ]);
  print(`\n${table(["hop", "median", "p99", "busy", "mean"], rows)}`);
  const nowMs = systemClock().wallMs();
  const newest = traces
    .filter(({ device }) => only === undefined || device === only)
    .slice(0, TRACES_SHOWN)
    .map(({ id, device, kind, reason, startMs, durationMs }) => [
      ...[id, `${age(nowMs - startMs)} ago`, device, kind, durationText(durationMs), reason],
    ]);
  if (newest.length > 0)
    print(`\n${table(["trace", "when", "device", "message", "took", "kept as"], newest)}`);
}

function printTrace({ device, kind, boot, seq, error, startMs, durationMs, spans }: Trace): void {
  // Quoted, since the text may be a device's.
  const failed = error === undefined ? "" : `; failed: ${JSON.stringify(error)}`;
  print(`${device}: ${kind} ${seq} of boot ${boot} took ${durationText(durationMs)}${failed}\n`);
  const rows = spans.map((span) => [
    span.hop,
    durationText(span.durationMs),
    bar((span.startMs - startMs) / durationMs, span.durationMs / durationMs, span.isCritical ? "█" : "░"),
    dim(HOPS[span.hop].what),
  ]);
  print(table(["hop", "took", "█ critical path", ""], rows));
}

/** Both are shares of the width; 0 of 0 is none. */
function bar(from: number, length: number, mark: string): string {
  const start = Math.min(BAR_COLUMNS - 1, Math.floor((from || 0) * BAR_COLUMNS));
  return " ".repeat(start) + mark.repeat(Math.max(1, Math.round((length || 0) * BAR_COLUMNS)));
}
