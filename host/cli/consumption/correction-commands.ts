/** `tardi corrections`. */
import { type Correction, type CorrectionRequest, correctionText } from "../../model/service/consumption.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { print, printJson, table } from "../../terminal/output.ts";
import { siteOptionsOf } from "../arguments.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

const timeText = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, "");
const textOf = (one: Correction): string => correctionText(one, timeText);

export async function correctCommand(
  request: Pick<CorrectionRequest, "device" | "metric" | "kind" | "value"> & { readonly at: string },
  options: SiteOptions & { readonly until?: string; readonly comment?: string },
): Promise<void> {
  const { until, comment } = options;
  const made = await withBridge(options, (bridge) =>
    bridge.request("correction/add", { ...request, until, comment }),
  );
  if (options.json) return printJson(made);
  const undo = nextStep`tardi corrections undo ${request.device} ${made.id} ${siteOptionsOf(options)}`;
  print(`${textOf(made)} To undo that, run: ${undo}`);
}

export async function undoCommand(device: string, correction: string, options: SiteOptions): Promise<void> {
  const undone = await withBridge(options, (bridge) =>
    bridge.request("correction/undo", { device, correction }),
  );
  if (options.json) return printJson(undone);
  print(`This correction no longer applies: ${textOf(undone)}`);
}

export async function listCommand(device: string, options: SiteOptions): Promise<void> {
  const { corrections } = await withBridge(options, (bridge) => bridge.request("corrections", { device }));
  if (options.json) return printJson(corrections);
  if (corrections.length === 0) return print(`${device} has no corrections.`);
  const rows = corrections.map((one) => [
    one.id,
    one.metric,
    textOf(one),
    one.undone ? `${one.by}, undone by ${one.undone.by}` : one.by,
    one.comment ?? "",
  ]);
  print(table(["id", "metric", "correction", "by", "comment"], rows));
}
