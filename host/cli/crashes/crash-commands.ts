/** `tardi crashes`. */
import { checkDeviceId } from "../../../protocols/topic.ts";
import type { Restart } from "../../model/service/crashes.ts";
import { localTime } from "../../observe/alert-text.ts";
import { groupText, reportText, restartText } from "../../terminal/crash-text.ts";
import { note, print, printJson } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

interface CrashOptions extends SiteOptions {
  readonly device?: string;
  readonly limit: number;
}

const NO_RELEASE =
  "The gateway names the callers of a crash only if it has the release that the board ran. It needs a few seconds for that.";

const time = (timeMs: number): string => localTime(timeMs, { withSeconds: true });

export async function crashesCommand(id: string | undefined, options: CrashOptions): Promise<void> {
  const { device, limit, json } = options;
  if (device !== undefined) checkDeviceId(device);
  if (id === undefined && device === undefined) {
    const report = await withBridge(options, (bridge) => bridge.request("crashes"));
    return json ? printJson(report) : print(reportText(report, time));
  }
  const [restarts, report] = await withBridge(options, async (bridge) => [
    await bridge.request("restarts", { device, crash: id, limit }),
    id === undefined ? undefined : await bridge.request("crashes"),
  ]);
  const crash = report?.crashes.find((one) => one.id === id);
  if (json) return printJson({ crash, restarts });
  const records = restarts.map((restart) => restartText(restart, time));
  const none =
    id === undefined
      ? `${device} has not restarted since this gateway keeps such records.`
      : "No record of it is left.";
  print(
    [...(crash ? [groupText(crash, time)] : []), ...(records.length > 0 ? records : [none])].join("\n\n"),
  );
  if (restarts.some(lacksFrames)) note(`\n${NO_RELEASE}`);
}

function lacksFrames({ crash, reason, frames }: Restart): boolean {
  return crash !== undefined && reason !== "panic" && frames === undefined;
}
