/** `tardi logs`: what devices have said and say, as the gateway has stored it. */

import { recordedTrapText } from "../../../boards/toolchain/debug/trap-text.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import { BridgeClient } from "../../client/bridge-client.ts";
import { followLogs } from "../../client/follow-logs.ts";
import { LogTail, type Search } from "../../client/log-tail.ts";
import { trapPlacesOf } from "../../develop/trap-places.ts";
import type { Level, LogEntry } from "../../model/service/log-search.ts";
import { note, print } from "../../terminal/output.ts";
import type { SiteOptions } from "../site/site-commands.ts";
import { rangeOf, type TypedRange } from "../time-range.ts";
import { logLine } from "./log-line.ts";

export interface LogsOptions extends SiteOptions, TypedRange {
  readonly text?: string;
  readonly level?: Level;
  readonly lines: number;
  readonly follow: boolean;
  readonly app?: string;
}

export async function logsCommand(device: string | undefined, options: LogsOptions): Promise<void> {
  const search = searchOf(device, options);
  const isFollowing = options.follow && options.to === undefined;
  const bridge = await BridgeClient.open(options, isFollowing);
  try {
    const summary = device && (await bridge.request("device", { device }));
    const image = summary && options.app ? await trapPlacesOf(options.app, summary) : undefined;
    const show = (entry: LogEntry): void => {
      const text = (image && recordedTrapText(image, entry)) ?? entry.text;
      if (options.json) return print(JSON.stringify({ ...entry, text }));
      const who = device === undefined && entry.device !== "" ? `${entry.device}  ` : "";
      print(entryLine(entry, text, who));
    };
    if (isFollowing) return await followLogs(bridge, search, options.lines, { onEntry: show, onNote: note });
    const earlier = await new LogTail(bridge, search).unseen(options.lines);
    earlier.forEach(show);
    if (earlier.length === 0) note("No log entry matches.");
  } finally {
    await bridge.close();
  }
}

export function entryLine(entry: LogEntry, text = entry.text, who = ""): string {
  const said = `${who}${entry.type === "log" ? "" : `${entry.name} `}${text ?? entry.value ?? ""}`;
  return logLine({ time: new Date(entry.timeMs).toISOString(), level: entry.level, text: said });
}

function searchOf(device: string | undefined, options: LogsOptions): Search {
  const { text, level, app } = options;
  if (device === undefined && app !== undefined)
    throw new TardigradeError("ARGUMENT", `Name the device that runs ${app}: tardi logs DEVICE --app ${app}`);
  const range = rangeOf(options);
  if ((range.fromMs ?? 0) > (range.toMs ?? Number.POSITIVE_INFINITY))
    throw new TardigradeError("ARGUMENT", "--from is later than --to.");
  return {
    ...range,
    ...(device !== undefined && { device: checkDeviceId(device) }),
    ...(text && { text }),
    ...(level && { level }),
  };
}
