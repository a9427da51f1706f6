/** `tardi enrol`. */
import { createEnrolmentCode } from "../../client/enrolment-client.ts";
import { type EnrolmentDecision, STANDINGS } from "../../model/service/enrolment.ts";
import { localTime, oneLine } from "../../observe/alert-text.ts";
import { print, printJson, table } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

export async function listCommand(options: SiteOptions): Promise<void> {
  const view = await withBridge(options, (bridge) => bridge.request("enrolment"));
  if (options.json) return printJson(view);
  if (!view.isDemanded)
    return print("Enrolment is off, so this site accepts every board. Set enrolment.token to turn it on.");
  if (view.boards.length === 0)
    return print("No board has requested enrolment yet. Flash one with --trust KEY --enrol.");
  const rows = view.boards
    .toSorted(
      (a, b) =>
        STANDINGS.indexOf(a.standing) - STANDINGS.indexOf(b.standing) || a.device.localeCompare(b.device),
    )
    .map(({ device, key, standing, sinceMs, by = "" }) => [
      device,
      key.slice(0, 16),
      standing,
      localTime(sinceMs),
      oneLine(by),
    ]);
  print(table(["device", "key", "", "since", "by"], rows));
}

export async function decideCommand(decision: EnrolmentDecision, options: SiteOptions): Promise<void> {
  const board = await withBridge(options, (bridge) => bridge.request("enrolment/decide", { ...decision }));
  if (options.json) printJson(board);
  else print(`${board.device} with the key ${board.key.slice(0, 16)} is ${board.standing}.`);
}

export async function codeCommand(options: SiteOptions): Promise<void> {
  const code = await withBridge(options, createEnrolmentCode);
  if (options.json) printJson({ code });
  else print(`Flash one board within a week with --enrol ${code}`);
}
