/** Runs `tardi provision` with the machine's real ports and a made-up base. It takes the release, the options as JSON, and the password. */
import { type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import { provisionCommand } from "../../../host/cli/provision/provision-command.ts";
import { thisComputer } from "../../../host/develop/usb-boards.ts";
import { decodeBase } from "../../../host/develop/vendor/base-file.ts";
import { Bases } from "../../../host/develop/vendor/bases.ts";
import { madeUpBase } from "./made-up-base.ts";

const [release = "", options = "", password = ""] = process.argv.slice(2);
const board = wifiBoard("esp32-c3") as WifiBoard;
const base = decodeBase(madeUpBase(board, "id"), board, "id", "base");
Bases.of = async () => Object({ fromCache: async () => base });
const isGood = await provisionCommand(release, undefined, JSON.parse(options), thisComputer(), async () => [
  password,
]);
process.exitCode = isGood ? 0 : 1;
