/** What the commands take that make and run an app, and the one that follows its log at a site. */

import { type Command, Option } from "commander";
import { WIFI_BOARD_NAMES, wifiBoard } from "../../../boards/definitions/targets.ts";
import { APP_EXAMPLE_NAMES, EXAMPLE_NAMES } from "../../develop/example-names.ts";
import { LEVELS } from "../../model/service/log-search.ts";
import { duration, integer, withPassword } from "../arguments.ts";
import { baseOption, KEY_FILE, revisionOption, trustOption, withRevision } from "../release/options.ts";
import { withSite } from "../with-site.ts";

export function addDevelop(program: Command): void {
  program
    .command("init [folder]")
    .description("create a firmware project; it has an app, wiring, tests, and CI and editor settings")
    .option("--driver", "create an npm package with a driver and its simulated part")
    .addOption(
      new Option(
        "--board <name>",
        "type of board; one with Wi-Fi also gets a project for its vendor's SDK (default: pico)",
      )
        .choices(["pico", "pico2", ...WIFI_BOARD_NAMES])
        .conflicts("driver"),
    )
    .addOption(
      new Option(
        "--example <name>",
        "copy a complete installation with its apps, rules and simulation, or the app of a group of boards",
      )
        .choices([...EXAMPLE_NAMES, ...APP_EXAMPLE_NAMES])
        .conflicts(["driver", "board"]),
    )
    .action(async (folder = ".", options) =>
      (await import("./init-command.ts")).initCommand(folder, options),
    );
  running(program.command("run [app]"), WIFI_BOARD_NAMES)
    .description(
      "run your app once, on a virtual or a real board; its output is shown, and lines that you type are sent as commands",
    )
    .addOption(trustOption())
    .addOption(baseOption())
    .option("--drive <path>", "path of a real Pico's boot loader drive (default: detected automatically)")
    .option("--port <path>", "serial port of an ESP32, or of a real Pico if several are connected")
    .action(async (named = "app.ts", options, command: Command) => {
      const app = await withRevision(named, options);
      const board = wifiBoard(options.board);
      if (board)
        return (await import("../boards/firmware-commands.ts")).runFirmwareCommand(app, board, options);
      if (options.base !== undefined)
        command.error("error: --base needs --board esp32-c3 or --board esp32-c6");
      process.exitCode = await (await import("./run-command.ts")).runCommand(app, options);
    });
  const dev = running(program.command("dev [app]"))
    .description(
      "run your app while you edit it, and restart it on each save; the board can be a virtual one or a real one, and an app with a Group gets all its simulated boards",
    )
    .option(
      "--web",
      "show the board's parts, pins and log in a browser, and the boards of a group side by side",
    )
    .addOption(
      new Option("--web-port <port>", "port of that page on this machine (default: a free one)")
        .argParser(integer(0, 65_535))
        .implies({ web: true }),
    )
    .option("--inspect", "let VS Code or Chrome attach, to set breakpoints and step through the app")
    .addOption(
      new Option("--inspect-port <port>", "port of the debugger on this machine (default: 9229)")
        .argParser(integer(0, 65_535))
        .implies({ inspect: true }),
    )
    .addOption(
      new Option(
        "--device <id>",
        "send each save to this real board through its gateway; the options below apply only then",
      ).conflicts(["board", "emulated", "web", "inspect"]),
    )
    .option("--key <file>", "private key that the board trusts", KEY_FILE);
  withSite(dev, "device").action(async (app = "app.ts", options) =>
    options.device === undefined
      ? (await import("./dev-command.ts")).devCommand(await withRevision(app, options), options)
      : (await import("./dev-device-command.ts")).devDeviceCommand(
          await withRevision(app, options),
          withPassword(options),
        ),
  );
  withSite(program.command("logs [device]"))
    .description(
      "search and follow device logs; it covers the log lines, events and errors of a device or of the whole site",
    )
    .option("--text <words>", "only entries that contain all these words, in any order and case")
    .addOption(new Option("--level <level>", "only entries of this log level or higher").choices(LEVELS))
    .option("--from <time>", "start at this date or time, such as 2026-03-03")
    .option("--to <time>", "stop at this date or time, and exit instead of following")
    .option("--lines <n>", "number of earlier entries to show first", integer(0, 1000), 20)
    .option("--no-follow", "exit after the earlier entries instead of waiting for new ones")
    .option(
      "--app <file>",
      "exact source that the device was flashed with, used to show the source line of each trap",
    )
    .action(async (device, options) =>
      (await import("./logs-command.ts")).logsCommand(device, withPassword(options)),
    );
}

function running(command: Command, moreBoards: readonly string[] = []): Command {
  return command
    .addOption(
      new Option("--board <name>", "type of board")
        .choices(["virtual", "pico", "pico2", ...moreBoards])
        .default("virtual"),
    )
    .addOption(revisionOption())
    .option("--emulated", "use an emulated Pico instead of a real one")
    .option(
      "--for <time>",
      "stop this long after the board starts, such as 5s or 10m (default: run until Ctrl-C)",
      duration,
    );
}
