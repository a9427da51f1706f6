/** `tardi logs`: what devices have said and say, as the gateway has stored it. */

import { boardNamed } from "../../../boards/definitions/definition.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { compileApp } from "../../../boards/toolchain/native/image.ts";
import { baseKindOf } from "../../../boards/toolchain/native/module.ts";
import { recordedTrapText, type TrapPlaces, virtualTrapPlaces } from "../../../boards/toolchain/trap-text.ts";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import { BridgeClient } from "../../client/bridge-client.ts";
import { LogTail, type Search } from "../../client/log-tail.ts";
import type { DeviceSummary } from "../../gateway/features/devices/types.ts";
import type { Level, LogEntry } from "../../gateway/log-search.ts";
import { filterOf } from "../../gateway/state/log-index.ts";
import { systemClock } from "../../io/clock.ts";
import { note, print } from "../../terminal/output.ts";
import type { FleetOptions } from "../fleet/fleet-commands.ts";
import { rangeOf, type TypedRange } from "../time-range.ts";
import { Ending } from "./ending.ts";
import { logLine } from "./log-line.ts";

export interface LogsOptions extends FleetOptions, TypedRange {
  readonly text?: string;
  readonly level?: Level;
  readonly lines: number;
  readonly follow: boolean;
  readonly app?: string;
}

const POLL_MS = 500;
/** Entries of one look; when more have come, it says so. */
const ENTRIES_MAX = 5000;

export async function logsCommand(device: string | undefined, options: LogsOptions): Promise<void> {
  const search = searchOf(device, options);
  const isFollowing = options.follow && options.to === undefined;
  const bridge = await BridgeClient.open(options, isFollowing);
  try {
    const summary = device && (await bridge.request("device", { device }));
    const image = summary && options.app ? await imageOf(options.app, summary) : undefined;
    const show = (entry: LogEntry): void => {
      const text = (image && recordedTrapText(image, entry)) ?? entry.text;
      if (options.json) return print(JSON.stringify({ ...entry, text }));
      const who = device === undefined && entry.device !== "" ? `${entry.device}  ` : "";
      const said = `${who}${entry.type === "log" ? "" : `${entry.name} `}${text ?? entry.value ?? ""}`;
      print(logLine({ time: new Date(entry.timeMs).toISOString(), level: entry.level, text: said }));
    };
    // What comes is filtered here: a search for rare words would go through all entries at every look.
    const tail = new LogTail(bridge, device === undefined ? {} : { device });
    if (isFollowing) await tail.unseen(0);
    const earlier = await new LogTail(bridge, search).unseen(options.lines);
    earlier.forEach(show);
    if (!isFollowing) return earlier.length === 0 ? note("No log entry matches.") : undefined;
    const [fits, shown] = [filterOf(search), new Set(earlier.map(({ id }) => id))];
    await follow(tail, (entry) => {
      if (fits(entry) && entry.timeMs >= (search.fromMs ?? 0) && !shown.has(entry.id)) show(entry);
    });
  } finally {
    await bridge.close();
  }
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

async function follow(tail: LogTail, show: (entry: LogEntry) => void): Promise<void> {
  const ending = new Ending();
  for (let isAway = false; !ending.isOver; ) {
    try {
      const entries = await tail.unseen(ENTRIES_MAX);
      if (entries.length === ENTRIES_MAX)
        note(`Only the newest ${ENTRIES_MAX} entries are shown; the dashboard has the earlier ones.`);
      entries.forEach(show);
      isAway = false;
    } catch (error) {
      if (!isTardigradeError(error) || error.code !== "GATEWAY_UNREACHABLE") throw error;
      if (!isAway) note("The gateway does not answer; waiting for it.");
      isAway = true;
    }
    await new Promise<void>((resolve) => systemClock().alarm(POLL_MS, resolve));
  }
}

async function imageOf(path: string, device: DeviceSummary): Promise<TrapPlaces> {
  const board = boardNamed(device.board);
  if (board.kind === "hosted")
    throw new TardigradeError(
      "ARGUMENT",
      `${device.id} is a ${board.name} board, whose errors do not include a code address. Use \`tardi run ` +
        `${path}\` to see the source line.`,
    );
  const app = await buildApp({ path, board: board.name });
  const [runs, given] = [`${device.app} ${device.version}`, `${app.manifest.name} ${app.manifest.version}`];
  if (runs !== given)
    throw new TardigradeError(
      "ARGUMENT",
      `${device.id} runs ${runs}, but ${path} is ${given}. Give --app the source that the device runs.`,
    );
  if (board.kind === "virtual") return virtualTrapPlaces(app);
  return compileApp(board, app, device.firmware ? "updatable" : baseKindOf(app.wasm));
}
