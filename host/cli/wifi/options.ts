/** What the commands take that put a board on a Wi-Fi network. */

import { type Command, Option } from "commander";
import { WIFI_BOARD_NAMES, wifiBoard } from "../../../boards/definitions/targets.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { WIFI_PORT } from "../../config/sections/wifi-port.ts";
import { brokerUrl, integer, withPassword } from "../arguments.ts";
import { withSite } from "../with-site.ts";

export function addWifi(program: Command): void {
  const wifi = program
    .command("wifi")
    .description(
      "set up or change a board's Wi-Fi; the board can be an ESP32, a Pico W, or a Pico with an ESP-AT module",
    );
  const atPort = (name: string) =>
    wifi
      .command(name)
      .addOption(
        new Option("--board <name>", "type of board")
          .choices(["pico", "pico2", ...WIFI_BOARD_NAMES])
          .default("pico"),
      )
      .option("--port <path>", "serial port of an ESP32, or of a Pico if several are connected");
  const writing = (name: string) =>
    atPort(name).option(
      "--drive <path>",
      "path of the board's boot loader drive (default: detected automatically)",
    );
  writing("set <device>")
    .description(
      "connect a board on a USB cable to a Wi-Fi network; prompts for the Wi-Fi password and the device password, or " +
        "reads them as two lines of standard input",
    )
    .option(
      "--network <name>",
      "name (SSID) of a 2.4 GHz network; required, unless a new ESP32 has joined one through Improv",
    )
    .requiredOption(
      "--gateway <host[:port]>",
      `address at which the board reaches the gateway (default port: ${WIFI_PORT}); an ESP32 or Pico W takes several nodes with commas between them (default port: 8883, or 1883 without TLS)`,
    )
    .option("--no-tls", "connect without TLS, so that anyone on the network can read the traffic")
    .option("--country <code>", "for an ESP32 or Pico W: the country whose channels it may use, such as DE")
    .option("--site <name>", "for an ESP32 or Pico W: the gateway's site (default: home)")
    .option(
      "--ca <file>",
      "for an ESP32 or Pico W: certificate of the private authority that signed the broker's",
    )
    .addOption(
      new Option(
        "--will <kind>",
        "for an ESP32 or Pico W: how its last will is published (default: retained)",
      ).choices(["retained", "unretained", "none"]),
    )
    .option("--will-topic <topic>", "for an ESP32 or Pico W: another MQTT topic for its last will")
    .action(async (device, options) => {
      if (wifiBoard(options.board)) return (await import("./esp32-commands.ts")).esp32Set(device, options);
      if ((options.country ?? options.site ?? options.ca ?? options.will ?? options.willTopic) !== undefined)
        throw new TardigradeError(
          "ARGUMENT",
          "--country, --site, --ca and the options of the will apply only with --board esp32 or another board with a radio.",
        );
      if (options.network === undefined)
        throw new TardigradeError("ARGUMENT", "Name the Wi-Fi network with --network.");
      return (await import("./commands.ts")).wifiSet(device, options);
    });
  addChange(wifi);
  atPort("status")
    .description("show whether the board reaches its gateway, and if not, why")
    .action(async (options) =>
      wifiBoard(options.board)
        ? (await import("./esp32-commands.ts")).esp32Status(options)
        : (await import("./commands.ts")).wifiStatus(options),
    );
  writing("forget")
    .description("erase the Wi-Fi settings and passwords from the board")
    .action(async (options) =>
      wifiBoard(options.board)
        ? (await import("./esp32-commands.ts")).esp32Forget(options)
        : (await import("./commands.ts")).wifiForget(options),
    );
}

function addChange(wifi: Command): void {
  const change = wifi
    .command("change <device>")
    .description(
      "send new settings to an ESP32 or Pico W through its gateway, as an admin; the board returns to its old " +
        "ones if they fail; prompts for the passwords, or reads them as lines of standard input",
    )
    .option("--network <name>", "name (SSID) of the new 2.4 GHz network")
    .option(
      "--gateway <host[:port]>",
      "new addresses of the nodes, with commas between them (default port: 8883)",
    )
    .option("--ca <file>", "certificates of the private authorities that the board trusts from now on")
    .option("--no-ca", "for an ESP32: trust the public authorities from now on")
    .option("--new-password", "also prompt for a new password with which the device logs in")
    .option("--new-url <url>", "URL of the broker of another gateway to which the board moves", brokerUrl)
    .option("--data <folder>", "data folder of the gateway, in place of the device's present password")
    .option("--trial <seconds>", "how long the board tries the new settings", integer(20, 3600), 120)
    .option(
      "--wait <seconds>",
      "how long to wait for a board that is offline or asleep",
      integer(0, 604_800),
      60,
    );
  withSite(change).action(async (device, options) =>
    (await import("./change-command.ts")).wifiChange(device, withPassword(options)),
  );
}
