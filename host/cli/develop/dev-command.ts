/**
 * `tardi dev`: each save starts the app on a new board, or on all boards of its group. While the source
 * has an error, the previous boards run on.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { appPath } from "../../develop/app-path.ts";
import { openDebugger } from "../../develop/debugger.ts";
import { rebuilds } from "../../develop/rebuild.ts";
import { systemClock } from "../../io/clock.ts";
import { Ending } from "../../terminal/ending.ts";
import { green, note, printError, yellow } from "../../terminal/output.ts";
import { DevConsoles } from "./dev-consoles.ts";
import { chosenBoard, type RunOptions } from "./run-command.ts";
import { eachTypedLine } from "./typed-lines.ts";

const GROUP_HELP =
  "A new group needs about nine seconds to form. A typed command goes to all boards, unless it begins with a board's number, as in 2 NAME.";

export interface DevOptions extends RunOptions {
  readonly inspect?: boolean;
  readonly inspectPort?: number;
  readonly web?: boolean;
  readonly webPort?: number;
}

export async function devCommand(named: string, options: DevOptions): Promise<void> {
  if (options.inspect && (options.board !== "virtual" || options.emulated))
    throw new TardigradeError(
      "ARGUMENT",
      "--inspect works on a virtual board only; leave out --board and --emulated.",
    );
  if (options.board !== "virtual" && !options.emulated)
    throw new TardigradeError(
      "ARGUMENT",
      "A real Pico needs its BOOTSEL button pressed for every change: use `tardi run`, or add --emulated.",
    );
  const path = appPath(named);
  using _debugger = options.inspect ? await openDebugger(options.inspectPort) : undefined;
  await using page = options.web
    ? await (await import("../../develop/web/server.ts")).openDevPage(path, options.webPort)
    : undefined;
  if (page !== undefined) note(`Open ${page.url} to see the board.`);
  const ending = new Ending();
  const onWarning = (text: string): void => {
    note(`${yellow("warning")} ${text}`);
    page?.warn(text);
  };
  let shown: DevConsoles | undefined;
  let hasGroup = false;
  try {
    for await (const build of rebuilds(
      path,
      { ...options, board: chosenBoard(options), onWarning },
      ending,
    )) {
      page?.show(build);
      if ("error" in build) printError(build.error, false);
      else {
        const hadGroup = hasGroup;
        hasGroup = build.group !== undefined;
        shown?.close();
        shown = new DevConsoles(build, page?.log);
        page?.attach(shown.all);
        shown.run((where) => {
          const tookMs = Math.round(systemClock().monotonicMs() - build.beganMs);
          note(`${green("✓")} Running on ${where} after ${tookMs} ms.`);
        });
        if (hasGroup && !hadGroup) note(GROUP_HELP);
      }
      if (build.isFirst) {
        note(`Watching ${path}. Type a command as NAME KEY=VALUE, or press Ctrl-C to stop.`);
        ending.after(options.for);
        void eachTypedLine(ending, (line) => shown?.command(line));
      }
    }
  } finally {
    ending.end();
    shown?.close();
  }
}
