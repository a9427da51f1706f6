/** `tardi history delete`, `join` and `undo`. */
import { requestError } from "../../../protocols/error.ts";
import { END_MS } from "../../model/schemas/history-edits.ts";
import { note } from "../../terminal/output.ts";
import { withBridge } from "../site/site-commands.ts";
import { rangeOf, type TypedRange } from "../time-range.ts";
import { type Line, localText, type Options, repeated, show, WAITING } from "./outcomes.ts";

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

export function undoCommand(options: Options): Promise<void> {
  return withBridge(options, async (bridge) => {
    const { timeZone } = await bridge.request("history/metrics");
    const { series } = await bridge.request("history/imported");
    if (series.length === 0)
      throw requestError(
        "There is no import to undo. Only the last one can be undone, so use `tardi history delete` for an earlier one.",
      );
    const lines: Line[] = [];
    for (const { device, metric, importId } of series) {
      const outcome = await repeated(END_MS, (toMs) =>
        bridge.request("history/undo", { device, metric, importId, toMs, dryRun: options.dryRun }, WAITING),
      );
      lines.push({ device, metric, ...outcome });
    }
    note(`The last import was at ${localText(series[0]?.storedMs, timeZone)}.`);
    show(lines, "removed", { ...options, timeZone });
  });
}
