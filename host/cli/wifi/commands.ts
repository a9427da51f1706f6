/** `tardi wifi set|status|forget`. Passwords go from the keyboard to the board's flash, and into no file. */
import {
  boardNamed,
  type FlashRegion,
  type NativeDefinition,
} from "../../../boards/definitions/definition.ts";
import { writeUf2 } from "../../../boards/flashers/uf2-drive.ts";
import { checkWifiPlace, encodeWifiSettings } from "../../../boards/flashers/wifi-settings.ts";
import { uf2OfParts } from "../../../boards/toolchain/native/uf2.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { WIFI_PORT } from "../../config/sections/wifi-port.ts";
import {
  type BoardChoice,
  type Computer,
  type FlashTarget,
  flashTarget,
  noBoardAt,
  openSoon,
  thisComputer,
  usbBoard,
} from "../../develop/usb-boards.ts";
import { wifiKey } from "../../io/devices/wifi-listener.ts";
import { systemSecrets } from "../../io/secrets.ts";
import { note, print } from "../../terminal/output.ts";
import { onlyFlasherOf } from "../boards/flash-command.ts";
import { askSecrets } from "./ask-secrets.ts";
import { settledStatus } from "./status.ts";

export interface WifiSetOptions extends BoardChoice {
  readonly network: string;
  readonly gateway: string;
  readonly tls: boolean;
}

const PICO = boardNamed("pico") as Required<NativeDefinition>;
const SECTOR = PICO.flash.wifi as FlashRegion;
const DEVICE_PASSWORD = /^[\w-]{43}$/;

export async function wifiSet(
  device: string,
  options: WifiSetOptions,
  computer = thisComputer(),
  ask = askSecrets,
): Promise<void> {
  const { network, tls } = options;
  const [, host = "", port = WIFI_PORT] = /^([^:]*)(?::(\d+))?$/.exec(options.gateway) ?? [];
  const place = { device, network, host, port: Number(port), tls };
  checkWifiPlace(place);
  const target = await targetOf(options, computer);
  const [password = "", secret = ""] = await ask([
    `Password of the network ${network}`,
    `Password of the device ${device}`,
  ]);
  if (!DEVICE_PASSWORD.test(secret.trim()))
    throw new TardigradeError(
      "ARGUMENT",
      `A device password has 43 characters. Create one on the gateway with \`tardi device add ${device}\`.`,
    );
  await write(
    target,
    encodeWifiSettings({ ...place, password, key: wifiKey(systemSecrets().hash(secret.trim())) }),
  );
  note(`The board has saved its settings and is joining ${network}.`);
  await wifiStatus({ port: await target.port() }, computer);
}

export async function wifiStatus({ port }: BoardChoice, computer = thisComputer()): Promise<void> {
  const board = await usbBoard(computer, port);
  if (board === undefined) throw noBoardAt(port);
  const status = await settledStatus(await openSoon(computer, board), computer.clock);
  print(
    status === "online"
      ? "Wi-Fi: online. The gateway has accepted the board."
      : "Wi-Fi: joined. The board connects to its gateway when its app wakes up.",
  );
}

export async function wifiForget(options: BoardChoice, computer = thisComputer()): Promise<void> {
  await write(await targetOf(options, computer), new Uint8Array(SECTOR.bytes).fill(0xff));
  print("The board's Wi-Fi settings are erased. It now communicates over USB or UART0.");
}

function targetOf(choice: BoardChoice, computer: Computer): Promise<FlashTarget> {
  return flashTarget(computer, { ...choice, boardId: PICO.uf2.boardId, title: PICO.title });
}

async function write(target: FlashTarget, bytes: Uint8Array): Promise<void> {
  const drive = await target.drive();
  await using _flasher = await onlyFlasherOf(drive.path);
  await writeUf2(drive, "wifi.uf2", uf2OfParts(PICO, [{ offset: SECTOR.offset, bytes }]), () => {});
}
