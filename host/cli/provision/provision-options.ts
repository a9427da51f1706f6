/** What `tardi provision` takes. */
import { type Command, Option } from "commander";
import { WIFI_BOARD_NAMES } from "../../../boards/definitions/targets.ts";
import { integer, withPassword } from "../arguments.ts";
import { baseOption } from "../release/options.ts";

const all = (value: string, before: readonly string[] = []): readonly string[] => [...before, value];

export function addProvision(program: Command): void {
  program
    .command("provision <release> [units]")
    .description(
      "set up boards as units of this folder's gateway; each is flashed with a signed release, gets its id, password, tags and settings, and is checked and recorded",
    )
    .addOption(
      new Option("--board <name>", "type of board")
        .choices(["pico", "pico2", ...WIFI_BOARD_NAMES])
        .makeOptionMandatory(),
    )
    .option("--id <id>", "set up one board with this id; with a file of units, it selects that row")
    .option("--once", "set up only the board that is plugged in now, as the next unit of the file")
    .option("--replace", "with --id: set the unit up again, even if another board has that id")
    .option("--revision <name>", "hardware revision of the units whose row names none")
    .option("--tag <tag>", "tag for every unit; repeat the option for more", all)
    .option(
      "--set <name=value>",
      "setting for every unit whose row has none; repeat the option for more",
      all,
    )
    .option(
      "--network <name>",
      "for an ESP32 or Pico W: the Wi-Fi network; its password is asked once, or read from standard input",
    )
    .option(
      "--gateway <host[:port]>",
      "for an ESP32 or Pico W: where it reaches the gateway, with commas between several nodes",
    )
    .option(
      "--ca <file>",
      "certificate of the authority that signed the broker's (default: the gateway's own, if it has one)",
    )
    .option("--no-tls", "connect without TLS, so that anyone on the network can read the traffic")
    .option("--country <code>", "country whose Wi-Fi channels the board may use, such as DE")
    .option("--port <path>", "serial port of an ESP32, or of a Pico if several are connected")
    .option("--drive <path>", "path of a Pico's boot loader drive (default: detected automatically)")
    .option(
      "--baud <n>",
      "baud rate to use instead of the boot loader's usual rates",
      integer(1200, 4_000_000),
    )
    .addOption(baseOption())
    .option("--trust <key>", "refuse a release that is not signed by this key, such as release.pub")
    .option("--record <file>", "CSV file that gets a line for each unit", "provisioned.csv")
    .addOption(
      new Option("--decimal <mark>", "how to read a number such as 1,234").choices(["point", "comma"]),
    )
    .option("--encoding <name>", "encoding of the file of units, such as windows-1252 (default: UTF-8)")
    .option("--dry-run", "check the release and the units, list them, and write nothing")
    .option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)")
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .option(
      "--username <name>",
      "user name for an external broker; the password is read from TARDIGRADE_MQTT_PASSWORD",
    )
    .option("--json", "print a line of JSON for each board")
    .action(async (release, units, options) => {
      (await import("../../server/data/private-files.ts")).writePrivately();
      const { provisionCommand } = await import("./provision-command.ts");
      if (!(await provisionCommand(release, units, withPassword(options)))) process.exitCode = 1;
    });
}
