/** What `tardi boards check` takes. */
import { type Command, Option } from "commander";
import { WIFI_BOARD_NAMES } from "../../../boards/definitions/targets.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { withPassword } from "../arguments.ts";
import { withSite } from "../with-site.ts";

export function addCheck(boards: Command, version: () => string): void {
  const check = boards
    .command("check [port]")
    .description(
      "test a real board that runs the check app; if no port or device is given, show the required wiring and the connected boards",
    )
    .option("--quick", "run a short test of 15 seconds instead of the full 3 minutes")
    .option("--power-cycle", "also ask you to unplug the board, to test that its flash keeps data")
    .addOption(
      new Option("--board <name>", "type of board").choices(["pico", ...WIFI_BOARD_NAMES]).default("pico"),
    )
    .option("--device <id>", "for an ESP32 or Pico W, which is tested through its gateway: its device id");
  withSite(check).action(async (port, given) => {
    const options = { ...withPassword(given), version: version() };
    const isCabled = options.board === "pico";
    if ((isCabled ? options.device : port) !== undefined)
      throw new TardigradeError(
        "ARGUMENT",
        "Name the serial port of a Pico, or give both --board and --device for an ESP32 or Pico W.",
      );
    const { checkCommand, checkWifiCommand } = await import("./check-command.ts");
    process.exitCode = await (isCabled ? checkCommand(port, options) : checkWifiCommand(options));
  });
}
