/** `tardi crashes`. */
import { programFrames } from "../../../boards/toolchain/release/program-symbols.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import type { CrashGroup, Restart } from "../../model/service/crashes.ts";
import { addressOf, restartText as crashSentence, placeOf } from "../../model/wording/crashes.ts";
import { localTime } from "../../observe/alert-text.ts";
import { groupText, reportText, restartText } from "../../terminal/crash-text.ts";
import { note, print, printJson } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

interface CrashOptions extends SiteOptions {
  readonly device?: string;
  readonly limit: number;
  readonly symbols?: string;
}

const NO_RELEASE =
  "The gateway names the callers of a crash only if it has the release that the board ran. It needs a few seconds for that.";

const OTHER_BUILD = "A crash that has only an address is of another build than this ELF file.";
const NO_SYMBOLS =
  "For the lines of a C firmware, add --symbols with the ELF file of that build, or give that option to `tardi release`.";

const time = (timeMs: number): string => localTime(timeMs, { withSeconds: true });

export async function crashesCommand(id: string | undefined, options: CrashOptions): Promise<void> {
  const { device, limit, json } = options;
  if (device !== undefined) checkDeviceId(device);
  const withLines = await linesFrom(options.symbols);
  if (id === undefined && device === undefined) {
    const told = await withBridge(options, (bridge) => bridge.request("crashes"));
    const report = { ...told, crashes: told.crashes.map(withLines) };
    return json ? printJson(report) : print(reportText(report, time));
  }
  const [restarts, report] = await withBridge(options, async (bridge) => [
    (await bridge.request("restarts", { device, crash: id, limit })).map(withLines),
    id === undefined ? undefined : await bridge.request("crashes"),
  ]);
  const crash = report?.crashes.map(withLines).find((one) => one.id === id);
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
  if (restarts.some(({ program, frames }) => program?.pc && frames === undefined))
    note(`\n${options.symbols === undefined ? NO_SYMBOLS : OTHER_BUILD}`);
}

/** Returns a function that adds the lines to each crash of the build in this ELF file. */
async function linesFrom(
  path: string | undefined,
): Promise<<One extends Restart | CrashGroup>(one: One) => One> {
  if (path === undefined) return (one) => one;
  const symbols = (await import("../../develop/release/read-symbols.ts")).readSymbols(path);
  return (one) => {
    const { program } = one;
    if (program?.buildId !== symbols.buildId || one.frames !== undefined) return one;
    const asserted = one.place === addressOf(program) ? undefined : one.place;
    const frames = programFrames(symbols, { ...program, place: asserted });
    if (frames.length === 0) return one;
    const facts = { ...one, frames, place: placeOf(frames[0]) ?? one.place };
    return { ...facts, text: crashSentence(one.reason, facts) };
  };
}

function lacksFrames({ crash, reason, frames, program }: Restart): boolean {
  return crash !== undefined && reason !== "panic" && frames === undefined && program === undefined;
}
