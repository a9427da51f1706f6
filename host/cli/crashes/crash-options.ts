/** The commands and options of `tardi crashes`. */
import { type Command, Option } from "commander";
import { RESTARTS_MAX } from "../../model/service/crashes.ts";
import { duration, integer, withPassword } from "../arguments.ts";
import { withSite } from "../with-site.ts";

export function addCrashes(program: Command): void {
  const recordings = () => import("./recording-commands.ts");
  const crashes = program.command("crashes").description("show why boards have crashed, and replay a crash");
  withSite(crashes.command("list [id]", { isDefault: true }))
    .description(
      "show each distinct crash and the health of releases; given a crash's id or a device, show each time with its callers",
    )
    .option("--device <id>", "list this board's boots and crashes, with what came before each")
    .option("--limit <n>", "number of boots and crashes to list", integer(1, RESTARTS_MAX), 10)
    .option("--symbols <file>", "ELF file of your C program, for the lines of a build that no release has")
    .action(async (id, options) =>
      (await import("./crash-commands.ts")).crashesCommand(id, withPassword(options)),
    );
  withSite(crashes.command("replay <device-or-file> [id]"))
    .description("run an app's last seconds again on this computer, from its flight recorder")
    .option("--release <file>", "release that the board ran, or its app.ts (default: the gateway's release)")
    .option("--last <time>", "how much of the recording to tell", duration, 10)
    .option("--test <file>", "write the recorded inputs as a test, and say whether that reproduces the crash")
    .option("--save <file>", "also save the recording, which holds the app's memory")
    .option("--inspect", "let VS Code or Chrome attach, to set breakpoints and step through the replay")
    .addOption(
      new Option("--inspect-port <port>", "port of the debugger on this machine (default: 9229)")
        .argParser(integer(0, 65_535))
        .implies({ inspect: true }),
    )
    .action(async (source, id, options) =>
      (await recordings()).replayCommand(source, id, withPassword(options)),
    );
  withSite(crashes.command("record <device>"))
    .description("fetch what the flight recorder of a running board holds")
    .action(async (device, options) => (await recordings()).recordCommand(device, withPassword(options)));
}
