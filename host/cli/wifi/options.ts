/** What the commands take that put a board on a Wi-Fi network. */
import type { Command } from "commander";
import { WIFI_PORT } from "../../config/sections/wifi-port.ts";

export function addWifi(program: Command): void {
  const wifi = program
    .command("wifi")
    .description("set up Wi-Fi on a Pico with an ESP-AT module, over its USB cable");
  const atPort = (name: string) =>
    wifi.command(name).option("--port <path>", "USB port of the Pico, if several are connected");
  const writing = (name: string) =>
    atPort(name).option(
      "--drive <path>",
      "path of the board's boot loader drive (default: detected automatically)",
    );
  writing("set <device>")
    .description(
      "connect the board to a Wi-Fi network; prompts for the Wi-Fi password and the device password, or " +
        "reads them as two lines of standard input",
    )
    .requiredOption("--network <name>", "name (SSID) of a 2.4 GHz network")
    .requiredOption(
      "--gateway <host[:port]>",
      `address at which the board reaches the gateway (default port: ${WIFI_PORT})`,
    )
    .option("--no-tls", "connect without TLS, so that anyone on the network can read the traffic")
    .action(async (device, options) => (await import("./commands.ts")).wifiSet(device, options));
  atPort("status")
    .description("show whether the board reaches its gateway, and if not, why")
    .action(async (options) => (await import("./commands.ts")).wifiStatus(options));
  writing("forget")
    .description("erase the Wi-Fi settings and passwords from the board")
    .action(async (options) => (await import("./commands.ts")).wifiForget(options));
}
