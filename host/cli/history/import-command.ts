/** `tardi history import`. It checks the whole file, shows how it has read it, and then sends it in pages. */
import { requestError } from "../../../protocols/error.ts";
import type { ImportOptions } from "../../client/import/options.ts";
import { pagesOf, planImport } from "../../client/import/plan.ts";
import { readSeries } from "../../client/import/readings.ts";
import { isTimeZone } from "../../core/time-zone.ts";
import type { EditOutcome } from "../../model/schemas/history-edits.ts";
import { openFile } from "../../tables/source.ts";
import { note, table } from "../../terminal/output.ts";
import { withBridge } from "../site/site-commands.ts";
import { interrupted, type Line, localText, type Options, show, sumOf, WAITING } from "./outcomes.ts";

export async function importCommand(file: string, options: Options & Partial<ImportOptions>): Promise<void> {
  if (options.timeZone !== undefined && !isTimeZone(options.timeZone))
    throw requestError(`"${options.timeZone}" is not a time zone. Give a name such as Europe/Berlin or UTC.`);
  const bytes = await openFile(file);
  const timeZone =
    options.timeZone ?? (await withBridge(options, (bridge) => bridge.request("history/metrics"))).timeZone;
  const content = await readSeries(bytes, { ...options, timeZone, file });
  await withBridge(options, async (bridge) => {
    const { plans, importId, notes } = await planImport(bridge, content.series, options.values);
    const layout = table(
      ["in the file", "metric", "unit", "values", `first rows (${timeZone})`],
      plans.map(({ device, metric, shown: { label, units, values, rows } }) => [
        label,
        `${device}/${metric}`,
        units,
        values,
        rows.map(([ms, value]) => `${localText(ms, timeZone)} = ${value}`).join(", "),
      ]),
    );
    for (const text of [...content.layout, layout, ...content.notes, ...notes, ""]) note(text);
    const lines: Line[] = [];
    for (const { runs, covered, amounts, shown: _, ...head } of plans) {
      let outcome: EditOutcome = { readings: 0, skipped: covered, expired: 0 };
      const common = { ...head, dryRun: options.dryRun, importId };
      // It goes first, because the readings must never count without it.
      if (amounts !== undefined)
        await bridge.request("history/import", { ...common, amounts, rows: [] }, WAITING).catch(interrupted);
      for (const run of runs)
        for (const rows of pagesOf(run)) {
          const request = { ...common, rows };
          outcome = sumOf([
            outcome,
            await bridge.request("history/import", request, WAITING).catch(interrupted),
          ]);
        }
      lines.push({ device: head.device, metric: head.metric, ...outcome });
    }
    show(lines, "imported", { ...options, timeZone });
    if (!options.dryRun && lines.some(({ readings }) => readings > 0))
      note("`tardi history undo` removes these readings again.");
  });
}
