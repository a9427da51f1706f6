/** `tardi dev --device`: each save goes to a real board, whose log is shown. */
import { checkDeviceId } from "../../../protocols/topic.ts";
import { BridgeClient } from "../../client/bridge-client.ts";
import { followLogs } from "../../client/follow-logs.ts";
import { appPath } from "../../develop/app-path.ts";
import { sentSaves } from "../../develop/send-saves.ts";
import { systemClock } from "../../io/clock.ts";
import { Ending } from "../../terminal/ending.ts";
import { green, note, print, printError, yellow } from "../../terminal/output.ts";
import { rolloutText } from "../../terminal/rollout-text.ts";
import type { SiteOptions } from "../site/site-commands.ts";
import { entryLine } from "./logs-command.ts";

export interface DevDeviceOptions extends SiteOptions {
  readonly device: string;
  readonly key: string;
  readonly for?: number;
}

export async function devDeviceCommand(named: string, options: DevDeviceOptions): Promise<void> {
  const [path, device] = [appPath(named), checkDeviceId(options.device)];
  const bridge = await BridgeClient.open(options, true);
  const ending = new Ending();
  const logs = followLogs(
    bridge,
    { device },
    0,
    { onEntry: (entry) => print(entryLine(entry)), onNote: note },
    ending,
  );
  // A failure of the log ends the command, and is thrown below.
  logs.catch(ending.end);
  const onWarning = (text: string): void => note(`${yellow("warning")} ${text}`);
  try {
    for await (const save of sentSaves(path, bridge, { device, key: options.key, onWarning }, ending)) {
      const seconds = Math.round((systemClock().monotonicMs() - save.beganMs) / 1000);
      if ("error" in save) printError(save.error, false);
      else if (save.rollout.state !== "done" || save.rollout.problems.length > 0)
        note(rolloutText(save.rollout));
      else note(`${green("✓")} Running on ${device} after ${seconds} s.`);
      if (!save.isFirst) continue;
      note(`Watching ${path}. Press Ctrl-C to stop. The board keeps the last save that has worked.`);
      ending.after(options.for);
    }
    await logs;
  } finally {
    ending.end();
    await Promise.allSettled([logs]);
    await bridge.close();
  }
}
